package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.result;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.stream.javadsl.Source;
import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.JournalReplicaStatus;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.SerializedPayload;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.store.EventStore;
import io.tidemark.internal.entityjournal.store.SnapshotStore;
import io.tidemark.internal.partition.actor.PartitionReplica;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.testkit.TidemarkTestKit;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The size of the index, and a restart. {@code -Dtidemark.journal.entities} sets their number. */
@Tag("long")
class JournalRestartTest {
  private static final int ENTITIES = Integer.getInteger("tidemark.journal.entities", 20_000);
  private static final SerializedPayload EVENT =
      new SerializedPayload(4, "", ByteBuffer.allocate(100));

  private static CompletionStage<Void> write(EventStore store, int entity) {
    var event =
        new StoredEvent(
            /* sequenceNr= */ 1,
            /* timestamp= */ 0,
            "writer",
            /* adapterManifest= */ "",
            List.of(),
            EVENT,
            Optional.empty());
    return store.append(
        "E|" + entity, 0, List.of(store.encodeWrite("E|" + entity, List.of(event))));
  }

  private static long sum(Node node, ToLongFunction<JournalReplicaStatus> part) {
    return Services.of(node).standbys().status().stream()
        .mapToLong(it -> part.applyAsLong((JournalReplicaStatus) it.state()))
        .sum();
  }

  @Test
  void
      the_journal_index_is_complete_and_within_its_size_budget_after_a_restart_from_a_checkpoint() {
    try (TidemarkTestKit kit =
        TidemarkTestKit.singleNode().withSettings(SharedNode.SETTINGS).start()) {
      Node before = Node.of(kit.node(1));
      EventStore store = new EventStore(Services.of(before).journal());
      Source.range(1, ENTITIES)
          .mapAsyncUnordered(2_000, it -> write(store, it).thenApply(done -> it))
          .run(kit.node(1))
          .toCompletableFuture()
          .join();
      // This snapshot is large enough to make its partition write a checkpoint.
      SerializedPayload large = new SerializedPayload(4, "", ByteBuffer.allocate(17 << 20));
      result(
          new SnapshotStore(Services.of(before).journal())
              .save("E|1", new SnapshotStore.Snapshot(1, 0, large, Optional.empty())));
      PartitionId partition =
          Services.of(before)
              .journal()
              .partitions()
              .get(JournalTopic.DEFAULT.partitionOf(StreamId.Kind.EVENTS.of("E|1")));
      Path file =
          before
              .storage()
              .logs()
              .folder(PartitionReplica.persistenceId(partition, 1))
              .resolve("streams");
      await().atMost(Duration.ofSeconds(60)).until(() -> Files.exists(file));

      kit.kill(1);
      long killedAt = System.nanoTime();
      kit.restart(1);
      Node after = Node.of(kit.node(1));
      await()
          .atMost(Duration.ofMinutes(5))
          .until(() -> sum(after, JournalReplicaStatus::streams) == ENTITIES + 1);
      var loaded =
          result(
              new SnapshotStore(Services.of(after).journal())
                  .load("E|1", JournalRecord.SnapshotRange.ALL));

      long bytes = sum(after, JournalReplicaStatus::indexBytes);
      System.out.printf(
          "%s entities: %s bytes of index, restart in %s ms%n",
          ENTITIES, bytes, (System.nanoTime() - killedAt) / 1_000_000);
      assertTrue(large.equals(loaded.orElseThrow().state()));
      assertThat(bytes).isLessThanOrEqualTo((512L << 20) * ENTITIES / 10_000_000);
    }
  }
}
