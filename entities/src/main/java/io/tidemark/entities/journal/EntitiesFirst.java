package io.tidemark.entities.journal;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.cluster.Cluster;
import akka.cluster.MemberStatus;
import akka.cluster.sharding.ClusterSharding;
import akka.cluster.sharding.ShardRegion;
import akka.pattern.Patterns;
import io.tidemark.cluster.internal.ReplicaShards;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Stops the sharded entities of a single node before it gives up its partitions and its lease. No
 * other node could take the entities' last writes.
 */
final class EntitiesFirst {
  private static final String PHASE = "tidemark-stop-entities";
  private static final String TIMEOUT = "akka.coordinated-shutdown.phases." + PHASE + ".timeout";

  private EntitiesFirst() {}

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
    ClusterSharding sharding = ClusterSharding.get(system);
    return Payloads.all(
            sharding.getShardTypeNames().stream()
                .filter(type -> !type.equals(ReplicaShards.KEY.name()))
                .map(
                    type ->
                        Patterns.gracefulStop(
                            sharding.shardRegion(type),
                            timeout,
                            ShardRegion.gracefulShutdownInstance()))
                .toList())
        .thenApply(stopped -> Done.getInstance());
  }
}
