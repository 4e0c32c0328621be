package io.tidemark.broker;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.SupervisorStrategy;
import akka.actor.typed.Terminated;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.PartitionState;
import io.tidemark.controller.MetadataImage;
import io.tidemark.controller.Topic;
import io.tidemark.coordinator.CoordinatorRecord;
import io.tidemark.coordinator.TopicPartitions;
import io.tidemark.protocol.PartitionId;
import io.tidemark.wire.ReplicaMessage;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A broker's coordinators of one kind. There is one for each partition of its internal topic that
 * the broker leads, and a new one for each leader epoch.
 */
final class Coordinators<Q, A, R extends CoordinatorRecord>
    extends AbstractBehavior<Coordinators.Command> {

  sealed interface Command {}

  record ImageChanged(MetadataImage image) implements Command {}

  /** A request to a coordinator of this actor's kind, which may be on another broker. */
  record Asked<Q, A>(Q request, Consumer<A> answer) implements Command {}

  /**
   * @param self the broker's ID
   * @param replicas finds the broker's replicas; returns null for one that does not run
   */
  record Setup<Q, A, R extends CoordinatorRecord>(
      int self,
      Function<PartitionId, ActorRef<ReplicaMessage>> replicas,
      CoordinatorKind<Q, A, R> kind) {}

  private record Answered(ReplicaMessage.Reply reply) implements Command {}

  private record Tick() implements Command {}

  /** State that must survive a restart of the actor, because it is not sent again. */
  private static final class Known {
    private MetadataImage image = MetadataImage.EMPTY;
  }

  private static final Duration TICK = Duration.ofMillis(50);

  private final TimerScheduler<Command> timers;
  private final int self;
  private final Function<PartitionId, ActorRef<ReplicaMessage>> replicas;
  private final ActorRef<ReplicaMessage.Reply> answers;
  private final Map<Integer, CoordinatorReplica<Q, A, R>> led = new HashMap<>();
  private final long origin = System.nanoTime();
  private final CoordinatorKind<Q, A, R> kind;
  private final Known known;
  private MetadataImage image = MetadataImage.EMPTY;

  private Coordinators(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      Setup<Q, A, R> setup,
      Known known) {
    super(context);
    context.setLoggerName(Coordinators.class);
    this.timers = timers;
    this.self = setup.self();
    this.replicas = setup.replicas();
    this.kind = setup.kind();
    this.known = known;
    this.answers = context.messageAdapter(ReplicaMessage.Reply.class, Answered::new);
    onImageChanged(new ImageChanged(known.image));
  }

  /** Restarts after a failure and reads the state from the log. */
  static <Q, A, R extends CoordinatorRecord> Behavior<Command> create(Setup<Q, A, R> setup) {
    Known known = new Known();
    return Behaviors.supervise(
            Behaviors.<Command>setup(
                context ->
                    Behaviors.withTimers(
                        timers -> new Coordinators<>(context, timers, setup, known))))
        .onFailure(SupervisorStrategy.restartWithBackoff(TICK, Duration.ofSeconds(10), 0.1));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(ImageChanged.class, this::onImageChanged)
        .onMessage(Asked.class, this::onAsked)
        .onMessage(Answered.class, it -> each(replica -> replica.answered(it.reply(), now())))
        .onMessage(Tick.class, this::onTick)
        .onSignal(Terminated.class, this::onTerminated)
        .build();
  }

  private Behavior<Command> onImageChanged(ImageChanged changed) {
    MetadataImage before = image;
    image = changed.image();
    known.image = image;
    boolean started = false;
    Topic topic = image.topicsByName().get(kind.topic());
    for (int i = 0; topic != null && i < topic.partitions(); i++) {
      PartitionId id = new PartitionId(topic.id(), i);
      PartitionState state = image.partition(id);
      CoordinatorReplica<Q, A, R> running = led.get(i);
      boolean leads = state.leader() == self;
      if (running != null && (!leads || running.epoch() != state.leaderEpoch())) {
        led.remove(i).stop();
        running = null;
      }
      if (leads && running == null) {
        started = true;
        led.put(i, new CoordinatorReplica<>(id, state.leaderEpoch(), kind, answers));
      }
    }
    if (started || before.topicsByName() != image.topicsByName()) {
      Map<String, TopicPartitions> topics = topics();
      led.values().forEach(replica -> replica.topicsChanged(topics));
    }
    tickWhileLeading();
    return this;
  }

  /** Runs a timer only while this node has coordinators; most nodes have none. */
  private void tickWhileLeading() {
    Tick tick = new Tick();
    if (led.isEmpty()) {
      timers.cancel(tick);
    } else if (!timers.isTimerActive(tick)) {
      timers.startTimerWithFixedDelay(tick, TICK);
    }
  }

  private Map<String, TopicPartitions> topics() {
    Map<String, TopicPartitions> topics = new HashMap<>();
    image
        .topicsByName()
        .forEach(
            (name, topic) -> {
              if (!name.equals(kind.topic())) {
                topics.put(name, new TopicPartitions(topic.id(), topic.partitions()));
              }
            });
    return topics;
  }

  private Behavior<Command> onAsked(Asked<?, ?> any) {
    @SuppressWarnings("unchecked")
    Asked<Q, A> asked = (Asked<Q, A>) any;
    Topic topic = image.topicsByName().get(kind.topic());
    CoordinatorReplica<Q, A, R> replica =
        topic == null ? null : led.get(kind.partitionOf(asked.request(), topic.partitions()));
    if (replica == null) {
      String reason =
          "broker %d is not the coordinator for this id; find the new one, and try again";
      asked.answer().accept(kind.refused(ErrorCode.NOT_COORDINATOR, reason.formatted(self)));
    } else {
      replica.asked(asked, now());
    }
    return this;
  }

  private void find(CoordinatorReplica<Q, A, R> replica) {
    ActorRef<ReplicaMessage> found = replicas.apply(replica.id());
    if (found != null) {
      getContext().watch(found);
      replica.found(found);
    }
  }

  private Behavior<Command> onTerminated(Terminated terminated) {
    return each(replica -> replica.lost(terminated.getRef()));
  }

  private Behavior<Command> onTick(Tick tick) {
    return each(
        replica -> {
          if (replica.isLost()) {
            find(replica);
          }
          return replica.timePassed(now());
        });
  }

  /**
   * Applies the action to all coordinators. One that has stopped is restarted in the same epoch,
   * and finds out the results of its writes by reading the log.
   */
  private Behavior<Command> each(Function<CoordinatorReplica<Q, A, R>, Boolean> action) {
    led.replaceAll(
        (partition, replica) -> {
          if (action.apply(replica)) {
            return replica;
          }
          getContext()
              .getLog()
              .warn(
                  "Coordinator for {}-{} restarted in epoch {}",
                  kind.topic(),
                  partition,
                  replica.epoch());
          CoordinatorReplica<Q, A, R> next =
              new CoordinatorReplica<>(replica.id(), replica.epoch(), kind, answers);
          next.topicsChanged(topics());
          return next;
        });
    return this;
  }

  private long now() {
    return System.nanoTime() - origin;
  }
}
