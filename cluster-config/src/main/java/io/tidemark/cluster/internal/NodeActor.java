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
import io.tidemark.version.UnsupportedLevelException;
import io.tidemark.wire.BrokerMessage;
import io.tidemark.wire.ReplicaMessage;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Consumer;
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

  private static final Duration FIRST_RESTART = Duration.ofSeconds(1);
  private static final Duration LAST_RESTART = Duration.ofMinutes(1);

  private final TimerScheduler<Command> timers;
  private final Behavior<ReplicaMessage> controllerBehavior;
  private final ActorRef<BrokerMessage> broker;
  private final Consumer<String> misfit;
  private ActorRef<ReplicaMessage> controller;
  private Duration restart = FIRST_RESTART;
  private long startedAt;

  private NodeActor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      Behavior<BrokerMessage> broker,
      Function<ActorRef<BrokerMessage>, Behavior<ReplicaMessage>> controller,
      Consumer<String> misfit) {
    super(context);
    this.timers = timers;
    this.misfit = misfit;
    this.broker = context.spawn(broker, "broker", DispatcherSelector.sameAsParent());
    this.controllerBehavior = controller.apply(this.broker);
    startController();
  }

  /**
   * @param misfit gets the reason when the metadata has a feature level above this build's
   */
  static Behavior<Command> create(
      Behavior<BrokerMessage> broker,
      Function<ActorRef<BrokerMessage>, Behavior<ReplicaMessage>> controller,
      Consumer<String> misfit) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers -> new NodeActor(context, timers, broker, controller, misfit)));
  }

  private void startController() {
    controller =
        getContext().spawn(controllerBehavior, "controller", DispatcherSelector.sameAsParent());
    getContext().watch(controller);
    startedAt = System.nanoTime();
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
                Behaviors.receiveMessage(
                    left -> {
                      controller.tell(new ControllerReplica.Resign());
                      leave.replyTo().tell(left);
                      return Behaviors.stopped();
                    }),
                DispatcherSelector.sameAsParent());
    broker.tell(new BrokerNode.Leave(handOverController));
    return this;
  }

  /**
   * Its log is damaged, and may be readable later. The member itself retries after other failures.
   */
  private Behavior<Command> onControllerTerminated(Terminated terminated) {
    if (terminated instanceof ChildFailed failed
        && failed.getCause() instanceof UnsupportedLevelException level) {
      misfit.accept(level.getMessage());
      return this;
    }
    boolean ranLong = System.nanoTime() - startedAt > LAST_RESTART.toNanos();
    Duration doubled = restart.multipliedBy(2);
    Duration next = doubled.compareTo(LAST_RESTART) > 0 ? LAST_RESTART : doubled;
    restart = ranLong ? FIRST_RESTART : next;
    timers.startSingleTimer(new RestartController(), restart);
    return this;
  }

  private Behavior<Command> onRestartController(RestartController tick) {
    startController();
    return this;
  }
}
