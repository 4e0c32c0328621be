package io.tidemark.cluster.internal.node;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.Cluster;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.pattern.Patterns;
import io.tidemark.cluster.internal.NodeAddresses;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.supervision.LateShutdownTasks;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Stops the application's entities before this node's replicas, if the cluster will be unavailable
 * without this node.
 *
 * <p>Entities and singletons may use producers, state machines, locks and the journal while they
 * stop. Normally Akka stops them after this node has handed over its partitions, and the other
 * nodes serve those requests. That is impossible for a single node, and when most voters have
 * stopped or are stopping at the same time. The node then stops its entities first, and also keeps
 * its replicas running until the other stopping nodes have stopped theirs.
 *
 * <p>Nodes learn about each other's shutdown from marker actors, which only exist and handle no
 * requests. A reachable node that does not respond in time counts as running, which leaves Akka's
 * usual order in place.
 *
 * <p>Invariant: a node that keeps Akka's order waits for no other node, and any other node removes
 * its marker of running entities before it waits for the same marker on other nodes. Nodes
 * therefore never wait for each other in a cycle.
 */
final class EntityShutdown {
  /** The name of the marker actor that exists from the beginning of the shutdown. */
  private static final String STOPPING = "tidemark-stopping";

  /**
   * The name of the marker actor that exists from the beginning of the shutdown until the entities
   * have stopped.
   */
  private static final String STOPPING_ENTITIES = "tidemark-stopping-entities";

  /**
   * The name of the marker actor that exists on a node that keeps Akka's order, until that node has
   * closed its producers and locks.
   */
  private static final String RELYING_ON_OTHERS = "tidemark-relying-on-others";

