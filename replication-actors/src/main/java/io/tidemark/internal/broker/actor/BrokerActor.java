package io.tidemark.internal.broker.actor;

import org.jspecify.annotations.Nullable;
import static java.util.Objects.requireNonNull;
import static io.tidemark.internal.time.Deadlines.NEVER;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.tidemark.internal.broker.BrokerCore;
import io.tidemark.internal.broker.BrokerEffect;
import io.tidemark.internal.broker.BrokerInput;
import io.tidemark.internal.broker.TruncationSummarizer;
import io.tidemark.internal.broker.access.BrokerStatus;
import io.tidemark.internal.clock.actor.ClusterClock;
import io.tidemark.internal.controller.actor.ControllerReplica.ControllerMoved;
import io.tidemark.internal.controller.actor.ControllerReplica.ImageChanged;
import io.tidemark.internal.controller.actor.ControllerReplica.VotersKnown;
import io.tidemark.internal.coordinator.CoordinatorKind;
import io.tidemark.internal.coordinator.CoordinatorRuntime;
import io.tidemark.internal.coordinator.actor.CoordinatorRuntimeActor;
import io.tidemark.internal.log.repair.MissingRange;
import io.tidemark.internal.logging.NodeLoggerNames;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.replica.actor.BackgroundLogger;
import io.tidemark.internal.replica.actor.LocalReplicas;
import io.tidemark.internal.replica.actor.PartitionReplica;
import io.tidemark.internal.replica.actor.RemoteReplicas;
import io.tidemark.internal.replica.actor.TruncationRecorder;
import io.tidemark.internal.replica.model.ReplicaNotice;
import io.tidemark.internal.replica.model.ReplicaNotice.DamageFound;
import io.tidemark.internal.security.RequestGate;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.BrokerMessage.AskController;
import io.tidemark.internal.wire.BrokerMessage.AskGroup;
import io.tidemark.internal.wire.BrokerMessage.DescribeReplica;
import io.tidemark.internal.wire.BrokerMessage.DescribeTopic;
import io.tidemark.internal.wire.BrokerMessage.GroupAnswered;
import io.tidemark.internal.wire.BrokerMessage.ListTopics;
import io.tidemark.internal.wire.CallerResolver;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.ControllerAnswered;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * The actor that runs a node's broker, which registers with the controller, sends heartbeats, and
 * starts and removes the node's partition replicas. {@link BrokerCore} makes these decisions
 * without I/O. This actor passes its messages to that core and executes the returned effects. It
 * also forwards requests to the node's replicas and to its consumer group and transaction
 * coordinators.
 */
public final class BrokerActor extends AbstractBehavior<BrokerMessage> {

  /** Another broker's process has been observed to exit. */
  public record PeerDied(int brokerId, UUID incarnation) implements BrokerMessage.Local {}

  /** Starts a controlled shutdown: the broker hands over its leaderships and leaves all ISRs. */
  public record Leave(ActorRef<Left> replyTo) implements BrokerMessage.Local {}

  /**
   * A request from this process to the controller, which has already passed the {@link
   * RequestGate}.
   */
  record LocalControllerRequest(ControllerRequest request, Consumer<ControllerResponse> answer)
      implements BrokerMessage.Local {}

  /**
   * A request from this process to a group's coordinator, which has already passed the {@link
   * RequestGate}.
   */
  record LocalGroupRequest(GroupRequest request, Consumer<GroupResponse> answer)
      implements BrokerMessage.Local {}

  /** Requests the state of this broker, for monitoring. */
  record Inspect(MetadataImage image, Consumer<BrokerStatus> answer)
      implements BrokerMessage.Local {}

  /** The controlled shutdown is complete. */
  public record Left() {}

  private record WrappedControllerResponse(ControllerAnswered answer)
      implements BrokerMessage.Local {}

  private record SummarizeTruncations() implements BrokerMessage.Local {}

  private record Tick() implements BrokerMessage.Local {}

  /** Starts or finds this node's replicas through sharding. */
  @FunctionalInterface
  public interface Replicas {
    void tell(PartitionId partition, ReplicaMessage message);
  }

  /**
   * The broker's settings, and the other parts of the node with which it works.
   *
   * @param registration describes this broker
   * @param running the replicas that run on this node
   * @param stored replicas with data on this node's disk
   * @param flushTimeMaxMs the disk hangs when a write or flush has lasted this long
   * @param imageObserver receives each new metadata image first; must not block
   * @param controllerObserver receives the address of each new controller, or null for none; must
   *     not block
   * @param voters number of voters in the controller quorum, which is the minimum number of brokers
   * @param coordinators the kinds of coordinators that this broker runs
   * @param gate checks each request from outside
   * @param refused called if this broker can never join the cluster
   */
  public record Setup(
      RegisterBroker registration,
      Replicas replicas,
      LocalReplicas running,
      List<PartitionId> stored,
      LogFileOperations disk,
      long flushTimeMaxMs,
      Consumer<MetadataImage> imageObserver,
      Consumer<@Nullable String> controllerObserver,
      int voters,
      List<CoordinatorKind<?, ?, ?>> coordinators,
      RemoteReplicas remote,
      RequestGate gate,
      Consumer<BrokerEffect.RegistrationRejected> refused) {}

