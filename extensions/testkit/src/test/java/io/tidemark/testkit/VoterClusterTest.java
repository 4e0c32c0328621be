package io.tidemark.testkit;

import static io.tidemark.testkit.NumberedRecords.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.VoterException;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.QuorumInfo;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.VotersRecord;
import io.tidemark.internal.partition.actor.PartitionReplica;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.record.ParsedBatches;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Voters of the controller quorum come and go while the cluster is in use (KIP-853). */
@Tag("long")
class VoterClusterTest {
  @TempDir private Path dir;

  @Test
  void
      the_active_controller_is_removed_as_a_voter_and_added_again_under_load_without_losing_records() {
    try (LocalCluster cluster = new LocalCluster(dir)) {
      NumberedRecords records = cluster.createTopic("orders", 3);
      int controller = await(cluster.client().describeCluster()).controllerId();

      whileWriting(
          records,
          () -> {
            await(cluster.client().admin().removeVoter(controller));
            cluster.awaitCluster(it -> it.controllerId() >= 0 && it.controllerId() != controller);
          });
      awaitVoters(cluster, allExcept(controller));
      await(records.write(300));
      CompletionException failure =
          assertThrows(
              CompletionException.class,
              () -> await(cluster.client().admin().removeVoter(controller)));
      VoterException rejected = assertInstanceOf(VoterException.class, failure.getCause());
      assertEquals(ErrorCode.VOTER_NOT_FOUND, rejected.error());

      whileWriting(records, () -> await(cluster.client().admin().addVoter(controller)));
      awaitVoters(cluster, LocalCluster.IDS);
      cluster.createTopic("payments", 1);
      records.assertAllStoredInOrder();
    }
  }

  @Test
  void
      a_voter_removal_that_would_lose_the_majority_is_rejected_and_an_unreplicated_removal_blocks_no_election() {
    try (LocalCluster cluster = new LocalCluster(dir)) {
      int controller = await(cluster.client().describeCluster()).controllerId();
      int dead = controller % 3 + 1;
      int living = 6 - controller - dead;
      cluster.stop(dead);

      CompletionException failure =
          assertThrows(
              CompletionException.class, () -> await(cluster.client().admin().removeVoter(living)));
      VoterException rejected = assertInstanceOf(VoterException.class, failure.getCause());
      assertEquals(ErrorCode.INVALID_REQUEST, rejected.error(), rejected.getMessage());
      awaitVoters(cluster, LocalCluster.IDS);
      await(cluster.client().admin().removeVoter(dead));
      awaitVoters(cluster, allExcept(dead));

      cluster.crashAll();
      appendUnreplicatedRemoval(controller);
      LocalCluster.IDS.forEach(cluster::start);
      cluster.awaitCluster(it -> it.controllerId() >= 0 && it.unfenced().size() == 3);
      cluster.createTopic("orders", 1);
    }
  }

  /** Imitates a controller that crashed before it replicated the record of its own removal. */
  private void appendUnreplicatedRemoval(int controller) {
    StoppedNodeLog log = new StoppedNodeLog(dir.resolve("node-" + controller));
    log.change(
        PartitionReplica.persistenceId(PartitionId.METADATA, controller),
        state -> {
          List<Voter> others =
              state.voters().stream().filter(voter -> voter.id() != controller).toList();
          assertEquals(1, others.size());
          ByteBuffer record =
              ParsedBatches.parseAndAssignOffsets(
                  VotersRecord.createBatch(others), state.endOffset(), state.lastEpoch());
          return new BatchesAppended(record, state.highWatermark());
        });
  }

  /** Runs the change while another thread keeps writing. A failed write fails the test. */
  private static void whileWriting(NumberedRecords records, Runnable change) {
    AtomicBoolean isOver = new AtomicBoolean();
    CompletableFuture<Void> load =
        CompletableFuture.runAsync(
            () -> {
              do {
                await(records.write(30));
              } while (!isOver.get());
            });
    try {
      change.run();
    } finally {
      isOver.set(true);
    }
    await(load);
  }

  private static List<Integer> allExcept(int node) {
    return LocalCluster.IDS.stream().filter(id -> id != node).toList();
  }

  private static void awaitVoters(LocalCluster cluster, List<Integer> expected) {
    cluster.awaitAssert(
        () -> {
          QuorumInfo quorum = await(cluster.client().admin().describeQuorum());
          assertEquals(
              expected,
              quorum.voters().stream().map(QuorumInfo.Replica::brokerId).sorted().toList());
        });
  }
}
