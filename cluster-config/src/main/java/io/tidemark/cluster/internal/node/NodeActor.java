package io.tidemark.cluster.internal.node;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.ChildFailed;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.Terminated;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.tidemark.common.NodeFailure;
import io.tidemark.internal.broker.actor.BrokerActor;
import io.tidemark.internal.controller.actor.ControllerReplica;
import io.tidemark.internal.retry.RestartBackoff;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.version.UnsupportedFeatureLevelException;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;

/**
 * Supervises a node's two main actors: the broker, and the quorum member, which replicates the
 * cluster metadata and may become the active controller. A failure of the broker shuts the whole
 * node down. The quorum member is restarted with a backoff, and shuts the node down only if it
 * still fails when the backoff has grown to a minute, or if this release does not support the
 * cluster's data formats.
 */
final class NodeActor extends AbstractBehavior<NodeActor.Command> {

  sealed interface Command {}

  /** Hands over the node's partition leaderships, and then its role as the active controller. */
  record Leave(ActorRef<BrokerActor.Left> replyTo) implements Command {}

  /** Forwards a message from this process to the broker actor. */
  record ToBroker(BrokerMessage message) implements Command {}

  /** An operator's request to form a new controller quorum with this node as its only voter. */
  record CreateQuorum() implements Command {}

  /** Reports that another broker's process, identified by its incarnation ID, has exited. */
  record PeerDied(int brokerId, UUID incarnation) implements Command {}

  private record RestartController() implements Command {}

  private final TimerScheduler<Command> timers;
  private final Behavior<ReplicaMessage> controllerBehavior;
  private final ActorRef<BrokerMessage> broker;
  private final RestartBackoff restartBackoff = new RestartBackoff();
  private ActorRef<ReplicaMessage> controller;

  private NodeActor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      Behavior<BrokerMessage> broker,
      Function<ActorRef<BrokerMessage>, Behavior<ReplicaMessage>> controller) {
    super(context);
    this.timers = timers;
    this.broker =
        context.spawn(
            ActorFailurePolicy.FAIL_NODE.supervise(broker),
            "broker",
            DispatcherSelector.sameAsParent());
    this.controllerBehavior = controller.apply(this.broker);
    startController();
  }

  static Behavior<Command> create(
      Behavior<BrokerMessage> broker,
      Function<ActorRef<BrokerMessage>, Behavior<ReplicaMessage>> controller) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(timers -> new NodeActor(context, timers, broker, controller)));
  }

  private void startController() {
    controller =
        getContext()
            .spawn(
                ActorFailurePolicy.OWNER_DECIDES.supervise(controllerBehavior),
                "controller",
                DispatcherSelector.sameAsParent());
    getContext().watch(controller);
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(ToBroker.class, this::onToBroker)
        .onMessage(PeerDied.class, this::onPeerDied)
        .onMessage(CreateQuorum.class, this::onCreateQuorum)
        .onMessage(Leave.class, this::onLeave)
        .onMessage(RestartController.class, this::onRestartController)
        .onSignal(Terminated.class, this::onControllerTerminated)
        .build();
  }

  private Behavior<Command> onToBroker(ToBroker envelope) {
    broker.tell(envelope.message());
    return this;
  }

  private Behavior<Command> onPeerDied(PeerDied died) {
    controller.tell(new ControllerReplica.Suspect(died.brokerId()));
    broker.tell(new BrokerActor.PeerDied(died.brokerId(), died.incarnation()));
    return this;
  }

  private Behavior<Command> onCreateQuorum(CreateQuorum create) {
    controller.tell(new ControllerReplica.CreateQuorum());
    return this;
  }

  /**
   * Tells the broker to hand over its partition leaderships. The quorum member resigns only
   * afterwards, because the handover needs an active controller.
   */
  private Behavior<Command> onLeave(Leave leave) {
    ActorRef<BrokerActor.Left> handOverController =
        getContext()
            .spawnAnonymous(
                ActorFailurePolicy.OWNER_DECIDES.supervise(
                    Behaviors.receiveMessage(
                        left -> {
                          controller.tell(new ControllerReplica.Resign());
                          leave.replyTo().tell(left);
                          return Behaviors.stopped();
                        })),
                DispatcherSelector.sameAsParent());
    broker.tell(new BrokerActor.Leave(handOverController));
    return this;
  }

  /**
   * Restarts the quorum member with a backoff, because its damaged log may become readable again.
   * The member retries other failures by itself.
   */
  private Behavior<Command> onControllerTerminated(Terminated terminated) {
    FatalFailureMonitor failureMonitor = FatalFailureMonitor.get(getContext().getSystem());
    Throwable cause = causeOf(terminated);
    if (cause instanceof UnsupportedFeatureLevelException) {
      failureMonitor.fail(
          NodeFailure.Reason.UNSUPPORTED_FEATURE_LEVEL,
          Objects.requireNonNullElseGet(cause.getMessage(), cause::toString));
    } else {
      restartBackoff
          .pauseAfterFailure(System.nanoTime())
          .ifPresentOrElse(
              pause -> timers.startSingleTimer(new RestartController(), pause),
              () -> failureMonitor.reportFailure("member of the controller quorum", cause));
    }
    return this;
  }

  private static Throwable causeOf(Terminated terminated) {
    if (terminated instanceof ChildFailed failed) {
      return failed.getCause();
    }
    return new IllegalStateException("it stops after each restart; see the errors before this one");
  }

  private Behavior<Command> onRestartController(RestartController restart) {
    startController();
    return this;
  }
}
