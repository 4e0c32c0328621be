package io.tidemark.internal.cli.admin;

import static io.tidemark.testkit.NumberedRecords.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorSystem;
import io.tidemark.client.TidemarkAdmin;
import io.tidemark.client.TopicDescription;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.QuorumInfo;
import io.tidemark.internal.cli.Main;
import io.tidemark.internal.cli.SteadyLoad;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.metadata.RuntimeSettings;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.SettingsOwner;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.storage.LocalStorage;
import io.tidemark.internal.storage.directory.DirectoryIdentity;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.Query;
import io.tidemark.management.internal.ReadinessCheck;
import io.tidemark.management.internal.monitor.ClusterMonitor;
import io.tidemark.management.internal.monitor.NodeReporter;
import io.tidemark.management.internal.status.ClusterHealth;
import io.tidemark.testkit.LocalCluster;
import io.tidemark.testkit.NumberedRecords;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests replacing, adding, draining and recovering nodes, with real nodes in this JVM. */
@Tag("long")
@Tag("operations")
public class SelfHealingTest {
  private static final String TOPIC = "orders";

  record Visit() implements Command<Long, Long> {}

  record Visited() {}

  record Count() implements Query<Long, Long> {}

  private static final MachineType<Visited, Long> VISITS =
      MachineType.<Visited, Long>of("visits", 0L)
          .withPartitions(1)
          .onCommand(
              Visit.class,
              (sum, visit, effect) -> effect.persist(new Visited()).thenReply(now -> now))
          .onQuery(Count.class, (sum, count) -> sum)
          .onEvent(Visited.class, (sum, visited) -> sum + 1);

  @TempDir private Path dir;
  private LocalCluster cluster;
  private NumberedRecords records;

  private void start(int partitions, Map<String, ?> settings) {
    Map<String, Object> all = new HashMap<>(settings);
    all.put("tidemark.healing.max-disk-usage-percent", 100);
    cluster = new LocalCluster(dir, all);
    records = cluster.createTopic(TOPIC, partitions);
    await(records.write(100));
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  /** Waits as a rollout does. */
  private void awaitReady(int... ids) {
    for (int id : ids) {
      NodeReporter.get(cluster.node(id));
    }
    for (int id : ids) {
      Tidemark.get(cluster.node(id)).markApplicationStarted();
      ReadinessCheck check = new ReadinessCheck(cluster.node(id).classicSystem());
      cluster.awaitAssert(() -> assertTrue(await(check.get()), "node " + id + " is not ready"));
    }
  }

  private static MachineRef<Long> visitsOn(ActorSystem<?> node) {
    return Machines.get(node).init(VISITS).refFor("home");
  }

  private MetadataImage imageOn(int id) {
    return Node.of(cluster.node(id)).broker().image();
  }

  private void awaitStatus(int id, String... parts) {
    cluster.awaitAssert(
        () -> {
          String text =
              StatusFormatter.format(
                  await(ClusterMonitor.get(cluster.node(id)).snapshot()).status());
          assertTrue(Stream.of(parts).allMatch(text::contains), text);
        });
  }

  private void assertVoters(Integer... ids) {
    List<QuorumInfo.Replica> voters = await(cluster.client().admin().describeQuorum()).voters();
    assertEquals(List.of(ids), voters.stream().map(QuorumInfo.Replica::brokerId).toList());
    for (QuorumInfo.Replica voter : voters) {
      assertEquals(
          LocalStorage.get(cluster.node(voter.brokerId())).directory().directoryId(),
          voter.directoryId());
    }
  }

  /** Sets the rate of all brokers, as {@code kafka-configs} does. */
  private void throttle(Map<String, String> rate) {
    var change =
        new ControllerRequest.AlterSettings(
            SettingsOwner.ALL_BROKERS, rate, List.of(RuntimeSettings.FOLLOWER_RATE), false);
    CompletableFuture<ControllerResponse> response = new CompletableFuture<>();
    Node.of(cluster.node(3))
        .broker()
        .sendToController(Caller.APPLICATION, change, response::complete);
    assertEquals(ErrorCode.NONE, await(response).error());
  }

  /**
   * Waits until the witness has stored that the node's directory has come beyond its last start.
   */
  private void awaitSeen(int id, int witness) {
    RegisteredBroker node = imageOn(id).brokers().get(id);
    cluster.awaitAssert(
        () ->
            assertThat(imageOn(witness).nodes().seenOffset(node.directoryId()))
                .isGreaterThan(node.epoch()));
    // The next record stores the high watermark.
    long offset = imageOn(witness).nextOffset();
    cluster.awaitAssert(() -> assertThat(imageOn(witness).nextOffset()).isGreaterThan(offset));
  }

  public static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }

  @Test
  void wiping_each_node_in_turn_under_load_loses_no_data_if_the_rollout_waits_for_readiness()
      throws IOException {
    start(6, Map.of());
    MachineRef<Long> visits = visitsOn(cluster.startWithoutStorage(4));
    TopicDescription machines = cluster.awaitTopic(VISITS.topic(), any -> true);
    assertEquals(3, machines.partitions().get(0).replicas().size());
    IntStream.of(1, 2, 3).mapToObj(cluster::node).forEach(SelfHealingTest::visitsOn);

    try (SteadyLoad load = new SteadyLoad(records)) {
      for (int id = 3; id >= 1; id--) {
        await(visits.ask(new Visit()));
        cluster.stop(id);
        TemporaryDirectories.delete(cluster.directoryOf(id));
        visitsOn(cluster.start(id));
        awaitReady(id);
        assertVoters(1, 2, 3);
        load.report("replacing node " + id);
      }
    }
    assertEquals(3, await(visits.askLocal(new Count())));

    records.assertAllStoredInOrder();
  }