  private final Replicas replicas;
  private final BackgroundLogger logger = new BackgroundLogger(getContext());
  private final int self;
  private final Consumer<MetadataImage> imageObserver;
  private final Consumer<@Nullable String> controllerObserver;
  private final Consumer<BrokerEffect.RegistrationRejected> refused;
  private final LocalReplicas running;
  private final LogFileOperations disk;
  private final LogFileEffectExecutor logFileExecutor;
  private final BrokerCore core;
  private final TimerScheduler<BrokerMessage> timers;
  private final ClusterClock clock = ClusterClock.get(getContext().getSystem());
  private final BrokerStatusCollector statusCollector = new BrokerStatusCollector();
  private final ActorRef<ControllerAnswered> answers;
  private final ActorRef<CoordinatorRuntimeActor.Command> coordinators;
  private final TruncationSummarizer truncations = new TruncationSummarizer();
  private final RequestGate gate;
  private final Map<Long, Consumer<ControllerResponse>> pendingRequests = new HashMap<>();
  private final List<ActorRef<Left>> leaving = new ArrayList<>();

  /** The transport to the active controller, or null while none is reachable. */
  private @Nullable Consumer<ReplicaMessage.ControllerAsk> controller;
  private long tickAt = NEVER;
  private long nextToken;

  private BrokerActor(
      ActorContext<BrokerMessage> context, TimerScheduler<BrokerMessage> timers, Setup setup) {
    super(context);
    context.setLoggerName(NodeLoggerNames.BROKER);
    this.replicas = setup.replicas();
    this.self = setup.registration().brokerId();
    this.imageObserver = setup.imageObserver();
    this.controllerObserver = setup.controllerObserver();
    this.gate = setup.gate();
    this.refused = setup.refused();
    this.running = setup.running();
    this.disk = setup.disk();
    this.core =
        new BrokerCore(
            new BrokerCore.Setup(
                setup.registration(),
                setup.stored(),
                disk.quarantined(),
                setup.voters(),
                setup.flushTimeMaxMs(),
                UUID::randomUUID));
    this.logFileExecutor = new LogFileEffectExecutor(self, disk, running, context, core::nameOf);
    ActorRef<BrokerMessage> broker = context.getSelf();
    disk.onDamage((partition, reason) -> broker.tell(new DamageFound(partition, reason)));
    this.answers = context.messageAdapter(ControllerAnswered.class, WrappedControllerResponse::new);
    this.coordinators =
        context.spawn(
            ActorFailurePolicy.RESTART.supervise(
                CoordinatorRuntimeActor.create(
                    new CoordinatorRuntimeActor.Setup(
                        self,
                        id ->
                            new CoordinatorRuntime(
                                self,
                                setup.coordinators(),
                                id,
                                MemoryBudgetExtension.of(context.getSystem())),
                        (request, answer) -> running.ask(request, true, answer::accept),
                        setup.remote(),
                        (request, answer) ->
                            broker.tell(new LocalControllerRequest(request, answer::accept)),
                        running::limitCompaction))),
            "coordinators",
            DispatcherSelector.sameAsParent());
    this.timers = timers;
    scheduleTick();
  }

  public static Behavior<BrokerMessage> create(Setup setup) {
    return Behaviors.setup(
        context -> Behaviors.withTimers(timers -> new BrokerActor(context, timers, setup)));
  }

