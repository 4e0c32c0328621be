package io.tidemark.testkit;

import static io.tidemark.testkit.NumberedRecords.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import io.tidemark.client.NewTopic;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicDescription;
import io.tidemark.common.PartitionDescription;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class ClusterTest {
  private static LocalCluster cluster;

  /** The tests share the cluster, so each has its own topic. */
  private final String topic = "orders-" + UUID.randomUUID();

  @BeforeAll
  static void startCluster(@TempDir Path dir) {
    cluster = new LocalCluster(dir);
  }

  @BeforeEach
  void restartStoppedNodes() {
    LocalCluster.IDS.forEach(cluster::start);
    cluster.awaitCluster(described -> described.unfenced().size() == LocalCluster.IDS.size());
  }

  @AfterAll
  static void stopCluster() {
    cluster.close();
  }

  @Test
  void acknowledged_records_are_read_back_in_order() {
    NumberedRecords records = cluster.createTopic(topic, 3);

    await(records.write(3_000));

    records.assertAllStoredInOrder();
    assertEquals(3_000, records.acknowledged());
  }

  @Test
  void a_gracefully_stopping_node_leads_no_partition_and_is_in_no_isr_before_it_terminates() {
    NumberedRecords records = cluster.createTopic(topic, 3);
    await(records.write(300));
    int stopped = cluster.awaitInSync(topic).partitions().get(0).leader();
    CompletableFuture<TopicDescription> atTheEnd = describeWhenEnding(stopped);

    cluster.stop(stopped);

    for (PartitionDescription partition : await(atTheEnd).partitions()) {
      assertTrue(LocalCluster.hasLeader(partition), partition::toString);
      assertNotEquals(stopped, partition.leader(), partition::toString);
      assertFalse(partition.isr().contains(stopped), partition::toString);
    }
  }

  @Test
  void writes_continue_while_a_node_is_stopped_and_it_rejoins_the_isr_after_a_restart() {
    NumberedRecords records = cluster.createTopic(topic, 3);
    int stopped = cluster.awaitInSync(topic).partitions().get(0).leader();

    CompletableFuture<Void> before = records.write(300);
    cluster.stop(stopped);
    CompletableFuture<Void> without = records.write(300);
    await(before);
    await(without);
    cluster.start(stopped);
    cluster.awaitInSync(topic);
    await(records.write(300));

    records.assertAllStoredInOrder();
    assertEquals(900, records.acknowledged());
  }

  @Test
  void an_external_client_keeps_working_during_a_rolling_restart() {
    NumberedRecords records = cluster.createTopic(topic, 3);
    await(records.write(300));

    for (int id : LocalCluster.IDS) {
      cluster.stop(id);
      cluster.start(id);
      cluster.awaitInSync(topic);
    }
    await(records.write(300));

    records.assertAllStoredInOrder();
    assertEquals(600, records.acknowledged());
  }

  @Test
  void every_partition_recovers_all_its_records_after_all_nodes_crash_at_once() {
    NumberedRecords records = cluster.createTopic(topic, 3);
    await(records.write(300));
    CompletableFuture<Void> unfinished = records.write(3_000);

    cluster.crashAll();
    LocalCluster.IDS.forEach(cluster::start);

    cluster.awaitInSync(topic);
    await(unfinished);
    records.assertAllStoredInOrder();
    assertEquals(3_300, records.acknowledged());
  }

  /**
   * Describes the topic through another node when this node's actor system is about to terminate.
   * The other node's metadata may lag, so the client first makes a change, after which its view
   * includes everything that was committed before.
   */
  private CompletableFuture<TopicDescription> describeWhenEnding(int id) {
    int other = LocalCluster.IDS.stream().filter(it -> it != id).findFirst().orElseThrow();
    CompletableFuture<TopicDescription> described = new CompletableFuture<>();
    ActorSystem<Void> beside = cluster.node(other);
    TidemarkClient client =
        TidemarkClient.connectByRemoting(beside, List.of(cluster.addressOf(other)));
    CoordinatedShutdown.get(cluster.node(id))
        .addTask(
            CoordinatedShutdown.PhaseBeforeActorSystemTerminate(),
            "describe",
            () ->
                client
                    .ensureTopic(NewTopic.of(topic + "-later", 1))
                    .thenCompose(created -> client.describeTopic(topic))
                    .thenApply(
                        found -> {
                          described.complete(found);
                          return Done.getInstance();
                        }));
    return described;
  }
}