  /** The part of the phase's timeout that is left for the handover of the partitions. */
  private static final Duration HANDOVER_TIME = Duration.ofSeconds(3);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);
  private static final Set<MemberStatus> LEAVING =
      Set.of(MemberStatus.leaving(), MemberStatus.exiting());

  private final ActorSystem<?> system;
  private final Cluster cluster;
  private final Supplier<List<String>> voters;
  private final LocalEntities entities;
  private final MemberLookup members;
  private final BlockedHandover blockedHandover;
  private final CompletableFuture<Done> entitiesStopped = new CompletableFuture<>();
  private final CompletableFuture<Done> exited = new CompletableFuture<>();
  private final CompletableFuture<Done> finished = new CompletableFuture<>();

  /**
   * Completes when this node must stop waiting for other nodes, so that enough time remains to stop
   * its singletons.
   */
  private final CompletableFuture<Done> singletonStopDeadline = new CompletableFuture<>();

  /**
   * Registers the tasks of Akka's coordinated shutdown that start and stop the marker actors.
   *
   * @param voters returns the {@code host:port} of each voter of the controller quorum
   */
  EntityShutdown(ActorSystem<?> system, Supplier<List<String>> voters) {
    this.system = system;
    this.cluster = Cluster.get(system);
    this.voters = voters;
    this.entities = new LocalEntities(system);
    this.members = new MemberLookup(system);
    this.blockedHandover = new BlockedHandover(system, this::isGraceful);
    CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
    shutdown.addTask(
        CoordinatedShutdown.PhaseBeforeServiceUnbind(),
        "tidemark-announce",
        this::announceShutdown);
    shutdown.addTask(
        CoordinatedShutdown.PhaseClusterLeave(),
        "tidemark-entities-stopped",
        () -> {
          entitiesStopped.complete(Done.done());
          return entitiesStopped;
        });
    shutdown.addTask(
        CoordinatedShutdown.PhaseClusterShutdown(),
        "tidemark-exited",
        () -> {
          exited.complete(Done.done());
          return exited;
        });
    blockedHandover.addShutdownTasks();
  }

  /**
   * Returns whether this is the orderly shutdown of a healthy node. A node that was downed or has
   * failed cannot serve its entities, and should restart without delay.
   */
  private boolean isGraceful() {
    boolean isDowned =
        CoordinatedShutdown.get(system)
            .getShutdownReason()
            .filter(CoordinatedShutdown.clusterDowningReason()::equals)
            .isPresent();
    return !isDowned
        && !FatalFailureMonitor.get(system).hasFailed()
        && !cluster.isTerminated()
        && !cluster.selfMember().status().equals(MemberStatus.down());
  }

  /** Starts the marker actors that show other nodes that this node is shutting down gracefully. */
  private CompletionStage<Done> announceShutdown() {
    if (isGraceful()) {
      startMarker(STOPPING);
      entitiesStopped.thenAccept(startMarker(STOPPING_ENTITIES)::tell);
    }
    return CompletableFuture.completedFuture(Done.done());
  }

  private ActorRef<Done> startMarker(String name) {
    return system.systemActorOf(
        ActorFailurePolicy.OWNER_DECIDES.supervise(
            Behaviors.<Done>receiveMessage(stop -> Behaviors.stopped())),
        name,
        Props.empty());
  }

  /**
   * Stops the application's entities now if the cluster will be unavailable without this node. Call
   * it before the handover of the partitions, in the phase {@code before-cluster-shutdown}. The
   * stage never fails, and completes early enough for the handover.
   */
  CompletionStage<Done> run() {
    if (!isGraceful()) {
      return CompletableFuture.completedFuture(Done.done());
    }
    long phaseMillis =
        CoordinatedShutdown.get(system)
            .timeout(CoordinatedShutdown.PhaseBeforeClusterShutdown())
            .toMillis();
    long availableMillis = phaseMillis - HANDOVER_TIME.toMillis();
    finished.completeOnTimeout(Done.done(), availableMillis, TimeUnit.MILLISECONDS);
    singletonStopDeadline.completeOnTimeout(
        Done.done(), availableMillis * 2 / 3, TimeUnit.MILLISECONDS);
    List<Member> others = members.others();
    findDeadMembers(others)
        .thenCompose(
            dead -> {
              List<Member> live = others.stream().filter(it -> !dead.contains(it)).toList();
              return members
                  .findWithActor(STOPPING, live)
                  .thenCompose(
                      stopping ->
                          stopEntitiesIfNeeded(live, stopping, BlockedHandover.isCausedBy(dead)));
            })
        .whenComplete((done, failure) -> finished.complete(Done.done()));
    return finished;
  }

  /**
   * Returns those of the members that are dead. Akka still lists a member as unreachable for a
   * while after a network fault has ended, so such a member is alive if it responds. Otherwise,
   * this node would stop its singletons without handing them over.
   */
  private CompletionStage<List<Member>> findDeadMembers(List<Member> others) {
    Set<Member> unreachable = cluster.state().getUnreachable();
    return members.findSilent(
        others.stream().filter(it -> unreachable.contains(it) || members.isReplaced(it)).toList());
  }

  /**
   * Stops this node's entities and waits for the other stopping nodes to stop theirs, unless a
   * majority of the voters keeps running.
   */
  private CompletionStage<Done> stopEntitiesIfNeeded(
      List<Member> liveNodes, List<Member> stoppingNodes, boolean isHandoverBlocked) {
    List<Member> stayingNodes =
        liveNodes.stream()
            .filter(it -> !LEAVING.contains(it.status()) && !stoppingNodes.contains(it))
            .toList();
    List<String> allVoters = voters.get();
    long stayingVoters =
        stayingNodes.stream()
            .map(it -> NodeAddresses.hostPort(it.address()))
            .filter(allVoters::contains)
            .count();
    if (2 * stayingVoters > allVoters.size()) {
      exited.thenAccept(startMarker(RELYING_ON_OTHERS)::tell);
      return CompletableFuture.completedFuture(Done.done());
    }
    boolean hasSuccessor = !stayingNodes.isEmpty();
    CompletionStage<Done> regionsStopped = entities.stopRegions(hasSuccessor);
    if (isHandoverBlocked) {
      entities.stopShards();
    } else {
      blockedHandover.watchShards();
    }
    return regionsStopped
        // An entity that never stops must not keep the singletons from getting their stop messages.
        .applyToEither(singletonStopDeadline, done -> done)
        // A node that began to stop earlier still needs the cluster, and may hand a singleton over
        // to this node.
        .thenCompose(
            stopped -> awaitMarkerRemoval(RELYING_ON_OTHERS, stoppingNodes, singletonStopDeadline))
        .thenCompose(
            othersHaveExited ->
                stopSingletonsAndClose(hasSuccessor && !isHandoverBlocked, regionsStopped))
        .thenCompose(
            closed -> {
              entitiesStopped.complete(Done.done());
              return awaitMarkerRemoval(STOPPING_ENTITIES, stoppingNodes, finished);
            });
  }

  /**
   * Stops this node's singletons and then closes its producers and locks, unless Akka still has to
   * hand a singleton over to a node that keeps running.
   */
  private CompletionStage<Done> stopSingletonsAndClose(
      boolean canHandOver, CompletionStage<Done> regionsStopped) {
    if (canHandOver && entities.hasSingletons()) {
      // Akka must hand the singletons over later, so their producers and locks stay open.
      return regionsStopped;
    }
    return entities
        .stopSingletons()
        .thenCompose(stopped -> regionsStopped)
        .thenCompose(stopped -> LateShutdownTasks.get(system).run());
  }

  /**
   * Polls the nodes until none of them has the named marker actor, or the timeout has completed.
   */
  private CompletionStage<Done> awaitMarkerRemoval(
      String marker, List<Member> nodes, CompletableFuture<Done> timeout) {
    return members
        .findWithActor(marker, nodes)
        .thenCompose(
            remainingNodes -> {
              if (remainingNodes.isEmpty() || timeout.isDone()) {
                return CompletableFuture.completedFuture(Done.done());
              }
              return ForeignStages.detach(
                  Patterns.after(
                      POLL_INTERVAL,
                      system,
                      () -> awaitMarkerRemoval(marker, remainingNodes, timeout)));
            });
  }
}
