package io.tidemark.internal.replica.actor;

import akka.actor.DeadLetterSuppression;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.Terminated;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.catalog.BackupCatalogProvider;
import io.tidemark.internal.channel.DataChannels;
import io.tidemark.internal.clock.actor.ClusterClock;
import io.tidemark.internal.log.LogDamage;
import io.tidemark.internal.log.actor.PartitionLog;
import io.tidemark.internal.log.compaction.CleanerProgress;
import io.tidemark.internal.logging.NodeLoggerNames;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.replica.NewRecordWaiters;
import io.tidemark.internal.replica.PendingRequests;
import io.tidemark.internal.replica.ReplicaCore;
import io.tidemark.internal.replica.model.PartitionView;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.internal.replica.model.ReplicaMemoryAccount;
import io.tidemark.internal.replica.model.ReplicaNotice;
import io.tidemark.internal.replica.model.ReplicaNotice.DamageFound;
import io.tidemark.internal.replica.model.ReplicaNotice.ReplicaRecovered;
import io.tidemark.internal.replica.model.ReplicaNotice.ReplicaRemoved;
import io.tidemark.internal.replica.model.ReplicaNotice.ViewTaken;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import io.tidemark.internal.security.RequestGate;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.CallerResolver;
import io.tidemark.internal.wire.ReplicaMessage;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The actor for one replica of a partition. It converts messages into inputs for {@link
 * ReplicaCore}, which makes all replication decisions, and executes the returned effects: writing
 * the log through a child actor, reading records, and sending requests and responses.
 *
 * <p>If the log fails, it is unknown what has reached the disk. The actor then notifies its broker
 * and stops. The broker starts a new actor, which recovers from the files.
 */
public final class PartitionReplica extends AbstractBehavior<ReplicaMessage> {

  /** Newer metadata from this node's broker. */
  public record TakeView(PartitionView view) implements ReplicaMessage.Local {}

  /** Stops the replica so that its log can be deleted; {@link ReplicaRemoved} confirms it. */
  public record Remove() implements ReplicaMessage.Local {}

  /**
   * Runs {@code ready} when there are readable records after this offset, or when the replica's
   * role has changed. Does not run it when the replica stops first.
   */
  public record AwaitRecords(long beyond, IsolationLevel isolation, NewRecordWaiters.WakeUp ready)
      implements ReplicaMessage.Local {}

  /** Requests the log end for the controller, which is electing a leader. */
  public record ReportLogEnd(ActorRef<ReplicaMessage.LogEndDescribed> replyTo)
      implements ReplicaMessage.Local {}

  /** Stops the replica normally. */
  public record Stop() implements ReplicaMessage.Local {}

  /**
   * Passes a request to the broker's group or transaction coordinator, on whose thread the callback
   * runs.
   */
  public record AskCoordinator(Request<?> request, Consumer<Response> answer)
      implements BrokerMessage.Local {}

  private record WrappedLogNotice(PartitionLog.Notice notice) implements ReplicaMessage.Local {}

  private record WrappedControllerResponse(ReplicaMessage.ControllerAnswered answer)
      implements ReplicaMessage.Local {}

  private record TimePassed() implements ReplicaMessage.Local, DeadLetterSuppression {}

  private record CheckRetention() implements ReplicaMessage.Local {}

  private record ExpireCache() implements ReplicaMessage.Local, DeadLetterSuppression {}

  private record CheckCompaction() implements ReplicaMessage.Local, DeadLetterSuppression {}

  private record CleanerStepped(CleanerProgress progress, Throwable failure)
      implements ReplicaMessage.Local, DeadLetterSuppression {}

  /**
   * Objects that all replicas of a node share.
   *
   * @param self the broker's ID
   * @param throttle shared by all replicas
   * @param running the registry of running replicas
   * @param broker this node's broker, which forwards requests to the controller
   * @param topicNames returns the name of a partition's topic, or its ID if the name is unknown
   * @param gate checks each request from outside
   * @param archive null without an object store
   * @param backups the stores from which replicas are restored
   */
  public record NodeContext(
      int self,
      ReplicaSettings settings,
      ReplicationThrottle throttle,
      LogAccess.StorageContext place,
      RemoteReplicas remote,
      LocalReplicas running,
      ActorRef<BrokerMessage> broker,
      Function<PartitionId, String> topicNames,
      RequestGate gate,
      NodeObjectStore archive,
      BackupCatalogProvider backups) {}

  private static final ExpireCache EXPIRE_CACHE = new ExpireCache();
  private static final Duration CACHE_CHECK = Duration.ofSeconds(10);

