package io.tidemark.testkit;

import static io.tidemark.testkit.NumberedRecords.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.TopicDescription;
import io.tidemark.client.TopicException;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.PartitionDescription;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Partitions move between the nodes of a running cluster (KIP-455). */
@Tag("long")
class ReassignmentClusterTest {
  @TempDir private static Path dir;
  private static LocalCluster cluster;

  private String topic;
  private NumberedRecords records;
  private List<Integer> before;

  @BeforeAll
  static void startCluster() {
    cluster = new LocalCluster(dir);
  }

  @AfterAll
  static void stopCluster() {
    cluster.close();
  }

  private void createWithTwoReplicas(String name) {
    topic = name;
    await(cluster.client().createTopic(name, 1, 2, Map.of("min-insync-replicas", "2")));
    before = awaitReplicas(2).replicas();
    records = cluster.records(name, 1);
  }

  private int other() {
    return LocalCluster.IDS.stream().filter(id -> !before.contains(id)).findFirst().orElseThrow();
  }

  private static PartitionDescription only(TopicDescription topic) {
    return topic.partitions().get(0);
  }

  private PartitionDescription awaitReplicas(int inSync) {
    return only(
        cluster.awaitTopic(
            topic,
            it ->
                !it.partitions().isEmpty()
                    && LocalCluster.hasLeader(only(it))
                    && only(it).isr().size() == inSync));
  }

  private void awaitMoved(List<Integer> replicas) {
    cluster.awaitTopic(
        topic, it -> only(it).replicas().equals(replicas) && only(it).adding().isEmpty());
  }

  @Test
  void reassigning_the_leader_replica_away_and_back_under_load_loses_no_records() {
    createWithTwoReplicas("orders");
    assertUnknownBrokerIsRejected();
    await(records.write(500));
    List<Integer> targetReplicas = List.of(other(), before.get(1));

    CompletableFuture<Void> away = records.write(2_000);
    await(cluster.client().admin().reassignPartition(topic, 0, targetReplicas));
    awaitMoved(targetReplicas);
    await(away);
    cluster.awaitAssert(() -> assertEquals(0, segments(before.get(0))));

    CompletableFuture<Void> back = records.write(2_000);
    await(cluster.client().admin().reassignPartition(topic, 0, before));
    awaitMoved(before);
    await(back);

    records.assertAllStoredInOrder();
    assertEquals(4_500, records.acknowledged());
  }

  private void assertUnknownBrokerIsRejected() {
    CompletionException failure =
        assertThrows(
            CompletionException.class,
            () -> await(cluster.client().admin().reassignPartition(topic, 0, List.of(9))));
    TopicException rejection = assertInstanceOf(TopicException.class, failure.getCause());
    assertEquals(ErrorCode.INVALID_REPLICA_ASSIGNMENT, rejection.error());
  }

  /**
   * The brokers learn of a topic after the controllers, so they may still report that it is
   * unknown.
   */
  @Test
  void a_partition_can_be_reassigned_immediately_after_its_topic_is_created() {
    for (int i = 0; i < 30; i++) {
      String name = "new-" + i;
      await(cluster.client().createTopic(name, 1, 1, Map.of()));
      await(cluster.client().admin().reassignPartition(name, 0, List.of(1 + i % 3)));
    }
  }

  @Test
  void manually_assigned_replicas_are_pinned_until_the_topic_is_unpinned() {
    createWithTwoReplicas("pinned");
    await(cluster.client().admin().reassignPartition(topic, 0, List.of(before.get(0), other())));
    cluster.awaitTopic(topic, it -> only(it).pinned() && only(it).adding().isEmpty());

    await(cluster.client().admin().unpinTopic(topic));

    cluster.awaitTopic(topic, it -> !only(it).pinned());
  }

  @Test
  void a_replica_reassigned_while_its_node_was_down_is_deleted_when_the_node_returns() {
    createWithTwoReplicas("payments");
    await(records.write(500));
    int down = before.get(1);
    List<Integer> targetReplicas = List.of(before.get(0), other());
    cluster.stop(down);
    await(cluster.client().admin().reassignPartition(topic, 0, targetReplicas));
    awaitMoved(targetReplicas);

    cluster.start(down);

    cluster.awaitAssert(() -> assertEquals(0, segments(down)));
    records.assertAllStoredInOrder();
  }

  /** Segment files of the topic's only partition on that node's disk. */
  private long segments(int node) {
    String topicId = await(cluster.client().describeTopic(topic)).topicId().toString();
    try (Stream<Path> files = Files.walk(dir.resolve("node-" + node))) {
      return files
          .filter(it -> it.toString().endsWith(".seg") && it.toString().contains(topicId))
          .count();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
