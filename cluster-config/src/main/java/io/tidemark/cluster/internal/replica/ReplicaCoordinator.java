package io.tidemark.cluster.internal.replica;

import akka.Done;
import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.Cancellable;
import akka.actor.CoordinatedShutdown;
import akka.cluster.Cluster;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.cluster.sharding.ShardRegion;
import akka.pattern.Patterns;
import io.tidemark.cluster.internal.HostSettingsCheck;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Watches the Akka Cluster Sharding coordinator that is responsible for the replica actors. It
 * polls, because Akka publishes no events about a coordinator.
 *
 * <p>At startup, it reports when this node's shard region has registered with the coordinator,
 * since no replica can start before that. At shutdown, it stops a coordinator on this node if all
 * other nodes are leaving too, because Akka would otherwise wait 10 seconds for a successor.
 */
final class ReplicaCoordinator {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final ActorSystem system;
  private final Cluster cluster;
  private final ActorRef region;

  ReplicaCoordinator(ActorSystem system, ActorRef region) {
    this.system = system;
    this.cluster = Cluster.get(system);
    this.region = region;
  }

  /**
   * Returns a stage that completes when the coordinator knows this node's shard region, so that
   * replicas can start.
   */
  CompletionStage<Done> whenRegistered() {
    // An unregistered region responds by itself, so waiting causes no network traffic.
    return poll(
        registered ->
            ForeignStages.detachInline(
                    Patterns.ask(region, ShardRegion.getCurrentRegionsInstance(), TIMEOUT))
                .thenAccept(
                    reply -> {
                      if (reply instanceof ShardRegion.CurrentRegions current
                          && current.getRegions().contains(cluster.selfAddress())) {
                        registered.complete(Done.getInstance());
                      }
                    }));
  }

  /**
   * Stops a coordinator on this node during shutdown if all other nodes are leaving too. Akka would
   * offer it to a successor that never takes it, until the phase times out after 10 s.
   */
  void stopOnFullClusterShutdown() {
    String managerPath = region.path().toStringWithoutAddress() + "Coordinator";
    CoordinatedShutdown.get(system)
        .addTask(
            CoordinatedShutdown.PhaseClusterExiting(),
            "tidemark-stop-coordinator",
            () -> {
              poll(found -> findCoordinatorWithoutSuccessor(managerPath, found))
                  .thenRun(() -> stopCoordinator(managerPath));
              return CompletableFuture.completedFuture(Done.getInstance());
            });
  }

  /**
   * Completes the future if the coordinator runs on this node, and there are other Tidemark nodes,
   * but none is up and could take it over.
   */
  private void findCoordinatorWithoutSuccessor(String managerPath, CompletableFuture<Done> found) {
    int nodeCount = 0;
    for (Member member : cluster.state().getMembers()) {
      if (member.hasRole(HostSettingsCheck.REPLICA_ROLE)) {
        if (member.status().equals(MemberStatus.up())) {
          return;
        }
        nodeCount++;
      }
    }
    // A single node needs no help, because Akka then does not wait for a successor.
    if (nodeCount > 1) {
      ForeignStages.detachInline(
              system.actorSelection(managerPath + "/singleton").resolveOne(TIMEOUT))
          .thenRun(() -> found.complete(Done.getInstance()));
    }
  }

  /**
   * Makes the singleton manager stop the coordinator, by sending the message with which a successor
   * would request the handover.
   */
  private void stopCoordinator(String managerPath) {
    system
        .actorSelection(managerPath)
        .tell(
            akka.cluster.singleton.ClusterSingletonManager$Internal$HandOverToMe$.MODULE$,
            ActorRef.noSender());
  }

  /** Repeats the attempt until it completes the result, or the actor system terminates. */
  private CompletionStage<Done> poll(Consumer<CompletableFuture<Done>> attempt) {
    CompletableFuture<Done> result = new CompletableFuture<>();
    Cancellable timer =
        system
            .scheduler()
            .scheduleWithFixedDelay(
                Duration.ZERO,
                POLL_INTERVAL,
                FatalFailureMonitor.get(system).failNodeOnError(() -> attempt.accept(result)),
                system.dispatchers().lookup("tidemark.control-dispatcher"));
    return result.whenComplete((done, failure) -> timer.cancel());
  }
}
