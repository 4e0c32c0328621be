package io.tidemark.cluster.internal.node;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.cluster.typed.Cluster;
import io.tidemark.cluster.internal.NodeContext;
import io.tidemark.cluster.internal.NodeServices;
import io.tidemark.cluster.internal.PeerCrashDetector;
import io.tidemark.internal.broker.actor.BrokerActor;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Orders a node's steps within Akka's coordinated shutdown. First the application's entities stop,
 * if they could not do so without this node. Then the node hands over its leaderships, stops its
 * replicas, and lets the optional modules finish their work.
 */
final class NodeShutdown {
  private final NodeContext node;
  private final ActorSystem<?> system;
  private final NodeStatus status;
  private final PeerCrashDetector crashDetector;
  private final CompletableFuture<Done> replicasStopped = new CompletableFuture<>();

  NodeShutdown(NodeContext node, NodeStatus status, PeerCrashDetector crashDetector) {
    this.node = node;
    this.system = node.system();
    this.status = status;
    this.crashDetector = crashDetector;
  }

  /** Registers the steps with Akka. Call it once, when the node's actor has been started. */
  void addTasks(ActorRef<NodeActor.Command> actor, NodeServices services) {
    FatalFailureMonitor failureMonitor = FatalFailureMonitor.get(system);
    EntityShutdown entityShutdown = new EntityShutdown(system, status::voterAddresses);
    CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
    shutdown.addTask(
        CoordinatedShutdown.PhaseBeforeClusterShutdown(),
        "tidemark-leave",
        () -> leave(actor, entityShutdown));
    shutdown.addTask(
        CoordinatedShutdown.PhaseClusterShardingShutdownRegion(),
        "tidemark-stop-replicas",
        () ->
            failureMonitor.hasFailed()
                ? CompletableFuture.completedFuture(Done.done())
                : replicasStopped);
    shutdown.addTask(
        CoordinatedShutdown.PhaseBeforeActorSystemTerminate(),
        "tidemark-services",
        () ->
            failureMonitor.hasFailed() || system.whenTerminated().isCompleted()
                ? CompletableFuture.completedFuture(Done.done())
                : services.beforeTermination());
  }

  /**
   * Stops the entities if necessary, hands over the leaderships, and begins to stop the replicas.
   */
  private CompletionStage<Done> leave(
      ActorRef<NodeActor.Command> actor, EntityShutdown entityShutdown) {
    ControlledShutdown handover = new ControlledShutdown(system, actor, node.settings().brokerId());
    var stopReplicas = new BrokerActor.StopReplicas(() -> replicasStopped.complete(Done.done()));
    return entityShutdown
        .run()
        .thenCompose(stopped -> handover.run(this::isQuorumLost))
        .whenComplete((done, failure) -> actor.tell(new NodeActor.ToBroker(stopReplicas)));
  }

  /**
   * Returns whether so many voters have exited or are leaving that no controller can move this
   * node's leaderships.
   */
  private boolean isQuorumLost() {
    // A stopping node leaves the Akka cluster after its handover. If it was the controller, this
    // node's metadata may never say so.
    Set<Long> leavingUids = new HashSet<>();
    for (Member member : Cluster.get(system).state().getMembers()) {
      if (List.of(MemberStatus.leaving(), MemberStatus.exiting()).contains(member.status())) {
        leavingUids.add(member.uniqueAddress().longUid());
      }
    }
    return LastVoterCheck.isQuorumLost(
        node.address(),
        status.voterAddresses(),
        node.metadata().controllerAddress(),
        node.metadata().image().brokers().values(),
        crashDetector.deadBrokerIds(),
        leavingUids);
  }

  /** Returns whether this node is leaving the Akka cluster, has left it or has been downed. */
  static boolean isLeaving(ActorSystem<?> system) {
    Cluster cluster = Cluster.get(system);
    return cluster.isTerminated()
        || List.of(MemberStatus.leaving(), MemberStatus.exiting(), MemberStatus.down())
            .contains(cluster.selfMember().status());
  }
}
