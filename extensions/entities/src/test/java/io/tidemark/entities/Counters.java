package io.tidemark.entities;

import static org.junit.jupiter.api.Assertions.assertFalse;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.RecipientRef;
import akka.actor.typed.javadsl.AskPattern;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.MemberStatus;
import akka.cluster.sharding.ShardRegion;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.cluster.typed.Cluster;
import akka.cluster.typed.ClusterSingleton;
import akka.cluster.typed.SingletonActor;
import akka.pattern.Patterns;
import io.tidemark.cluster.Failover;
import io.tidemark.cluster.Tidemark;
import java.io.Serializable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** Entities on the nodes of a test, which answer where they run. */
public final class Counters {
  public static final String SETTINGS =
      """
      include "tidemark-failover"
      akka.actor.allow-java-serialization = on
      akka.actor.warn-about-java-serializer-usage = off
      """;

  /** For tests without faults: a busy machine must not look like one. */
  public static final String LONG_TIMEOUTS =
      """
      tidemark.controller.session-timeout = 20 s
      akka.coordinated-shutdown.phases.cluster-sharding-shutdown-region.timeout = 20 s
      akka.coordinated-shutdown.phases.cluster-exiting.timeout = 20 s
      """;

  private static final int ENTITIES = 20;

  /** This one is a cluster singleton, and the others are sharded. */
  private static final String SINGLETON = "entity-0";

  private static final EntityTypeKey<Ask> KEY = EntityTypeKey.create(Ask.class, "counter");

  /** All nodes are in this process, so one clock orders what they did. */
  private static final ConcurrentLinkedQueue<Reply> REPLIES = new ConcurrentLinkedQueue<>();

  record Ask(ActorRef<Reply> replyTo) implements Serializable {}

  public record Reply(String entity, long node, long nanos, String thread)
      implements Serializable {}

  private Counters() {}

  private static Behavior<Ask> counter(String id) {
    return Behaviors.receive(
        (context, ask) -> {
          Reply reply =
              new Reply(
                  id,
                  uidOf(context.getSystem()),
                  System.nanoTime(),
                  Thread.currentThread().getName());
          REPLIES.add(reply);
          ask.replyTo().tell(reply);
          return Behaviors.same();
        });
  }

  public static long uidOf(ActorSystem<?> system) {
    return Cluster.get(system).selfMember().uniqueAddress().longUid();
  }

  public static void startOn(ActorSystem<?> node) {
    ClusterSharding.get(node).init(Entity.of(KEY, context -> counter(context.getEntityId())));
    refOf(node, SINGLETON);
  }

  private static RecipientRef<Ask> refOf(ActorSystem<?> node, String entity) {
    return entity.equals(SINGLETON)
        ? ClusterSingleton.get(node).init(SingletonActor.of(counter(SINGLETON), SINGLETON))
        : ClusterSharding.get(node).entityRefFor(KEY, entity);
  }

  /** Asks until there is an answer, or for a minute. */
  public static Reply ask(ActorSystem<?> from, String entity) {
    return polling()
        .alias("an answer of " + entity)
        .ignoreExceptionsInstanceOf(CompletionException.class)
        .until(() -> askOnce(from, entity, Duration.ofMillis(200)), Objects::nonNull);
  }

  /** Sends a single request, which fails if it is lost with a node. */
  public static Reply askOnce(ActorSystem<?> from, String entity, Duration timeout) {
    return AskPattern.<Ask, Reply>ask(refOf(from, entity), Ask::new, timeout, from.scheduler())
        .toCompletableFuture()
        .join();
  }

  public static Map<String, Reply> askAll(ActorSystem<?> from) {
    Map<String, Reply> replies = new HashMap<>();
    IntStream.range(0, ENTITIES)
        .mapToObj(i -> "entity-" + i)
        .forEach(entity -> replies.put(entity, ask(from, entity)));
    return replies;
  }

  /** Once another node has answered for an entity, the one that failed never does again. */
  public static void assertReplaced(long failed, long since) {
    Map<String, Long> replaced = new HashMap<>();
    List<Reply> inOrder = new ArrayList<>(REPLIES);
    inOrder.sort(Comparator.comparingLong(Reply::nanos));
    for (Reply reply : inOrder) {
      if (reply.node() != failed && reply.nanos() - since > 0) {
        replaced.putIfAbsent(reply.entity(), reply.node());
      } else if (reply.node() == failed) {
        assertFalse(replaced.containsKey(reply.entity()), reply + " after " + replaced);
      }
    }
  }

  /** Entities that start from now on are spread evenly. */
  public static void awaitRegions(ActorSystem<?> from) {
    var region = akka.cluster.sharding.ClusterSharding.get(from).shardRegion(KEY.name());
    await(
        () ->
            Patterns.ask(region, ShardRegion.getCurrentRegionsInstance(), Duration.ofSeconds(1))
                .handle(
                    (reply, failure) ->
                        reply instanceof ShardRegion.CurrentRegions all
                            && all.getRegions().size() == 3)
                .toCompletableFuture()
                .join());
  }

  /** Asks a node's own region all the time, whatever the others think of that node. */
  public static void sendContinuously(ActorSystem<Void> node) {
    ActorRef<Reply> ignored = node.ignoreRef();
    node.scheduler()
        .scheduleAtFixedRate(
            Duration.ZERO,
            Duration.ofMillis(20),
            () -> {
              for (int i = 0; i < ENTITIES; i++) {
                refOf(node, "entity-" + i).tell(new Ask(ignored));
              }
            },
            node.executionContext());
  }

  public static List<Failover> failoversOf(ActorSystem<?> node) {
    return Tidemark.get(node).failovers().recent();
  }

  public static void awaitUp(ActorSystem<?> node) {
    await(() -> Cluster.get(node).selfMember().status() == MemberStatus.up());
  }

  public static void await(BooleanSupplier condition) {
    polling().until(condition::getAsBoolean);
  }

  static ConditionFactory polling() {
    return Awaitility.await()
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .atMost(Duration.ofMinutes(1));
  }
}
