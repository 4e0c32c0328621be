package io.tidemark.entities;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.MemberStatus;
import akka.cluster.sharding.ShardRegion;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.cluster.typed.Cluster;
import akka.cluster.typed.Join;
import akka.pattern.Patterns;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.Failover;
import io.tidemark.cluster.FreePorts;
import io.tidemark.cluster.Tidemark;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.Serializable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EntityFailoverTest {
  private static final String SETTINGS =
      """
      include "entity-failover"
      akka.actor.allow-java-serialization = on
      akka.actor.warn-about-java-serializer-usage = off
      """;

  /** For tests without faults: a busy machine must not look like one. */
  private static final String PATIENT =
      """
      tidemark.controller.session-timeout = 20 s
      akka.coordinated-shutdown.phases.cluster-sharding-shutdown-region.timeout = 20 s
      akka.coordinated-shutdown.phases.cluster-exiting.timeout = 20 s
      """;

  private static final int ENTITIES = 20;
  private static final EntityTypeKey<Ask> KEY = EntityTypeKey.create(Ask.class, "counter");

  /** All nodes are in this process, so one clock orders what they did. */
  private static final ConcurrentLinkedQueue<Answer> ANSWERS = new ConcurrentLinkedQueue<>();

  record Ask(ActorRef<Answer> replyTo) implements Serializable {}

  record Answer(String entity, long node, long nanos) implements Serializable {}

  private static Behavior<Ask> counter(String id) {
    return Behaviors.receive(
        (context, ask) -> {
          Answer answer = new Answer(id, uidOf(context.getSystem()), System.nanoTime());
          ANSWERS.add(answer);
          ask.replyTo().tell(answer);
          return Behaviors.same();
        });
  }

  private static long uidOf(ActorSystem<?> system) {
    return Cluster.get(system).selfMember().uniqueAddress().longUid();
  }

  private static void host(ActorSystem<?> node) {
    ClusterSharding.get(node).init(Entity.of(KEY, context -> counter(context.getEntityId())));
  }

  /** Asks until there is an answer, or for a minute. */
  private static Answer ask(ActorSystem<?> from, String entity) {
    long until = System.nanoTime() + Duration.ofSeconds(60).toNanos();
    while (true) {
      try {
        return ClusterSharding.get(from)
            .entityRefFor(KEY, entity)
            .<Answer>ask(Ask::new, Duration.ofMillis(200))
            .toCompletableFuture()
            .join();
      } catch (CompletionException e) {
        if (System.nanoTime() > until) {
          throw e;
        }
      }
    }
  }

  private static Map<String, Answer> askAll(ActorSystem<?> from) {
    Map<String, Answer> answers = new HashMap<>();
    IntStream.range(0, ENTITIES)
        .mapToObj(i -> "entity-" + i)
        .forEach(entity -> answers.put(entity, ask(from, entity)));
    return answers;
  }

  /** Once another node has answered for an entity, the one that failed never does again. */
  private static void assertReplaced(long failed, long since) {
    Map<String, Long> replaced = new HashMap<>();
    List<Answer> inOrder = new ArrayList<>(ANSWERS);
    inOrder.sort(Comparator.comparingLong(Answer::nanos));
    for (Answer answer : inOrder) {
      if (answer.node() != failed && answer.nanos() - since > 0) {
        replaced.putIfAbsent(answer.entity(), answer.node());
      } else if (answer.node() == failed) {
        assertFalse(replaced.containsKey(answer.entity()), answer + " after " + replaced);
      }
    }
  }

  /** Entities that start from now on are spread evenly. */
  private static void awaitRegions(ActorSystem<?> from) {
    var region = akka.cluster.sharding.ClusterSharding.get(from).shardRegion(KEY.name());
    await(
        () ->
            Patterns.ask(region, ShardRegion.getCurrentRegionsInstance(), Duration.ofSeconds(1))
                .handle(
                    (answer, failure) ->
                        answer instanceof ShardRegion.CurrentRegions all
                            && all.getRegions().size() == 3)
                .toCompletableFuture()
                .join());
  }

  /** Asks a node's own region all the time, whatever the others think of that node. */
  private static void askStubbornly(ActorSystem<Void> node) {
    ActorRef<Answer> nobody = node.ignoreRef();
    node.scheduler()
        .scheduleAtFixedRate(
            Duration.ZERO,
            Duration.ofMillis(20),
            () -> {
              for (int i = 0; i < ENTITIES; i++) {
                ClusterSharding.get(node).entityRefFor(KEY, "entity-" + i).tell(new Ask(nobody));
              }
            },
            node.executionContext());
  }

  @Test
  void the_entities_of_a_dead_node_and_of_one_that_is_cut_off_are_elsewhere_and_only_there() {
    try (TidemarkTestKit kit = TidemarkTestKit.threeNodes().withSettings(SETTINGS).start()) {
      IntStream.rangeClosed(1, 3).forEach(id -> host(kit.node(id)));
      awaitRegions(kit.node(1));
      Set<Long> hosts = new HashSet<>();
      askAll(kit.node(1)).values().forEach(answer -> hosts.add(answer.node()));
      assertEquals(3, hosts.size());

      long dead = uidOf(kit.node(1));
      long killedAt = System.nanoTime();
      kit.kill(1);
      askAll(kit.node(2)).values().forEach(answer -> assertNotEquals(dead, answer.node()));
      tell("killed", killedAt);

      ActorSystem<Void> cut = kit.node(2);
      long cutOff = uidOf(cut);
      kit.restart(1);
      host(kit.node(1));
      awaitRegions(kit.node(1));
      askStubbornly(cut);
      long cutAt = System.nanoTime();
      kit.isolate(2);
      askAll(kit.node(3)).values().forEach(answer -> assertNotEquals(cutOff, answer.node()));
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
  @Tag("long")
  void a_rolling_restart_hands_shards_over_without_a_fail_over() {
    try (TidemarkTestKit kit =
        TidemarkTestKit.threeNodes().withSettings(SETTINGS + PATIENT).start()) {
      IntStream.rangeClosed(1, 3).forEach(id -> host(kit.node(id)));
      for (int id = 1; id <= 3; id++) {
        ActorSystem<Void> other = kit.node(id % 3 + 1);
        awaitRegions(other);
        askAll(other);
        long leaving = uidOf(kit.node(id));

        kit.stop(id);

        askAll(other).values().forEach(answer -> assertNotEquals(leaving, answer.node()));
        assertEquals(List.of(), failoversOf(other));
        kit.restart(id);
        host(kit.node(id));
        awaitRegions(kit.node(id));
      }
    }
  }

  @Test
  void a_member_that_the_quorum_has_not_accepted_gets_no_shards(@TempDir Path dir) {
    try (TidemarkTestKit kit =
        TidemarkTestKit.singleNode().withSettings(SETTINGS + PATIENT).start()) {
      ActorSystem<Void> ready = kit.node(1);
      host(ready);
      ask(ready, "first");
      ActorSystem<Void> unready = withoutQuorum(ready, dir);
      try {
        host(unready);
        Cluster.get(unready).manager().tell(Join.create(ready.address()));
        awaitUp(unready);

        for (int shard = 0; shard < 100; shard++) {
          assertEquals(uidOf(ready), ask(ready, "later-" + shard).node());
        }
      } finally {
        unready.terminate();
        unready.getWhenTerminated().toCompletableFuture().join();
      }
    }
  }

  /** A node like the other, whose only voter does not exist. */
  private static ActorSystem<Void> withoutQuorum(ActorSystem<?> other, Path dir) {
    List<Integer> ports = FreePorts.find(2);
    Config own =
        ConfigFactory.parseMap(
            Map.of(
                "akka.remote.artery.canonical.port", ports.get(0),
                "tidemark.broker.id", 2,
                "tidemark.storage.directory", dir.toString(),
                "tidemark.controller.voters", List.of("127.0.0.1:" + ports.get(1))));
    return ActorSystem.create(
        Behaviors.empty(), other.name(), own.withFallback(other.settings().config()));
  }

  private static List<Failover> failoversOf(ActorSystem<?> node) {
    return Tidemark.get(node).failovers().recent();
  }

  private static void awaitUp(ActorSystem<?> node) {
    await(() -> Cluster.get(node).selfMember().status() == MemberStatus.up());
  }

  private static void await(BooleanSupplier condition) {
    long until = System.nanoTime() + Duration.ofSeconds(60).toNanos();
    while (!condition.getAsBoolean()) {
      assertTrue(System.nanoTime() < until, "not within a minute");
      LockSupport.parkNanos(10_000_000);
    }
  }

  private static void tell(String what, long since) {
    System.out.printf(
        "all entities of a node that was %s are back after %d ms%n",
        what, (System.nanoTime() - since) / 1_000_000);
  }
}
