package io.tidemark.testkit;

import static io.tidemark.testkit.LocalCluster.hasLeader;
import static io.tidemark.testkit.NumberedRecords.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.testkit.typed.javadsl.LoggingTestKit;
import io.tidemark.client.TopicDescription;
import io.tidemark.common.PartitionDescription;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.commons.io.file.PathUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restarts real nodes that have lost their disk, one log, or the last writes of a log. */
@Tag("long")
class LostDiskClusterTest {
  private static final Map<String, String> MANY_SNAPSHOTS =
      Map.of("tidemark.controller.snapshot-interval", "1 KiB");

  @TempDir private Path dir;

  @Test
  void a_wiped_node_loads_a_metadata_snapshot_and_leads_its_unreplicated_partitions_uncleanly()
      throws IOException {
    try (LocalCluster cluster = new LocalCluster(dir, MANY_SNAPSHOTS)) {
      NumberedRecords records = cluster.createTopic("orders", 3);
      List.of("a", "b", "c").forEach(topic -> cluster.createTopic(topic, 4));
      await(records.write(300));
      int controller = await(cluster.client().describeCluster()).controllerId();
      int wiped = controller % LocalCluster.IDS.size() + 1;
      createOn(cluster, "alone", wiped);
      cluster.stop(wiped);
      PathUtils.deleteDirectory(dir.resolve("node-" + wiped));

      LoggingTestKit.info("broker " + wiped + " starts its metadata from a snapshot")
          .expect(
              cluster.node(controller),
              () -> {
                cluster.start(wiped);
                return cluster.awaitInSync("orders");
              });
      cluster.awaitInSync("c");
      PartitionDescription alone =
          only(cluster.awaitTopic("alone", it -> hasLeader(only(it)) && !only(it).recovering()));
      assertEquals(wiped, alone.leader());
      assertEquals(List.of(wiped), alone.isr());

      cluster.crashAll();
      LocalCluster.IDS.forEach(cluster::start);
      cluster.awaitInSync("a");
      cluster.awaitInSync("orders");
      await(records.write(300));
      records.assertAllStoredInOrder();
      assertEquals(600, records.acknowledged());
    }
  }

  @Test
  void a_log_that_is_deleted_while_all_nodes_are_down_is_restored_from_the_other_replicas()
      throws IOException {
    try (LocalCluster cluster = new LocalCluster(dir)) {
      NumberedRecords records = cluster.createTopic("orders", 1);
      int leader = only(cluster.awaitInSync("orders")).leader();
      await(records.write(300));
      cluster.crashAll();
      deleteReplicas(dir.resolve("node-" + leader).resolve("journal"));

      cluster.start(leader);
      cluster.start(leader % LocalCluster.IDS.size() + 1);
      cluster.awaitTopic("orders", it -> it.unfenced().size() == 2);
      cluster.start((leader + 1) % LocalCluster.IDS.size() + 1);
      cluster.awaitInSync("orders");
      records.assertAllStoredInOrder();
      assertEquals(300, records.acknowledged());
    }
  }

  /** Each node loses the tail of another topic, so the order of the restarts does not matter. */
  @Test
  void acknowledged_records_survive_an_outage_in_which_one_replica_loses_its_last_writes()
      throws IOException {
    try (LocalCluster cluster = new LocalCluster(dir)) {
      Map<Integer, NumberedRecords> records = new TreeMap<>();
      Map<Integer, UUID> topicIds = new TreeMap<>();
      for (int node : LocalCluster.IDS) {
        records.put(node, cluster.createTopic("orders-" + node, 1));
        topicIds.put(node, cluster.awaitInSync("orders-" + node).topicId());
        await(records.get(node).write(100));
      }
      cluster.crashAll();
      for (int node : LocalCluster.IDS) {
        replaceLog(topicIds.get(node), dir.resolve("node-" + node), dir.resolve("earlier"));
      }
      LocalCluster.IDS.forEach(cluster::start);
      for (int node : LocalCluster.IDS) {
        cluster.awaitInSync("orders-" + node);
        await(records.get(node).write(100));
      }
      cluster.crashAll();

      for (int node : LocalCluster.IDS) {
        replaceLog(topicIds.get(node), dir.resolve("earlier"), dir.resolve("node-" + node));
      }
      LocalCluster.IDS.forEach(cluster::start);

      for (int node : LocalCluster.IDS) {
        cluster.awaitInSync("orders-" + node);
        records.get(node).assertAllStoredInOrder();
      }
    }
  }

  /** Replaces the files of a topic's log in the target directory with those in the source. */
  private static void replaceLog(UUID topicId, Path source, Path target) throws IOException {
    for (String folder : List.of("journal", "snapshots")) {
      Path into = Files.createDirectories(target.resolve(folder));
      try (var replaced = Files.newDirectoryStream(into, topicId + "*");
          var logs = Files.newDirectoryStream(source.resolve(folder), topicId + "*")) {
        for (Path log : replaced) {
          PathUtils.deleteDirectory(log);
        }
        for (Path log : logs) {
          PathUtils.copyDirectory(log, into.resolve(log.getFileName()));
        }
      }
    }
  }

  /** All logs but that of the controller quorum. */
  private static void deleteReplicas(Path journal) throws IOException {
    try (Stream<Path> logs = Files.list(journal)) {
      for (Path log : (Iterable<Path>) logs::iterator) {
        if (Files.isDirectory(log) && !log.getFileName().toString().startsWith("00000000-")) {
          PathUtils.deleteDirectory(log);
        }
      }
    }
  }

  /** A partition with one replica, which prefers availability. */
  private static void createOn(LocalCluster cluster, String topic, int node) {
    await(cluster.client().createTopic(topic, 1, 1, Map.of("unclean-leader-election", "true")));
    await(cluster.client().admin().reassignPartition(topic, 0, List.of(node)));
    cluster.awaitTopic(
        topic, it -> only(it).replicas().equals(List.of(node)) && only(it).leader() == node);
  }

  private static PartitionDescription only(TopicDescription topic) {
    return topic.partitions().get(0);
  }
}
