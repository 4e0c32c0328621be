package io.tidemark.testkit;

import static io.tidemark.testkit.NumberedRecords.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.NodeFailure;
import io.tidemark.common.QuorumInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An operator starts a node on a directory of another cluster. */
@Tag("long")
class ForeignDirectoryTest {
  /** Above the epochs that a new cluster reaches when one node stops. */
  private static final int HIGH_EPOCH = 5;

  @TempDir private Path old;
  @TempDir private Path live;

  private static QuorumInfo quorumOf(LocalCluster cluster) {
    return await(cluster.client().admin().describeQuorum());
  }

  /** Returns the last controller. After a restart it knows no leader, and asks for one. */
  private int runOldCluster() {
    try (LocalCluster cluster = new LocalCluster(old)) {
      cluster.createTopic("orders", 1);
      QuorumInfo quorum = quorumOf(cluster);
      while (quorum.leaderEpoch() < HIGH_EPOCH) {
        cluster.stop(quorum.leaderId());
        cluster.start(quorum.leaderId());
        cluster.awaitInSync("orders");
        quorum = quorumOf(cluster);
      }
      cluster.crashAll();
      return quorum.leaderId();
    }
  }

  @Test
  void
      a_node_with_the_directory_of_another_cluster_is_rejected_and_its_higher_epoch_causes_no_election()
          throws IOException {
    int id = runOldCluster();
    try (LocalCluster cluster = new LocalCluster(live)) {
      cluster.createTopic("orders", 1);
      replaceDirectory(cluster, id);
      int epoch = quorumOf(cluster).leaderEpoch();

      String reason = await(Tidemark.get(cluster.start(id)).whenFailed()).message();

      assertTrue(reason.contains("belongs to cluster"), reason);
      assertEquals(epoch, quorumOf(cluster).leaderEpoch());
    }
  }

  /**
   * A cluster was set up again at the same addresses, and a node gets its old disk back. Both logs
   * begin with the same epoch, so the leader cannot tell them apart.
   */
  @Test
  void
      a_follower_with_the_directory_of_an_earlier_cluster_is_rejected_without_replicating_metadata()
          throws IOException {
    try (LocalCluster cluster = new LocalCluster(live)) {
      cluster.createTopic("orders", 1);
      int formerLeader = quorumOf(cluster).leaderId();
      cluster.crashAll();
      for (int id : LocalCluster.IDS) {
        Files.move(live.resolve("node-" + id), old.resolve("node-" + id));
        cluster.start(id);
      }
      cluster.newClient();
      cluster.awaitCluster(it -> it.unfenced().size() == LocalCluster.IDS.size());
      cluster.createTopic("payments", 1);
      // The follower will fetch from the address of its former leader.
      for (int leader; (leader = quorumOf(cluster).leaderId()) != formerLeader; ) {
        cluster.stop(leader);
        cluster.start(leader);
        cluster.awaitInSync("payments");
      }
      int id = formerLeader % 3 + 1;
      replaceDirectory(cluster, id);

      Tidemark foreign = Tidemark.get(cluster.start(id));
      assertEquals(NodeFailure.Reason.DIRECTORY_REJECTED, await(foreign.whenFailed()).reason());

      assertEquals(List.of(), quorumOf(cluster).observers());
      assertFalse(
          Node.of(foreign.system()).broker().image().topicsByName().containsKey("payments"));

      await(foreign.stop());
      await(foreign.stop());
      assertTrue(foreign.system().whenTerminated().isCompleted());
    }
  }

  private void replaceDirectory(LocalCluster cluster, int id) throws IOException {
    cluster.stop(id);
    Files.move(live.resolve("node-" + id), live.resolve("replaced"));
    Files.move(old.resolve("node-" + id), live.resolve("node-" + id));
  }
}
