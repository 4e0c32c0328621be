package io.tidemark.cluster.internal.node;

import akka.Done;
import akka.actor.ActorRef;
import akka.actor.ActorRefWithCell;
import akka.actor.PoisonPill;
import akka.actor.typed.ActorSystem;
import akka.cluster.Cluster;
import akka.cluster.ClusterEvent;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.cluster.sharding.ClusterSharding;
import akka.cluster.sharding.ClusterShardingGuardian;
import akka.cluster.sharding.ShardCoordinator$Internal$BeginHandOff;
import akka.cluster.sharding.ShardCoordinator$Internal$HandOff;
import akka.cluster.sharding.ShardRegion;
import akka.cluster.singleton.ClusterSingletonManager;
import akka.stream.javadsl.Source;
import io.tidemark.internal.dispatch.ForeignStages;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Stops the application's sharded entities and singletons on this node earlier than Akka would.
 * They receive their usual stop messages.
 *
 * <p>Akka stops them only after this node's replicas have stopped. If no other nodes remain to
 * serve the journal and the producers, their last writes would fail. {@link EntityShutdown} detects
 * that situation, and then uses this class to stop them first. So does {@link BlockedHandover} when
 * another member keeps Akka from stopping them at all.
 */
record LocalEntities(ActorSystem<?> system) {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

  /** The name of the child with which Akka's shard stops its entities. */
  private static final String HAND_OFF_STOPPER = "HandOffStopper";

  /**
   * Stops all shard regions, and completes when their entities have stopped. A region itself keeps
   * running for as long as it has buffered messages that no other node takes, so waiting for the
   * regions would leave no time for the singletons.
   *
   * @param hasSuccessor whether a node keeps running, and so could receive the buffered messages
   */
  CompletionStage<Done> stopRegions(boolean hasSuccessor) {
    List<ActorRef> regions = regions();
    regions.forEach(it -> it.tell(ShardRegion.gracefulShutdownInstance(), ActorRef.noSender()));
    return whenShardsHaveStopped(regions)
        .thenApply(
            done -> {
              if (!hasSuccessor) {
                regions.forEach(it -> it.tell(PoisonPill.getInstance(), ActorRef.noSender()));
              }
              return done;
            });
  }

  /**
   * Stops the shards of the regions that are shutting down, without their coordinator. It would
   * send the same messages, but only after the regions of all members have responded. A shard that
   * is already stopping its entities is left alone.
   */
  void stopShards() {
    for (ActorRef region : regions()) {
      for (ActorRef shard : childrenOf(region)) {
        if (childrenOf(shard).stream().anyMatch(it -> it.path().name().equals(HAND_OFF_STOPPER))) {
          continue;
        }
        String shardId = URLDecoder.decode(shard.path().name(), StandardCharsets.UTF_8);
        region.tell(new ShardCoordinator$Internal$BeginHandOff(shardId), ActorRef.noSender());
        region.tell(new ShardCoordinator$Internal$HandOff(shardId), ActorRef.noSender());
      }
    }
  }

  private List<ActorRef> regions() {
    ClusterSharding sharding = ClusterSharding.get(system);
    return sharding.getShardTypeNames().stream().map(sharding::shardRegion).toList();
  }

  private CompletionStage<Done> whenShardsHaveStopped(List<ActorRef> regions) {
    return ForeignStages.detach(
        Source.tick(POLL_INTERVAL, POLL_INTERVAL, regions)
            .takeWhile(all -> all.stream().anyMatch(it -> !childrenOf(it).isEmpty()))
            .run(system));
  }

  private static Collection<ActorRef> childrenOf(ActorRef actor) {
    return actor instanceof ActorRefWithCell parent
        ? CollectionConverters.asJavaCollection(parent.children())
        : List.of();
  }

  /** Returns whether the application has started a shard type or a singleton on this node. */
  boolean areStarted() {
    return !ClusterSharding.get(system).getShardTypeNames().isEmpty()
        || singletonManagers().findAny().isPresent();
  }

  boolean hasSingletons() {
    return singletonManagers().anyMatch(manager -> singletonOf(manager).isPresent());
  }

  /**
   * Stops the singletons through their managers, which know their stop messages. A manager then no
   * longer responds to its successor, so call this only if no handover is possible.
   *
   * <p>The other managers are told to start no singleton any more. If this node outlived the one
   * that had the singleton, it would otherwise start an instance that cannot use Tidemark.
   */
  CompletableFuture<Void> stopSingletons() {
    Member self = Cluster.get(system).selfMember();
    List<ActorRef> singletons = new ArrayList<>();
    for (ActorRef manager : singletonManagers().toList()) {
      Optional<ActorRef> singleton = singletonOf(manager);
      if (singleton.isPresent()) {
        singletons.add(singleton.get());
        manager.tell(
            akka.cluster.singleton.ClusterSingletonManager$Internal$HandOverToMe$.MODULE$,
            ActorRef.noSender());
      } else if (self.status().equals(MemberStatus.up())) {
        manager.tell(
            new ClusterEvent.MemberPreparingForShutdown(self.copy(MemberStatus.shuttingDown())),
            ActorRef.noSender());
      }
    }
    return whenTerminated(singletons);
  }

  /**
   * Stops the shard coordinators abruptly. Akka would wait until a coordinator has stored its state
   * on all members, which a dead member prevents.
   */
  void stopCoordinators() {
    childrenOf(Cluster.get(system).system().provider().systemGuardian()).stream()
        .filter(it -> hasActorClass(it, ClusterShardingGuardian.class))
        .flatMap(guardian -> childrenOf(guardian).stream())
        .filter(it -> hasActorClass(it, ClusterSingletonManager.class))
        .forEach(system.classicSystem()::stop);
  }

  private Stream<ActorRef> singletonManagers() {
    return singletonManagersBelow(Cluster.get(system).system().provider().rootGuardian());
  }

  /**
   * Finds the managers of cluster singletons among an actor's descendants. It leaves out those of
   * the shard coordinators, because the coordinators must keep running.
   */
  private static Stream<ActorRef> singletonManagersBelow(ActorRef root) {
    if (hasActorClass(root, ClusterShardingGuardian.class)) {
      return Stream.empty();
    }
    return hasActorClass(root, ClusterSingletonManager.class)
        ? Stream.of(root)
        : childrenOf(root).stream().flatMap(LocalEntities::singletonManagersBelow);
  }

  private static Optional<ActorRef> singletonOf(ActorRef manager) {
    // A manager's other children are anonymous helper actors.
    return childrenOf(manager).stream().filter(it -> !it.path().name().startsWith("$")).findAny();
  }

  private static boolean hasActorClass(ActorRef actor, Class<?> type) {
    return actor instanceof ActorRefWithCell local
        && type.isAssignableFrom(local.underlying().props().actorClass());
  }

  private CompletableFuture<Void> whenTerminated(List<ActorRef> actors) {
    List<CompletableFuture<?>> terminations = new ArrayList<>();
    for (ActorRef actor : actors) {
      // The stream fails when the watched actor has terminated.
      terminations.add(
          ForeignStages.detach(Source.never().watch(actor).run(system))
              .handle((never, terminated) -> actor)
              .toCompletableFuture());
    }
    return CompletableFuture.allOf(terminations.toArray(CompletableFuture<?>[]::new));
  }
}