  @Override
  public Receive<BrokerMessage> createReceive() {
    return newReceiveBuilder()
        .onMessage(ImageChanged.class, this::onImageChanged)
        .onMessage(ControllerMoved.class, this::onControllerMoved)
        .onMessage(DescribeTopic.class, this::onDescribeTopic)
        .onMessage(ListTopics.class, this::onListTopics)
        .onMessage(BrokerMessage.DescribeLogEnd.class, this::onDescribeLogEnd)
        .onMessage(DescribeReplica.class, this::onDescribeReplica)
        .onMessage(AskController.class, this::onAskController)
        .onMessage(AskGroup.class, this::onAskGroup)
        .onMessage(LocalControllerRequest.class, this::onControl)
        .onMessage(PartitionReplica.AskCoordinator.class, this::onAskCoordinator)
        .onMessage(LocalGroupRequest.class, this::onGroup)
        .onMessage(WrappedControllerResponse.class, this::onControllerResponse)
        .onMessage(ReplicaNotice.class, this::onNotice)
        .onMessage(
            LogFileEffectExecutor.Ended.class,
            it -> logFileExecutor.ended(it).map(this::run).orElse(this))
        .onMessage(BrokerMessage.FetchRange.class, this::onFetchRange)
        .onMessage(BrokerMessage.RangeFetched.class, this::onRangeFetched)
        .onMessage(
            PeerDied.class, it -> run(new BrokerInput.PeerDied(it.brokerId(), it.incarnation())))
        .onMessage(VotersKnown.class, this::onVotersKnown)
        .onMessage(TruncationRecorder.Truncated.class, this::onTruncated)
        .onMessage(SummarizeTruncations.class, tick -> summarizeTruncations())
        .onMessage(Inspect.class, this::onInspect)
        .onMessage(Leave.class, this::onLeave)
        .onMessage(Tick.class, this::onTick)
        .onSignal(PostStop.class, stopped -> summarizeTruncations())
        .build();
  }

  private Behavior<BrokerMessage> onImageChanged(ImageChanged changed) {
    imageObserver.accept(changed.image());
    coordinators.tell(new CoordinatorRuntimeActor.ImageChanged(changed.image()));
    return run(new BrokerInput.MetadataChanged(changed.change()));
  }

  private Behavior<BrokerMessage> onControllerMoved(ControllerMoved moved) {
    controller = moved.transport();
    statusCollector.controllerMoved(moved.leader());
    controllerObserver.accept(moved.address());
    return run(new BrokerInput.ControllerMoved(moved.leader(), controller != null));
  }

  private Behavior<BrokerMessage> onDescribeTopic(DescribeTopic ask) {
    ask.replyTo().tell(core.describe(ask.topic()));
    return run(new BrokerInput.TopicRequested(ask.topic()));
  }

  private Behavior<BrokerMessage> onListTopics(ListTopics ask) {
    ask.replyTo().tell(core.topics(ask.after()));
    return this;
  }

  private Behavior<BrokerMessage> onAskGroup(AskGroup ask) {
    gate.pass(
        CallerResolver.of(ask.replyTo()),
        ask.request(),
        response ->
            ask.replyTo().tell(new GroupAnswered(ask.requestId(), response.forNativeClient())),
        answer -> onGroup(new LocalGroupRequest(ask.request(), answer)));
    return this;
  }

  private Behavior<BrokerMessage> onGroup(LocalGroupRequest ask) {
    coordinators.tell(
        new CoordinatorRuntimeActor.Asked(
            ask.request(), it -> ask.answer().accept((GroupResponse) it)));
    return run(new BrokerInput.TopicRequested(TopicName.GROUPS));
  }

  private Behavior<BrokerMessage> onAskCoordinator(PartitionReplica.AskCoordinator ask) {
    coordinators.tell(new CoordinatorRuntimeActor.Asked(ask.request(), ask.answer()));
    return this;
  }

  private Behavior<BrokerMessage> onDescribeReplica(DescribeReplica ask) {
    String failure = core.failureOf(ask.partition());
    if (failure == null) {
      replicas.tell(ask.partition(), new ReplicaMessage.Describe(ask.replyTo()));
    } else {
      ask.replyTo().tell(ReplicaMessage.Described.offline(ask.partition(), self, failure));
    }
    return this;
  }

  private Behavior<BrokerMessage> onDescribeLogEnd(BrokerMessage.DescribeLogEnd request) {
    ActorRef<ReplicaMessage> replica = running.find(request.partition());
    if (replica != null && core.failureOf(request.partition()) == null) {
      replica.tell(new PartitionReplica.ReportLogEnd(request.replyTo()));
    }
    return this;
  }

  private Behavior<BrokerMessage> onAskController(AskController ask) {
    gate.pass(
        CallerResolver.of(ask.replyTo()),
        ask.request(),
        response -> ask.replyTo().tell(new ControllerAnswered(ask.requestId(), response)),
        answer -> onControl(new LocalControllerRequest(ask.request(), answer)));
    return this;
  }

  private Behavior<BrokerMessage> onControl(LocalControllerRequest ask) {
    long token = nextToken++;
    pendingRequests.put(token, ask.answer());
    return run(new BrokerInput.Requested(token, ask.request()));
  }

  private Behavior<BrokerMessage> onControllerResponse(WrappedControllerResponse wrapped) {

    return run(
        new BrokerInput.ControllerAnswered(
            wrapped.answer().requestId(), wrapped.answer().response()));
  }

  private Behavior<BrokerMessage> onVotersKnown(VotersKnown known) {
    statusCollector.votersKnown(known.voters());
    return this;
  }

