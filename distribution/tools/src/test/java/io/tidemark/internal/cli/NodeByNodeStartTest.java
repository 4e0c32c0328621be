package io.tidemark.internal.cli;

import static io.tidemark.testkit.NumberedRecords.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.cluster.Tidemark;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.inspect.StorageInspection;
import io.tidemark.internal.log.VotersRecord;
import io.tidemark.internal.partition.actor.PartitionReplica;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.testkit.LocalCluster;
import io.tidemark.testkit.NumberedRecords;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A rolling deployment brings Tidemark to nodes that already run: each waits for the one before.
 */
@Tag("long")
class NodeByNodeStartTest {
  @TempDir private Path dir;

  @Test
  void with_manual_bootstrap_one_node_creates_the_quorum_and_later_nodes_join_as_voters() {
    try (LocalCluster cluster =
        LocalCluster.notStarted(dir, Map.of("tidemark.controller.bootstrap", "manual"))) {
      Tidemark.get(cluster.start(1)).createQuorum();
      for (int id : LocalCluster.IDS) {
        if (id > 1) {
          cluster.start(id);
        }
        cluster.awaitCluster(it -> it.unfenced().size() == id);
      }
      cluster.awaitAssert(() -> assertEquals(LocalCluster.IDS, votersKnownTo(3)));
      NumberedRecords records = cluster.createTopic("orders", 1);

      // The first node has no special part any more.
      cluster.stop(1);
      await(records.write(10));
    }
  }

  /** As the latest record in its log says. */
  private List<Integer> votersKnownTo(int node) {
    List<Integer> voters = new ArrayList<>();
    try {
      StorageInspection.open(dir.resolve("node-" + node))
          .forEachBatch(
              PartitionReplica.persistenceId(PartitionId.METADATA, node),
              batch -> {
                List<Voter> recorded = batch.isControl() ? VotersRecord.read(batch) : List.of();
                if (!recorded.isEmpty()) {
                  voters.clear();
                  recorded.forEach(voter -> voters.add(voter.id()));
                }
              });
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return voters;
  }
}
