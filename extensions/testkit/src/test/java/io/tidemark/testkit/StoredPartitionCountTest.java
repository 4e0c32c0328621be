package io.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import akka.actor.typed.ActorSystem;
import akka.stream.javadsl.Sink;
import io.tidemark.client.BackupAdmin;
import io.tidemark.client.RestoreOptions;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.recipes.Locks;
import io.tidemark.recipes.ReplicatedMap;
import io.tidemark.recipes.internal.LockMachine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** State machine types, maps and locks that name no number of partitions use that of the topic. */
@Tag("long")
class StoredPartitionCountTest {
  private static final List<String> KEYS =
      IntStream.range(0, 100).mapToObj(it -> "key-" + it).toList();

  record Add() implements Command<Long, Long> {}

  record Added() {}

  private static final MachineType<Added, Long> COUNTER =
      MachineType.<Added, Long>of("counter", 0L)
          .onCommand(
              Add.class, (sum, add, effects) -> effects.persist(new Added()).thenReply(it -> it))
          .onEvent(Added.class, (sum, added) -> sum + 1);

  @Test
  void a_type_a_map_and_locks_keep_their_data_after_a_restart_without_a_number() {
    try (TidemarkTestKit kit = TidemarkTestKit.threeNodes().start()) {
      for (int node = 1; node <= 3; node++) {
        Machines machines = Machines.get(kit.node(node));
        machines.init(COUNTER.withPartitions(4));
        machines.init(LockMachine.TYPE.withPartitions(2));
        ReplicatedMap<String> map =
            ReplicatedMap.of(machines, "owners", 3, String.class, List.of());
        KEYS.forEach(key -> result(map.put(key, "owner of " + key)));
      }

      for (int node = 1; node <= 3; node++) {
        ActorSystem<Void> system = restart(kit, node);
        MachineSet<Added, Long> counters = Machines.get(system).init(COUNTER);
        ReplicatedMap<String> map = ReplicatedMap.of(Machines.get(system), "owners", String.class);
        Locks locks = Locks.get(system);
        kit.awaitReady(node);

        assertEachCounterReaches(counters, node);
        for (String key : KEYS) {
          assertThat(result(map.get(key)).orElseThrow().value()).isEqualTo("owner of " + key);
        }
        result(map.put("new-" + node, "Ann"));
        assertThat(result(map.keys("").runWith(Sink.seq(), system))).hasSize(KEYS.size() + node);
        assertThat(result(locks.tryAcquire("lock-" + node, Duration.ofMinutes(1)))).isPresent();
      }

      assertEachCounterReaches(Machines.connect(kit.system(), kit.addresses()).init(COUNTER), 4);
      assertThat(partitionsOf(kit, COUNTER)).isEqualTo(4);
      assertThat(partitionsOf(kit, LockMachine.TYPE)).isEqualTo(2);
    }
  }

  @Test
  void a_type_without_a_number_follows_a_topic_that_is_removed_and_created_again() {
    try (TidemarkTestKit kit = TidemarkTestKit.singleNode().start()) {
      MachineSet<Added, Long> outside =
          Machines.connect(kit.system(), kit.addresses()).init(COUNTER);
      Machines.get(kit.node(1)).init(COUNTER.withPartitions(4));
      assertEachCounterReaches(outside, 1);
      restart(kit, 1);
      kit.awaitReady(1);
      result(kit.client().admin().removeMachineType(COUNTER.name()));

      assertEachCounterReaches(Machines.get(kit.node(1)).init(COUNTER), 1);

      assertThat(partitionsOf(kit, COUNTER)).isEqualTo(MachineType.DEFAULT_PARTITIONS);
      // The request with which the client notices the new topic fails.
      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreExceptions()
          .until(() -> result(outside.refFor("probe").ask(new Add())) > 0);
      assertEachCounterReaches(outside, 2);
    }
  }