  private Behavior<BrokerMessage> onInspect(Inspect inspect) {
    var states =
        inspect.image().partitionsOn(self).stream()
            .map(it -> running.status(it, core.failureOf(it), core.isDamaged(it)));
    inspect.answer().accept(statusCollector.status(states.toList(), running.maxFollowerLagMs()));
    return this;
  }

  private Behavior<BrokerMessage> onTruncated(TruncationRecorder.Truncated truncated) {
    statusCollector.truncated(truncated.records());
    if (truncations.add(truncated.records())) {
      report(BrokerEffect.Report.info( truncated.description()));
    }
    if (!timers.isTimerActive(new SummarizeTruncations())) {
      timers.startSingleTimer(
          new SummarizeTruncations(), Duration.ofSeconds(TruncationSummarizer.INTERVAL_SECONDS));
    }
    return this;
  }

  private Behavior<BrokerMessage> summarizeTruncations() {
    truncations.endInterval(self).ifPresent(it -> report(BrokerEffect.Report.info( it)));
    return this;
  }

  private Behavior<BrokerMessage> onLeave(Leave leave) {
    leaving.add(leave.replyTo());
    return run(new BrokerInput.LeaveRequested());
  }

  private Behavior<BrokerMessage> onNotice(ReplicaNotice notice) {
    core.noticed(notice, clock.nanos()).forEach(this::perform);
    scheduleTick();
    return this;
  }

  /** Passes an input to the core, and executes the resulting effects. */
  private Behavior<BrokerMessage> run(BrokerInput input) {
    core.on(input, clock.nanos()).forEach(this::perform);
    clock.set(core.clock());
    scheduleTick();
    return this;
  }

  /** Starts the timer for the core's next tick, unless an earlier tick is already scheduled. */
  private void scheduleTick() {
    long now = clock.nanos();
    long wait = core.nanosToTick(now);
    if (now + wait < tickAt) {
      tickAt = now + wait;
      timers.startSingleTimer(new Tick(), Duration.ofNanos(wait));
    }
  }

  private void perform(BrokerEffect effect) {
    if (effect instanceof BrokerEffect.AskController ask) {
      requireNonNull(controller, "the core sends only to a reachable controller").accept(new ReplicaMessage.ControllerAsk(ask.requestId(), ask.request(), answers));
    } else if (effect instanceof BrokerEffect.Answer answer) {
      requireNonNull(pendingRequests.remove(answer.token()), "the core responds once to each request").accept(answer.response());
    } else if (effect instanceof BrokerEffect.TakeView take) {
      replicas.tell(take.view().partition(), new PartitionReplica.TakeView(take.view()));
    } else if (effect instanceof BrokerEffect.Remove remove) {
      replicas.tell(remove.partition(), new PartitionReplica.Remove());
    } else if (effect instanceof BrokerEffect.Stop stop) {
      replicas.tell(stop.partition(), new PartitionReplica.Stop());
    } else if (effect instanceof BrokerEffect.LogFileEffect onLogs) {
      logFileExecutor.perform(onLogs);
    } else if (effect instanceof BrokerEffect.Left) {
      leaving.forEach(waiting -> waiting.tell(new Left()));
      leaving.clear();
    } else if (effect instanceof BrokerEffect.RegistrationRejected refusal) {
      refused.accept(refusal);
    } else if (effect instanceof BrokerEffect.Report report) {
      report(report);
    } else {
      throw new IllegalArgumentException("unknown effect " + effect);
    }
  }

  private Behavior<BrokerMessage> onTick(Tick tick) {

    run(new BrokerInput.StandbysLoaded(running.loaded(), running.calling()));
    run(disk.check());
    run(new BrokerInput.ClockRead(System.currentTimeMillis()));
    tickAt = NEVER;
    return run(new BrokerInput.TimePassed());
  }

  private Behavior<BrokerMessage> onFetchRange(BrokerMessage.FetchRange ask) {
    MissingRange range = new MissingRange(ask.from(), ask.until(), ask.epoch(), ask.isCleaned());
    return run(new BrokerInput.RangeRequested(ask.partition(), ask.brokerId(), range));
  }

  private Behavior<BrokerMessage> onRangeFetched(BrokerMessage.RangeFetched answer) {
    return run(
        new BrokerInput.RangeFetched(
            answer.partition(),
            answer.brokerId(),
            answer.from(),
            ByteBuffer.wrap(answer.batches()),
            answer.cleaned()));
  }

  private void report(BrokerEffect.Report report) {
    statusCollector.reported(report, System.currentTimeMillis());
    if (report.error()) {
      logger.error(report.message());
    } else {
      logger.info(report.message());
    }
  }
}
