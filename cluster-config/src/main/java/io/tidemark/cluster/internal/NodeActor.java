package io.tidemark.cluster.internal;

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
import io.tidemark.broker.actor.BrokerNode;
import io.tidemark.controller.actor.ControllerReplica;
import io.tidemark.retry.RestartLimit;
import io.tidemark.supervision.OnFailure;
import io.tidemark.supervision.Supervisor;
import io.tidemark.version.UnsupportedLevelException;
import io.tidemark.wire.BrokerMessage;
import io.tidemark.wire.ReplicaMessage;
import java.util.UUID;
import java.util.function.Function;

/** The parent of a node's Tidemark actors: its broker, and its member of the controller quorum. */
final class NodeActor extends AbstractBehavior<NodeActor.Command> {

  sealed interface Command {}

  /** Hand over everything and stop taking part. */
  record Leave(ActorRef<BrokerNode.Left> replyTo) implements Command {}

  /** For the broker, from within the process. */
  record ToBroker(BrokerMessage message) implements Command {}

  /** An operator says that there has never been a quorum. */
  record CreateQuorum() implements Command {}

  /** The process of that incarnation of a broker was seen to end. */
  record PeerDied(int brokerId, UUID incarnation) implements Command {}

  private record RestartController() implements Command {}

  private final TimerScheduler<Command> timers;
  private final Behavior<ReplicaMessage> controllerBehavior;
  private final ActorRef<BrokerMessage> broker;
  private final RestartLimit restarts = new RestartLimit();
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
            OnFailure.FAIL_NODE.supervise(broker), "broker", DispatcherSelector.sameAsParent());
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
                OnFailure.OWNER_DECIDES.supervise(controllerBehavior),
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

  private Behavior<Command> onToBroker(ToBroker to) {
    broker.tell(to.message());
    return this;
  }

  private Behavior<Command> onPeerDied(PeerDied died) {
    controller.tell(new ControllerReplica.Suspect(died.brokerId()));
    broker.tell(new BrokerNode.PeerDied(died.brokerId(), died.incarnation()));
    return this;
  }

  private Behavior<Command> onCreateQuorum(CreateQuorum create) {
    controller.tell(new ControllerReplica.CreateQuorum());
    return this;
  }

  private Behavior<Command> onLeave(Leave leave) {
    ActorRef<BrokerNode.Left> handOverController =
        getContext()
            .spawnAnonymous(
                OnFailure.OWNER_DECIDES.supervise(
                    Behaviors.receiveMessage(
                        left -> {
                          controller.tell(new ControllerReplica.Resign());
                          leave.replyTo().tell(left);
                          return Behaviors.stopped();
                        })),
                DispatcherSelector.sameAsParent());
    broker.tell(new BrokerNode.Leave(handOverController));
    return this;
  }

  /**
   * Its log is damaged, and may be readable later. The member itself retries after other failures.
   */
  private Behavior<Command> onControllerTerminated(Terminated terminated) {
    Supervisor supervisor = Supervisor.get(getContext().getSystem());
    Throwable cause =
        terminated instanceof ChildFailed failed
            ? failed.getCause()
            : new IllegalStateException(
                "it stops after each restart; see the errors before this one");
    if (cause instanceof UnsupportedLevelException) {
      supervisor.fail(cause.getMessage());
    } else {
      restarts
          .pauseAfterFailure(System.nanoTime())
          .ifPresentOrElse(
              pause -> timers.startSingleTimer(new RestartController(), pause),
              () -> supervisor.failed("member of the controller quorum", cause));
    }
    return this;
  }

  private Behavior<Command> onRestartController(RestartController tick) {
    startController();
    return this;
  }
}