  @Test
  void a_type_without_a_number_follows_a_restore_that_replaces_its_empty_topic(
      @TempDir Path store) {
    try (TidemarkTestKit source =
        TidemarkTestKit.singleNode().withSettings(BackupTest.settings(store)).start()) {
      assertEachCounterReaches(Machines.get(source.node(1)).init(COUNTER.withPartitions(4)), 1);
      result(source.client().admin().backups().take(progress -> {}));
    }
    try (TidemarkTestKit target = TidemarkTestKit.singleNode().start()) {
      MachineSet<Added, Long> counters = Machines.get(target.node(1)).init(COUNTER);
      target.awaitInSync(COUNTER.topic());
      BackupAdmin backups = target.client().admin().backups();

      result(backups.restore(RestoreOptions.from(store.toString()), progress -> {}));
      result(backups.finishRestore());

      assertEachCounterReaches(counters, 2);
      assertThat(partitionsOf(target, COUNTER)).isEqualTo(4);
    }
  }

  @Test
  void a_topic_with_another_number_than_the_running_type_declares_is_reported_for_the_status(
      @TempDir Path store) {
    try (TidemarkTestKit source =
        TidemarkTestKit.singleNode().withSettings(BackupTest.settings(store)).start()) {
      assertEachCounterReaches(Machines.get(source.node(1)).init(COUNTER.withPartitions(4)), 1);
      result(source.client().admin().backups().take(progress -> {}));
    }
    try (TidemarkTestKit target = TidemarkTestKit.singleNode().start()) {
      Machines.get(target.node(1)).init(COUNTER.withPartitions(2));
      target.awaitInSync(COUNTER.topic());
      BackgroundFailures failures = BackgroundFailures.get(target.node(1));
      assertThat(failures.current()).isEmpty();

      result(
          target
              .client()
              .admin()
              .backups()
              .restore(RestoreOptions.from(store.toString()), progress -> {}));

      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> failures.current().toString().contains("declares 2 partitions"));
    }
  }

  @Test
  void one_node_may_open_a_map_with_and_without_a_number_but_not_with_a_wrong_one() {
    try (TidemarkTestKit kit = TidemarkTestKit.singleNode().start()) {
      Machines machines = Machines.get(kit.node(1));
      result(ReplicatedMap.of(machines, "unnamed-first", String.class).put("key", "Ann"));
      result(
          ReplicatedMap.of(machines, "named-first", 3, String.class, List.of()).put("key", "Ben"));

      var named = ReplicatedMap.of(machines, "unnamed-first", 1, String.class, List.of());
      var unnamed = ReplicatedMap.of(machines, "named-first", String.class);
      var wrong = ReplicatedMap.of(machines, "unnamed-first", 2, String.class, List.of());

      assertThat(result(named.get("key")).orElseThrow().value()).isEqualTo("Ann");
      assertThat(result(unnamed.get("key")).orElseThrow().value()).isEqualTo("Ben");
      assertThatThrownBy(() -> result(wrong.get("key")))
          .hasMessageContaining("declares 2 partitions");
      assertThatThrownBy(
              () -> ReplicatedMap.of(machines, "named-first", 2, String.class, List.of()))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void the_locks_of_a_new_cluster_get_three_partitions() {
    try (TidemarkTestKit kit = TidemarkTestKit.singleNode().start()) {
      result(Locks.get(kit.node(1)).tryAcquire("lock", Duration.ofMinutes(1)));

      assertThat(partitionsOf(kit, LockMachine.TYPE)).isEqualTo(3);
    }
  }

  private static ActorSystem<Void> restart(TidemarkTestKit kit, int node) {
    kit.stop(node);
    kit.restart(node);
    return kit.node(node);
  }

  /** Adds one to each counter, and checks the new sum. */
  private static void assertEachCounterReaches(MachineSet<Added, Long> counters, long sum) {
    for (String key : KEYS) {
      assertThat(result(counters.refFor(key).ask(new Add()))).as(key).isEqualTo(sum);
    }
  }

  private static int partitionsOf(TidemarkTestKit kit, MachineType<?, ?> type) {
    return result(kit.client().admin().describeTopic(type.topic())).partitions().size();
  }

  private static <T> T result(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(90, TimeUnit.SECONDS).join();
  }
}
