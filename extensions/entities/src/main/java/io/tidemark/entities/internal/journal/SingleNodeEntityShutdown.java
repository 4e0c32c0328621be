package io.tidemark.entities.internal.journal;

import akka.Done;
import akka.actor.ActorRef;
import akka.actor.ActorRefWithCell;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.cluster.Cluster;
import akka.cluster.MemberStatus;
import akka.cluster.sharding.ClusterSharding;
import akka.cluster.sharding.ClusterShardingGuardian;
import akka.cluster.sharding.ShardRegion;
import akka.cluster.singleton.ClusterSingletonManager;
import akka.pattern.Patterns;
import akka.stream.javadsl.Source;
import io.tidemark.cluster.internal.replica.ReplicaSharding;
import io.tidemark.internal.dispatch.ForeignStages;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Stops sharded entities and singletons early in the coordinated shutdown of a cluster that has
 * only one node.
 *
 * <p>Entities may still persist events while they stop. In a larger cluster, other nodes take over
 * the journal's partitions and accept those writes. A single node has no such successor, so its
 * entities must finish before the journal shuts down.
 */
final class SingleNodeEntityShutdown {
  private static final String PHASE = "tidemark-stop-entities";
  private static final String TIMEOUT = "akka.coordinated-shutdown.phases." + PHASE + ".timeout";

  private SingleNodeEntityShutdown() {}

  static void atShutdown(ActorSystem<?> system) {
    if (system.settings().config().hasPath(TIMEOUT)) {
      Duration timeout = system.settings().config().getDuration(TIMEOUT);
      CoordinatedShutdown.get(system).addTask(PHASE, "stop-regions", () -> stop(system, timeout));
    }
  }

  private static CompletionStage<Done> stop(ActorSystem<?> system, Duration timeout) {
    Cluster cluster = Cluster.get(system);
    if (cluster.selfMember().status() != MemberStatus.up()
        || cluster.state().members().size() > 1) {
      return CompletableFuture.completedFuture(Done.getInstance());
    }
    ActorRef root = cluster.system().provider().rootGuardian();
    ClusterSharding sharding = ClusterSharding.get(system);
    return PayloadSerialization.all(
            sharding.getShardTypeNames().stream()
                .filter(type -> !type.equals(ReplicaSharding.KEY.name()))
                .map(
                    type ->
                        ForeignStages.detach(
                            Patterns.gracefulStop(
                                sharding.shardRegion(type),
                                timeout,
                                ShardRegion.gracefulShutdownInstance())))
                .toList())
        .thenCompose(stopped -> PayloadSerialization.all(stopSingletons(system, root).toList()))
        .thenApply(stopped -> Done.getInstance());
  }

  /**
   * Stops the singletons below an actor through their managers, which know their stop messages.
   * Shard coordinators are skipped, because they must keep running.
   */
  private static Stream<CompletionStage<Done>> stopSingletons(ActorSystem<?> system, ActorRef top) {
    if (!(top instanceof ActorRefWithCell parent) || is(parent, ClusterShardingGuardian.class)) {
      return Stream.empty();
    }
    Stream<ActorRef> children = CollectionConverters.asJavaCollection(parent.children()).stream();
    if (!is(parent, ClusterSingletonManager.class)) {
      return children.flatMap(it -> stopSingletons(system, it));
    }
    parent.tell(
        akka.cluster.singleton.ClusterSingletonManager$Internal$HandOverToMe$.MODULE$,
        ActorRef.noSender());
    // Wait only for the singleton, and not for the manager's anonymous helper actor.
    return children
        .filter(it -> !it.path().name().startsWith("$"))
        .map(
            singleton ->
                ForeignStages.detach(Source.never().watch(singleton).run(system))
                    .exceptionally(ended -> Done.getInstance()));
  }

  private static boolean is(ActorRefWithCell actor, Class<?> type) {
    return type.isAssignableFrom(actor.underlying().props().actorClass());
  }
}