  @Test
  void a_voter_started_from_an_outdated_directory_copy_forms_no_majority_and_no_record_is_lost()
      throws IOException {
    start(3, Map.of());
    cluster.stop(2);
    copy(cluster.directoryOf(2), dir.resolve("yesterday"));
    cluster.start(2);
    awaitReady(2);
    await(records.write(300));
    awaitSeen(2, 3);
    cluster.stop(3);
    NumberedRecords later = cluster.records("later", 1);
    await(cluster.client().createTopic("later", 1, 3, Map.of()));
    await(later.write(100));
    cluster.crashAll();
    TemporaryDirectories.delete(cluster.directoryOf(2));
    Files.move(dir.resolve("yesterday"), cluster.directoryOf(2));

    cluster.start(3);
    ActorSystem<Void> outdated = cluster.start(2);
    cluster.awaitAssert(() -> assertNotSame(outdated, cluster.node(2)));
    assertFalse(Node.of(cluster.node(3)).status().isReady());
    cluster.start(1);
    awaitReady(1, 2, 3);

    assertVoters(1, 2, 3);
    records.assertAllStoredInOrder();
    later.assertAllStoredInOrder();
  }

  @Test
  void
      growing_to_five_nodes_and_draining_two_under_load_moves_replicas_and_voters_without_data_loss() {
    start(
        20,
        Map.of(
            "tidemark.healing.rebalance-delay",
            "1 s",
            "tidemark.controller.leader-balance-interval",
            "1 s"));
    TidemarkAdmin admin = cluster.client().admin();

    try (SteadyLoad load = new SteadyLoad(records)) {
      await(admin.pauseMoves());
      cluster.start(4);
      cluster.start(5);
      Path temporary = LocalStorage.get(cluster.startWithoutStorage(6)).directory().path();
      awaitReady(1, 2, 3, 4, 5, 6);
      awaitStatus(6, "24 moves wait, because moves are paused", "(no storage)");
      load.report("while nodes start");
      int started = load.count();
      cluster.awaitAssert(() -> assertThat(load.count()).isGreaterThan(started + 200));
      load.report("before the moves");

      throttle(Map.of(RuntimeSettings.FOLLOWER_RATE, "1"));
      await(admin.resumeMoves());
      awaitStatus(3, "The new replicas still lack");
      int throttled = load.count();
      cluster.awaitAssert(() -> assertThat(load.count()).isGreaterThan(throttled + 100));
      // Bytes count when they arrive. So any of the first 20 moves may end, but not the later four.
      assertThat(ClusterHealth.countReassigningPartitions(imageOn(3)))
          .as("the throttle holds no move back")
          .isGreaterThan(0);
      throttle(Map.of());
      cluster.awaitAssert(
          () -> {
            for (int id = 1; id <= 5; id++) {
              assertEquals(12, ClusterHealth.countReplicasOn(id, imageOn(3)));
              assertEquals(4, ClusterHealth.countPartitionsLedBy(id, imageOn(3)));
            }
          });
      load.report("during the balance");

      await(admin.drainBroker(1));
      await(admin.drainBroker(2));
      awaitStatus(3, "Node 1 is drained", "Node 2 is drained", "Node 3 names no other active node");
      load.report("during the drains");
      Tidemark withoutStorage = Tidemark.get(cluster.node(6));
      await(withoutStorage.client().createTopic("later", 6, 3, Map.of()));
      IntStream.of(1, 2).forEach(cluster::stop);
      assertEquals(List.of(), imageOn(3).partitionsOn(withoutStorage.brokerId()));
      cluster.stop(6);
      cluster.awaitAssert(
          () -> assertFalse(imageOn(3).brokers().containsKey(withoutStorage.brokerId())));
      assertFalse(Files.exists(temporary));
      awaitStatus(3, "All 26 partitions are in sync on 3 nodes" + System.lineSeparator());
    }

    cluster.crashAll();
    IntStream.of(3, 4, 5).forEach(cluster::start);
    awaitReady(3, 4, 5);
    assertVoters(3, 4, 5);
    records.assertAllStoredInOrder();
  }

  @Test
  void forced_recovery_from_the_last_voter_keeps_all_records_and_returning_old_voters_shut_down()
      throws IOException {
    start(3, Map.of());
    cluster.crashAll();
    for (int id : List.of(1, 2)) {
      Files.move(cluster.directoryOf(id), dir.resolve("lost-" + id));
    }

    assertEquals(
        0, Main.execute("quorum", "recover", "--force", cluster.directoryOf(3).toString()));
    IntStream.of(3, 1, 2).forEach(cluster::start);
    awaitReady(1, 2, 3);
    records.assertAllStoredInOrder();
    await(records.write(100));
    cluster.awaitAssert(() -> assertVoters(1, 2, 3));

    cluster.awaitInSync(TOPIC);
    for (int id : List.of(1, 2)) {
      cluster.crash(id);
      Files.move(cluster.directoryOf(id), dir.resolve("new-" + id));
      Files.move(dir.resolve("lost-" + id), cluster.directoryOf(id));
    }
    List<ActorSystem<Void>> old = Stream.of(1, 2).map(cluster::start).toList();
    for (int id : List.of(1, 2)) {
      await(old.get(id - 1).getWhenTerminated());
      assertThat(DirectoryIdentity.read(cluster.directoryOf(id)).generation()).isGreaterThan(0);
    }
  }
}
