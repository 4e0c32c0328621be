package io.tidemark.failover.internal;

import static io.tidemark.entities.Counters.LONG_TIMEOUTS;
import static io.tidemark.entities.Counters.SETTINGS;
import static io.tidemark.entities.Counters.ask;
import static io.tidemark.entities.Counters.askAll;
import static io.tidemark.entities.Counters.askOnce;
import static io.tidemark.entities.Counters.assertReplaced;
import static io.tidemark.entities.Counters.await;
import static io.tidemark.entities.Counters.awaitRegions;
import static io.tidemark.entities.Counters.awaitUp;
import static io.tidemark.entities.Counters.failoversOf;
import static io.tidemark.entities.Counters.sendContinuously;
import static io.tidemark.entities.Counters.startOn;
import static io.tidemark.entities.Counters.uidOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.typed.Cluster;
import akka.cluster.typed.Join;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.Failover;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.entities.Counters;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.testkit.TidemarkTestKit;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class FastFailoverTest {
  /** Akka's own timers never fire, so a failover that waited for one of them would never end. */
  private static final String WITHOUT_AKKAS_TIMERS =
      """
      akka.cluster { gossip-interval = 1 h, leader-actions-interval = 1 h }
      akka.cluster.split-brain-resolver.stable-after = 1 h
      akka.cluster.singleton.min-number-of-hand-over-retries = 4000
      """;

  @Test
  void a_node_starts_although_its_configuration_includes_fast_failover_twice() {
    String include = "include required(classpath(\"tidemark-failover.conf\"))\n";
    try (TidemarkTestKit kit =
        TidemarkTestKit.singleNode().withSettings(include + SETTINGS).start()) {
      assertThat(kit.node(1).settings().config().getStringList("akka.library-extensions"))
          .filteredOn(FastFailover.class.getName()::equals)
          .hasSize(2);
    }
  }

  @Test
  void entities_of_a_dead_or_isolated_node_move_to_exactly_one_other_node() {
    try (TidemarkTestKit kit =
        TidemarkTestKit.threeNodes()
            .withNetworkFaults()
            .withSettings(SETTINGS + WITHOUT_AKKAS_TIMERS)
            .start()) {
      IntStream.rangeClosed(1, 3).forEach(id -> startOn(kit.node(id)));
      awaitRegions(kit.node(1));
      Set<Long> hosts = new HashSet<>();
      askAll(kit.node(1)).values().forEach(reply -> hosts.add(reply.node()));
      assertEquals(3, hosts.size());
      askAll(kit.node(1))
          .values()
          .forEach(it -> assertTrue(it.thread().contains("-entities-"), it::toString));

      long dead = uidOf(kit.node(1));
      long killedAt = System.nanoTime();
      kit.kill(1);
      askAll(kit.node(2)).values().forEach(reply -> assertNotEquals(dead, reply.node()));
      tell("killed", killedAt);

      ActorSystem<Void> cut = kit.node(2);
      long cutOff = uidOf(cut);
      kit.restart(1);
      startOn(kit.node(1));
      awaitRegions(kit.node(1));
      // A node that never reported the end of its start would fail over more slowly.
      await(
          () ->
              Node.of(cut).broker().image().brokers().values().stream()
                  .allMatch(RegisteredBroker::started));
      sendContinuously(cut);
      long cutAt = System.nanoTime();
      kit.isolate(2);
      askAll(kit.node(3)).values().forEach(reply -> assertNotEquals(cutOff, reply.node()));
      tell("cut off", cutAt);

      await(() -> failoversOf(kit.node(3)).size() == 2);
      List<Failover> seen = failoversOf(kit.node(3));
      assertEquals(List.of(2, 1), seen.stream().map(Failover::brokerId).toList());
      assertTrue(seen.get(0).silent(), seen::toString);

      kit.heal();
      cut.getWhenTerminated().toCompletableFuture().join();
      assertReplaced(dead, killedAt);
      assertReplaced(cutOff, cutAt);
    }
  }

  @Test
  @Tag("disaster-recovery")
  void no_entity_runs_twice_when_two_voters_restart_while_the_third_is_isolated() {
    try (TidemarkTestKit kit =
        TidemarkTestKit.threeNodes()
            .withNetworkFaults()
            .withSettings(SETTINGS)
            .onStart((id, system) -> startOn(system))
            .start()) {
      awaitRegions(kit.node(1));
      askAll(kit.node(1));
      ActorSystem<Void> third = kit.node(3);
      long cutOff = uidOf(third);
      sendContinuously(third);

      kit.isolate(3);
      kit.kill(1);
      kit.kill(2);
      long restartedAt = System.nanoTime();
      kit.restart(1);
      kit.restart(2);
      askAll(kit.node(1));
      tell("cut off while the others restarted", restartedAt);
      kit.heal();

      await(() -> third.getWhenTerminated().toCompletableFuture().isDone());
      assertReplaced(cutOff, restartedAt);
    }
  }

  @Test
  void a_member_that_the_quorum_has_not_accepted_gets_no_shards(@TempDir Path dir) {
    try (TidemarkTestKit kit =
        TidemarkTestKit.singleNode().withSettings(SETTINGS + LONG_TIMEOUTS).start()) {
      ActorSystem<Void> ready = kit.node(1);
      startOn(ready);
      ask(ready, "first");
      // The quorum rejects this node, because its broker ID is already in use.
      ActorSystem<Void> unready =
          beside(ready, 1, Map.of("tidemark.storage.directory", dir.toString()));
      try {
        startOn(unready);
        Cluster.get(unready).manager().tell(Join.create(ready.address()));
        awaitUp(unready);

        // A retry would succeed in any case, as soon as the rejected node has shut down.
        for (int shard = 0; shard < 100; shard++) {
          assertEquals(
              uidOf(ready), askOnce(ready, "later-" + shard, Duration.ofMinutes(1)).node());
        }
      } finally {
        unready.terminate();
        unready.getWhenTerminated().toCompletableFuture().join();
      }
    }
  }

  @Test
  void entities_move_to_the_other_nodes_when_the_only_voter_crashes() {
    List<ActorSystem<Void>> others = new ArrayList<>();
    String quick =
        "tidemark.controller.session-timeout = 5 s, akka.cluster.failure-detector.acceptable-heartbeat-pause = 3 s";
    try (TidemarkTestKit kit =
        TidemarkTestKit.singleNode().withSettings(SETTINGS + quick).start()) {
      ActorSystem<Void> voter = kit.node(1);
      startOn(voter);
      for (int id : List.of(2, 3)) {
        ActorSystem<Void> other =
            beside(
                voter,
                id,
                Map.of("tidemark.broker.storage", false, "tidemark.storage.directory", ""));
        others.add(other);
        startOn(other);
        Tidemark.get(other).joinCluster(other::terminate);
      }
      awaitRegions(voter);
      others.forEach(Counters::awaitUp);
      askAll(voter);
      long dead = uidOf(voter);
      kit.kill(1);
      askAll(others.get(0)).values().forEach(reply -> assertNotEquals(dead, reply.node()));
    } finally {
      others.forEach(ActorSystem::terminate);
      others.forEach(it -> it.getWhenTerminated().toCompletableFuture().join());
    }
  }

  /** A node like the other. */
  private static ActorSystem<Void> beside(
      ActorSystem<?> other, int id, Map<String, Object> storage) {
    Config own =
        ConfigFactory.parseMap(
                Map.of(
                    "akka.remote.artery.canonical.port",
                    FreePorts.find(1).get(0),
                    "tidemark.ports.client",
                    0,
                    "tidemark.broker.id",
                    id))
            .withFallback(ConfigFactory.parseMap(storage));
    return ActorSystem.create(
        Behaviors.empty(), other.name(), own.withFallback(other.settings().config()));
  }

  private static void tell(String what, long since) {
    System.out.printf(
        "all entities of a node that was %s are back after %s ms%n",
        what, (System.nanoTime() - since) / 1_000_000);
  }
}
