package io.tidemark.cluster.internal.sharding.actor;

import static io.tidemark.cluster.internal.NodeAddresses.hostPort;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.cluster.Cluster;
import akka.cluster.MemberStatus;
import akka.cluster.sharding.typed.javadsl.StartEntity;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.time.Duration;

/**
 * Keeps the actor of each partition running. Cluster Sharding starts an entity only when a message
 * arrives, so an actor that has moved or failed would otherwise stop consuming its partition.
 *
 * <p>Every second, a node asks for the actors of the partitions that it leads, which normally needs
 * no network. Less often, it asks for all actors, because some partitions may have no leader, or a
 * leader that has not started this shard type. The leaders ask first, so that a starting cluster
 * does not put all shards on the node that happens to be the fastest.
 */
final class PartitionKeepAlive {
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final int INTERVALS_PER_FULL_ROUND = 5;

  private final ShardedTopic topic;
  private final ActorRef<Object> region;
  private final Cluster cluster;
  private final FatalFailureMonitor failureMonitor;
  private long round;

  private PartitionKeepAlive(ShardedTopic topic, ActorRef<?> region) {
    this.topic = topic;
    this.region = region.unsafeUpcast();
    this.cluster = Cluster.get(topic.system());
    this.failureMonitor = FatalFailureMonitor.get(topic.system());
  }

  /** Starts to ask the shard region for the actors, until the actor system shuts down. */
  static void start(ShardedTopic topic, ActorRef<?> region) {
    var keepAlive = new PartitionKeepAlive(topic, region);
    ActorSystem<?> system = topic.system();
    system
        .scheduler()
        .scheduleWithFixedDelay(
            Duration.ZERO,
            INTERVAL,
            keepAlive.failureMonitor.failNodeOnError(keepAlive::startActors),
            system.executionContext());
  }

  private void startActors() {
    // The region would only buffer the requests, and they would delay its graceful shutdown.
    if (!cluster.selfMember().status().equals(MemberStatus.up())
        || failureMonitor.isShuttingDown()) {
      return;
    }
    boolean isFullRound = ++round % INTERVALS_PER_FULL_ROUND == 0;
    String self = hostPort(cluster.selfAddress());
    int partitionCount = topic.currentPartitions();
    for (int partition = 0; partition < partitionCount; partition++) {
      if (isFullRound || self.equals(topic.nodesOf(partition).leader())) {
        region.tell(StartEntity.create(Object.class, topic.entityIdOf(partition)));
      }
    }
  }
}