  private final NodeContext node;
  private final PartitionId partition;
  private final TimerScheduler<ReplicaMessage> timers;
  private final ReplicaCore core;
  private final LogAccess log;
  private final ClusterClock clock = ClusterClock.get(getContext().getSystem());

  private final DataChannels channels;
  private final PendingRequests pendingRequests;
  private final FetchResponder reads;
  private final ArchiveAccess archive;
  private final ReplicaBackupReader backup;
  private final DeadlineTimer deadline;
  private final ReplicaOffsets offsets;
  private final TruncationRecorder truncations;
  private final NewRecordWaiters wakeUps;
  private final ActorRef<ReplicaMessage.ControllerAnswered> controllerAnswers;

  private boolean removed;

  /** Whether the replica had committed records that its leader lacked when it was removed. */
  private boolean wasAheadOfLeader;

  /**
   * The topic's name, cached so that it is still known after the topic's deletion; null until the
   * first metadata arrives.
   */
  private String topic;

  /**
   * Whether the buffers of fetch responses are recycled. This is false for internal topics, whose
   * records are pushed to followers and read on every replica.
   */
  private boolean reusesFrames;

  /** Whether the broker has ordered the stop, or has been told of the failure. */
  private boolean isStopKnown;

  private PartitionReplica(
      ActorContext<ReplicaMessage> context,
      TimerScheduler<ReplicaMessage> timers,
      NodeContext node,
      PartitionId partition) {
    super(context);
    context.setLoggerName(NodeLoggerNames.REPLICA);
    this.node = node;
    this.partition = partition;
    this.timers = timers;
    this.core =
        new ReplicaCore(
            node.self(),
            partition,
            node.settings(),
            node.throttle(),
            node.archive() == null ? null : node.archive().settings());
    this.truncations = new TruncationRecorder(node.self(), this::name, node.broker());
    this.wakeUps = new NewRecordWaiters(core);
    this.channels = DataChannels.get(context.getSystem());
    this.pendingRequests = new PendingRequests();
    this.backup = new ReplicaBackupReader(node.backups(), partition);

    this.deadline = new DeadlineTimer(timers, context.getSelf(), new TimePassed());
    this.controllerAnswers =
        context.messageAdapter(
            ReplicaMessage.ControllerAnswered.class, WrappedControllerResponse::new);
    this.log =
        new LogAccess(
            context,
            node.place(),
            persistenceId(partition, node.self()),
            context.messageAdapter(PartitionLog.Notice.class, WrappedLogNotice::new));
    core.watchDisk(log::disk);
    this.reads = new FetchResponder(context, this::name, node.self(), log, pendingRequests);
    this.archive = new ArchiveAccess(context, node.archive(), partition, log);
    this.offsets = node.running().enter(partition, context.getSelf());
  }

  public static Behavior<ReplicaMessage> create(NodeContext node, PartitionId partition) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(timers -> new PartitionReplica(context, timers, node, partition)));
  }

  /** The name of a replica's log: {@code <topic id>-<partition>@<broker>}. */
  public static String persistenceId(PartitionId partition, int broker) {
    return partition + "@" + broker;
  }

  @Override
  public Receive<ReplicaMessage> createReceive() {
    Receive<ReplicaMessage> handlers = handlers();
    return newReceiveBuilder()
        .onAnyMessage(message -> handle(message, handlers))
        .onSignal(Terminated.class, this::onLogTerminated)
        .onSignal(PostStop.class, this::onPostStop)
        .build();
  }

  /**
   * Handles a message. An exception stops this actor, so it is first reported to the broker, which
   * is responsible for restarting the replica.
   */
  private Behavior<ReplicaMessage> handle(ReplicaMessage message, Receive<ReplicaMessage> handlers)
      throws Exception {
    try {
      return handlers.receiveMessage(message);
    } catch (Exception | AssertionError e) {
      if (!removed) {
        reportFailure(e);
      }
      throw e;
    }
  }

  private Receive<ReplicaMessage> handlers() {
    return newReceiveBuilder()
        .onMessage(ReplicaMessage.Ask.class, this::onAsk)
        .onMessage(ReplicaMessage.Reply.class, this::onReply)
        .onMessage(WrappedLogNotice.class, this::onLogNotice)
        .onMessage(LocalReplicas.Request.class, it -> ask(it.request(), it.internal(), it.answer()))
        .onMessage(FetchResponder.ReadCompleted.class, this::onReadCompleted)
        .onMessage(FetchResponder.Sent.class, this::onSent)
        .onMessage(ArchiveAccess.Ended.class, this::onArchiveUsed)
        .onMessage(ArchiveAccess.ReadEnded.class, this::onRemoteRead)
        .onMessage(FetchResponder.SearchDisk.class, this::onSearchDisk)
        .onMessage(TimePassed.class, this::onTimePassed)
        .onMessage(AwaitRecords.class, this::onAwaitRecords)
        .onMessage(ExpireCache.class, this::onExpireCache)
        .onMessage(CheckRetention.class, this::onCheckRetention)
        .onMessage(CheckCompaction.class, this::onCheckCompaction)
        .onMessage(CleanerStepped.class, this::onCleanerStepped)
        .onMessage(ReplicaBackupReader.Read.class, it -> run(backup.ended(it)))
        .onMessage(LocalReplicas.LimitCompaction.class, it -> run(it.limit()))
        .onMessage(ReplicaMessage.Describe.class, this::onDescribe)
        .onMessage(ReportLogEnd.class, this::onReportLogEnd)
        .onMessage(TakeView.class, this::onTakeView)
        .onMessage(WrappedControllerResponse.class, this::onControllerResponse)
        .onMessage(Stop.class, this::onStop)
        .onMessage(Remove.class, this::onRemove)
        .build();
  }

  private Behavior<ReplicaMessage> onAsk(ReplicaMessage.Ask ask) {
    pass(ask, ask.request());
    return this;
  }

  private <A extends ReplicaResponse> void pass(ReplicaMessage.Ask ask, ReplicaRequest<A> request) {
    node.gate()
        .pass(
            CallerResolver.of(ask.replyTo()),
            request,
            response ->
                channels.tell(ask.replyTo(), new ReplicaMessage.Reply(ask.requestId(), response)),
            answer -> ask(request, false, answer));
  }

  private <A extends ReplicaResponse> Behavior<ReplicaMessage> ask(
      ReplicaRequest<?> request, boolean internal, Consumer<A> answer) {
    long token = pendingRequests.remember(answer);

    return run(new ReplicaInput.Asked(token, request, internal, clock.stampMs()));
  }

  private Behavior<ReplicaMessage> onAwaitRecords(AwaitRecords await) {
    wakeUps.add(await.beyond(), await.isolation(), await.ready());
    return this;
  }

  private Behavior<ReplicaMessage> onReply(ReplicaMessage.Reply reply) {
    if (reusesFrames && reply.response() instanceof FetchResponse fetched) {
      log.fetched().received(fetched.records(), System.nanoTime());
    }
    return run(new ReplicaInput.Answered(reply.requestId(), reply.response()));
  }

  private Behavior<ReplicaMessage> onExpireCache(ExpireCache tick) {
    if (!log.expireCache()) {
      timers.cancel(tick);
    }
    return this;
  }

  private Behavior<ReplicaMessage> onCheckRetention(CheckRetention tick) {
    boolean full = log.disk().nearlyFull();
    return run(new ReplicaInput.CheckRetention(clock.now().reachedMs(full), full));
  }

  private Behavior<ReplicaMessage> onCheckCompaction(CheckCompaction tick) {
    return run(
        new ReplicaInput.CheckCompaction(clock.now().reachedMs(), log.disk(), UUID.randomUUID()));
  }

  private Behavior<ReplicaMessage> onCleanerStepped(CleanerStepped step) {
    String failure = step.failure() == null ? null : LogAccess.reasonOf(step.failure());
    if (LogDamage.isIn(step.failure())) {
      node.broker().tell(new DamageFound(partition, failure));
    }
    return run(new ReplicaInput.Cleaned(step.progress(), failure, log.disk()));
  }

  /** Responds with the replica's state. The request is dropped while the log is recovering. */
  private Behavior<ReplicaMessage> onDescribe(ReplicaMessage.Describe describe) {
    if (core.log() != null) {
      describe
          .replyTo()
          .tell(
              ReplicaDescriber.describe(partition, node.self(), core, truncations, deadline.now()));
    }
    return this;
  }

  private Behavior<ReplicaMessage> onReportLogEnd(ReportLogEnd request) {
    core.logEnd().map(ReplicaMessage.LogEndDescribed::new).ifPresent(request.replyTo()::tell);
    return this;
  }

  /** Applies new metadata. A replica that is being removed ignores it. */
  private Behavior<ReplicaMessage> onTakeView(TakeView take) {
    if (removed) {
      return this;
    }
    if (topic == null) {
      topic = node.topicNames().apply(partition);
      core.countIn(
          new ReplicaMemoryAccount(MemoryBudgetExtension.of(getContext().getSystem()), topic));
    }
    node.running().applies(partition, take.view().topic());

    reusesFrames = !take.view().topic().internal();
    log.fetched().viewChanged();
    wakeUps.all();
    node.broker().tell(new ViewTaken(partition, take.view()));
    run(new ReplicaInput.ViewChanged(take.view()));
    if (!core.checksRetention()) {
      timers.cancel(new CheckRetention());
    } else if (!timers.isTimerActive(new CheckRetention())) {
      timers.startTimerWithFixedDelay(
          new CheckRetention(), Duration.ofMillis(node.settings().retentionCheckMs()));
    }
    return this;
  }

  private Behavior<ReplicaMessage> onControllerResponse(WrappedControllerResponse wrapped) {
    return run(
        ReplicaInput.IsrAnswered.of(wrapped.answer().requestId(), wrapped.answer().response()));
  }

  private Behavior<ReplicaMessage> onLogNotice(WrappedLogNotice wrapped) {
    if (wrapped.notice() instanceof PartitionLog.Persisted persisted) {
      truncations.persisted();
      log.persisted(persisted.state());
      if (!timers.isTimerActive(EXPIRE_CACHE)) {
        timers.startTimerWithFixedDelay(EXPIRE_CACHE, CACHE_CHECK);
      }
      return run(new ReplicaInput.LogPersisted(persisted.state()));
    }
    if (wrapped.notice() instanceof PartitionLog.Recovered recovered) {
      log.recovered(recovered.state());
      node.broker().tell(new ReplicaRecovered(partition));
      return run(new ReplicaInput.LogRecovered(recovered.state()));
    }
    throw new IllegalArgumentException("unexpected notice " + wrapped.notice());
  }

  private Behavior<ReplicaMessage> onReadCompleted(FetchResponder.ReadCompleted read) {
    if (LogDamage.isIn(read.failure())) {
      node.broker().tell(new DamageFound(partition, LogAccess.reasonOf(read.failure())));
    }
    reads.wasRead(read);
    return this;
  }

  private Behavior<ReplicaMessage> onArchiveUsed(ArchiveAccess.Ended ended) {
    if (LogDamage.isIn(ended.failure())) {
      node.broker().tell(new DamageFound(partition, LogAccess.reasonOf(ended.failure())));
    }
    return run(ended.input());
  }

  private Behavior<ReplicaMessage> onRemoteRead(ArchiveAccess.ReadEnded read) {
    if (read.failure() != null && offsets.remoteReadFailed(read.failure())) {
      report(new ReplicaEffect.Report(true, "cannot read old records: " + read.failure()));
    }
    pendingRequests.answer(read.token(), read.response());
    return this;
  }

  private Behavior<ReplicaMessage> onSearchDisk(FetchResponder.SearchDisk search) {
    reads.answer(search.find());
    return this;
  }

  private Behavior<ReplicaMessage> onSent(FetchResponder.Sent sent) {
    return run(new ReplicaInput.RecordsSent(sent.bytes()));
  }

  private Behavior<ReplicaMessage> onTimePassed(TimePassed tick) {
    deadline.fired();
    return run(new ReplicaInput.TimePassed());
  }

  private Behavior<ReplicaMessage> onRemove(Remove remove) {
    if (!removed) {
      removed = true;
      wasAheadOfLeader = core.isAheadOfLeader();
      run(new ReplicaInput.Removed());
      log.stop();
    }
    return this;
  }

  private Behavior<ReplicaMessage> onLogTerminated(Terminated terminated) {
    if (removed) {
      return Behaviors.stopped();
    }
    Throwable cause = LogAccess.failureOf(terminated);
    run(new ReplicaInput.LogFailed());
    reportFailure(cause);
    return Behaviors.stopped();
  }

  private void reportFailure(Throwable cause) {
    isStopKnown = true;
    node.broker().tell(core.failure(LogAccess.reasonOf(cause), LogDamage.isIn(cause)));
  }

  private Behavior<ReplicaMessage> onStop(Stop stop) {
    isStopKnown = true;
    return Behaviors.stopped();
  }

  private Behavior<ReplicaMessage> onPostStop(PostStop signal) {
    node.running().leave(partition, getContext().getSelf());
    if (!removed && !isStopKnown && !FatalFailureMonitor.get(getContext().getSystem()).isEnding()) {
      reportFailure(new IllegalStateException("its actor was stopped"));
    }
    core.close();
    archive.close();
    backup.close();
    log.close();
    if (removed) {
      node.broker().tell(new ReplicaRemoved(partition, wasAheadOfLeader));
    }
    return this;
  }

  private Behavior<ReplicaMessage> run(ReplicaInput input) {
    long now = deadline.now();
    for (ReplicaEffect effect : core.on(input, now)) {
      perform(effect);
    }
    deadline.schedule(core.nextDeadline(now), now);
    backup.releaseUnless(core.hasRestoreTurn());
    wakeUps.advanced();
    offsets.update(core);
    return this;
  }

  private void perform(ReplicaEffect effect) {
    if (effect instanceof ReplicaEffect.Persist persist) {
      truncations.writing(persist.event(), core.log(), core.leaderId(), core.leaderEpoch());
      log.persist(persist.event());
    } else if (effect instanceof ReplicaEffect.ReadAndAnswer read && read.isRemote()) {
      archive.answer(read);
    } else if (effect instanceof ReplicaEffect.FindAndAnswer find && find.log().hasRemotePart()) {
      archive.answer(find);
    } else if (effect instanceof ReplicaEffect.ReadAndAnswer read) {
      reads.answer(read);
    } else if (effect instanceof ReplicaEffect.FindAndAnswer find) {
      reads.answer(find);
    } else if (effect instanceof ReplicaEffect.WalkAndAnswer walk) {
      reads.answer(walk);
    } else if (effect instanceof ReplicaEffect.Send send) {
      send(send);

    } else if (effect instanceof ReplicaEffect.KeepFetch fetch) {
      pendingRequests.keep(fetch);
    } else if (effect instanceof ReplicaEffect.Push push) {
      pendingRequests.push(push);
    } else if (effect instanceof ReplicaEffect.ProposeIsr propose) {
      node.broker()
          .tell(
              new BrokerMessage.AskController(
                  propose.requestId(), propose.request(), controllerAnswers));
    } else if (effect instanceof ReplicaEffect.Forward forward) {
      node.broker()
          .tell(
              new AskCoordinator(forward.request(), pendingRequests.take(forward.token())::accept));
    } else if (effect instanceof ReplicaEffect.Verify verify) {
      ActorRef<ReplicaMessage> self = getContext().getSelf();
      node.broker()
          .tell(
              new AskCoordinator(
                  verify.request(),
                  response ->
                      self.tell(
                          new ReplicaMessage.Reply(
                              verify.requestId(), (ReplicaResponse) response))));
    } else if (effect instanceof ReplicaEffect.DiskIsSlow) {
      node.broker().tell(new ReplicaNotice.DiskIsSlow());
    } else if (effect instanceof ReplicaEffect.CheckRetention) {
      getContext().getSelf().tell(new CheckRetention());
    } else if (effect instanceof ReplicaEffect.CheckCompaction) {
      getContext().getSelf().tell(new CheckCompaction());
    } else if (effect instanceof ReplicaEffect.Clean clean) {
      getContext().pipeToSelf(log.clean(clean.cleaner()), CleanerStepped::new);
    } else if (effect instanceof ReplicaEffect.UseArchive use) {
      archive.run(use.task());
    } else if (effect instanceof ReplicaEffect.ReadTrailer read) {
      archive.run(read);
    } else if (effect instanceof ReplicaEffect.ReadBackup read) {
      backup.read(read, getContext());
    } else if (effect instanceof ReplicaEffect.Report report) {
      report(report);
    } else if (effect instanceof ReplicaEffect.Answer answer) {
      pendingRequests.answer(answer.token(), answer.response());
    } else {
      throw new IllegalArgumentException("unknown effect " + effect);
    }
  }

  private String name() {
    return partition.describe(topic == null ? node.topicNames().apply(partition) : topic);
  }

  private void report(ReplicaEffect.Report report) {
    String message = "Replica of {} on broker {} in epoch {}: {}";
    Object[] arguments = {name(), node.self(), core.leaderEpoch(), report.message()};
    if (report.warning()) {
      EscapingLogger.of(getContext().getLog()).warn(message, arguments);
    } else {
      // Logged at debug level, because a node can have thousands of replicas that often change
      // their roles.
      EscapingLogger.of(getContext().getLog()).debug(message, arguments);
    }
  }

  private void send(ReplicaEffect.Send send) {
    var ask =
        new ReplicaMessage.Ask(send.requestId(), send.request(), getContext().getSelf().narrow());
    node.remote().ask(send.to(), ask);
  }
}
