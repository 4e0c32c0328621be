package io.tidemark.internal.replica.actor;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.log.LogState;
import akka.actor.typed.javadsl.ReceiveBuilder;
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
 * the log through a child actor, reading records, and sending requests and responses. Retention, compaction and backups are left to {@link LogMaintenance}.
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
   * Runs {@code ready} when there are readable records at or after this offset, or when the replica's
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

  

  private record ExpireCache() implements ReplicaMessage.Local, DeadLetterSuppression {}

  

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
      @Nullable NodeObjectStore archive,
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
  private final LogMaintenance maintenance;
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
  private @Nullable String topic;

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
    var backup = new ReplicaBackupReader(node.backups(), partition);
this.maintenance = new LogMaintenance(context, log, archive, backup, this::reportIfDamaged);
this.offsets = node.running().enter(partition, context.getSelf());
  }

  /** Creates the replica's behavior. It recovers its log at once, but neither leads nor follows until the broker sends it the partition's metadata. */
  public static Behavior<ReplicaMessage> create(NodeContext node, PartitionId partition) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(timers -> new PartitionReplica(context, timers, node, partition)));
  }

  /** Returns the name of a replica's log: {@code <topic id>-<partition>@<broker>}. */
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
ReceiveBuilder<ReplicaMessage> handlers = newReceiveBuilder()
// Replication
.onMessage(ReplicaMessage.Ask.class, this::onAsk)
.onMessage(ReplicaMessage.Reply.class, this::onReply)
.onMessage(WrappedLogNotice.class, this::onLogNotice)
.onMessage(LocalReplicas.Request.class, this::onLocalRequest)
.onMessage(TimePassed.class, this::onTimePassed)
.onMessage(TakeView.class, this::onTakeView)
.onMessage(WrappedControllerResponse.class, this::onControllerResponse)
.onMessage(ReportLogEnd.class, this::onReportLogEnd)
// Reading records
.onMessage(FetchResponder.ReadCompleted.class, this::onReadCompleted)
.onMessage(FetchResponder.Sent.class, this::onSent)
.onMessage(AwaitRecords.class, this::onAwaitRecords)
.onMessage(ArchiveAccess.ReadEnded.class, this::onRemoteRead)
.onMessage(FetchResponder.SearchDisk.class, this::onSearchDisk)
.onMessage(ExpireCache.class, this::onExpireCache)
// Monitoring and stopping
.onMessage(ReplicaMessage.Describe.class, this::onDescribe)
.onMessage(Stop.class, this::onStop)
.onMessage(Remove.class, this::onRemove);
return maintenance.addHandlers(handlers, this::run).build();
  }

  // Replication: messages become inputs for the core

  /** Handles a request from a member of the cluster, such as a follower's fetch or a producer's batch. */
  private Behavior<ReplicaMessage> onAsk(ReplicaMessage.Ask ask) {
    pass(ask, ask.request());
    return this;
  }

  /** Passes a request through the node's authorization and on to the core, and sends the response back to the sender. */
  private <A extends ReplicaResponse> void pass(ReplicaMessage.Ask ask, ReplicaRequest<A> request) {
    node.gate()
        .pass(
            CallerResolver.of(ask.replyTo()),
            request,
            response ->
                channels.tell(ask.replyTo(), new ReplicaMessage.Reply(ask.requestId(), response)),
            answer -> ask(request, /* internal= */ false, answer));
  }

  /** Handles a request from this process, which has already been authorized. */
private Behavior<ReplicaMessage> onLocalRequest(LocalReplicas.Request local) { return ask(local.request(), local.internal(), local.answer()); }

  /**
   * Passes an authorized request to the core, which sees only a token in place of the callback.
   *
   * @param internal whether the request comes from a coordinator of this broker
   */
  private <A extends ReplicaResponse> Behavior<ReplicaMessage> ask(
      ReplicaRequest<?> request, boolean internal, Consumer<A> answer) {
    long token = pendingRequests.remember(answer);

    return run(new ReplicaInput.Asked(token, request, internal, clock.stampMs()));
  }

  /** Handles the response to a request of this replica, usually the leader's response to a fetch. */
  private Behavior<ReplicaMessage> onReply(ReplicaMessage.Reply reply) {
    if (reusesFrames && reply.response() instanceof FetchResponse fetched) {
      log.fetched().received(fetched.records(), System.nanoTime());
    }
    return run(new ReplicaInput.Answered(reply.requestId(), reply.response()));
  }

  /** Handles the notice of the log's actor that a write is durable, or that the log has been recovered. */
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

  private Behavior<ReplicaMessage> onTimePassed(TimePassed tick) {
    deadline.fired();
    return run(new ReplicaInput.TimePassed());
  }

  /** Applies new metadata, which may make this replica the leader or a follower. A replica that is being removed ignores it. */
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
    maintenance.scheduleRetentionChecks(timers, core.checksRetention(), node.settings().retentionCheckMs());
    return this;
  }

  /** Handles the controller's response to a proposed change of the in-sync replicas. */
  private Behavior<ReplicaMessage> onControllerResponse(WrappedControllerResponse wrapped) {
    return run(
        ReplicaInput.IsrAnswered.of(wrapped.answer().requestId(), wrapped.answer().response()));
  }

  /** Reports the log's end for a leader election. The request is dropped while the log can still change. */
  private Behavior<ReplicaMessage> onReportLogEnd(ReportLogEnd request) {
    core.logEnd().map(ReplicaMessage.LogEndDescribed::new).ifPresent(request.replyTo()::tell);
    return this;
  }

  // Replication: the core's effects become writes, messages and timers

  /** Passes an input to the core, and executes the resulting effects in order. It then sets the timer to the core's next deadline, and publishes the new offsets. */
  private Behavior<ReplicaMessage> run(ReplicaInput input) {
    long now = deadline.now();
    for (ReplicaEffect effect : core.on(input, now)) {
      perform(effect);
    }
    deadline.schedule(core.nextDeadline(now), now);
    maintenance.maybeReleaseReadAhead(core.hasRestoreTurn());
    wakeUps.advanced();
    offsets.update(core);
    return this;
  }

  private void perform(ReplicaEffect effect) {
if (effect instanceof ReplicaEffect.Persist persist) { persist(persist);
} else if (effect instanceof ReplicaEffect.Send send) { send(send);
} else if (effect instanceof ReplicaEffect.Answer respond) { pendingRequests.answer(respond.token(), respond.response());
} else if (effect instanceof ReplicaEffect.ReadAndAnswer read) { readRecords(read);
} else if (effect instanceof ReplicaEffect.KeepFetch fetch) { pendingRequests.keep(fetch);
} else if (effect instanceof ReplicaEffect.Push push) { pendingRequests.push(push);
} else if (effect instanceof ReplicaEffect.ProposeIsr proposal) { proposeIsr(proposal);
} else if (effect instanceof ReplicaEffect.Maintenance work) { maintenance.execute(work);
} else { executeAuxiliary(effect); } }

  /** Starts a write to the log. {@link #onLogNotice} continues when it is durable. */
private void persist(ReplicaEffect.Persist persist) {
truncations.writing(persist.event(), log.state(), core.leaderId(), core.leaderEpoch());
log.persist(persist.event()); }

  /** Sends a request to the replica on another broker. {@link #onReply} handles the response. */
  private void send(ReplicaEffect.Send send) {
    var ask =
        new ReplicaMessage.Ask(send.requestId(), send.request(), getContext().getSelf().narrow());
    node.remote().ask(send.to(), ask);
  }

  /** Sends a proposed ISR to the controller by way of the broker, which knows where the controller is. */
private void proposeIsr(ReplicaEffect.ProposeIsr proposal) {
node.broker().tell(new BrokerMessage.AskController(proposal.requestId(), proposal.request(), controllerAnswers)); }

  // Reading records

  /** Responds to a fetch with records from the local log, or from the object store if they are no longer on the disk. */
private void readRecords(ReplicaEffect.ReadAndAnswer read) {
if (read.isRemote()) { archive.answer(read); } else { reads.answer(read); } }

  private Behavior<ReplicaMessage> onReadCompleted(FetchResponder.ReadCompleted read) {
    if (read.failure() != null) { reportIfDamaged(read.failure()); }
    reads.wasRead(read);
    return this;
  }

  /** Sends the response to a request whose records were read from the object store. */
  private Behavior<ReplicaMessage> onRemoteRead(ArchiveAccess.ReadEnded read) {
    if (read.failure() != null && offsets.remoteReadFailed(read.failure())) {
      report(ReplicaEffect.Report.warning("cannot read old records: " + read.failure()));
    }
    pendingRequests.answer(read.token(), read.response());
    return this;
  }

  private Behavior<ReplicaMessage> onSent(FetchResponder.Sent sent) {
    return run(new ReplicaInput.RecordsSent(sent.bytes()));
  }

  private Behavior<ReplicaMessage> onAwaitRecords(AwaitRecords await) {
    wakeUps.add(await.beyond(), await.isolation(), await.ready());
    return this;
  }

  private Behavior<ReplicaMessage> onExpireCache(ExpireCache tick) {
    if (!log.expireCache()) {
      timers.cancel(tick);
    }
    return this;
  }

  // Lookups, coordinators and monitoring

  /** Executes an effect that neither replicates nor maintains the log: a lookup, a request to a coordinator, or a report. */
private void executeAuxiliary(ReplicaEffect effect) {
if (effect instanceof ReplicaEffect.FindAndAnswer search) { searchTimestamp(search);
} else if (effect instanceof ReplicaEffect.WalkAndAnswer read) { reads.answer(read);
} else if (effect instanceof ReplicaEffect.Forward forward) { forwardToCoordinator(forward);
} else if (effect instanceof ReplicaEffect.Verify verify) { verifyTransaction(verify);
} else if (effect instanceof ReplicaEffect.DiskIsSlow) { node.broker().tell(new ReplicaNotice.DiskIsSlow());
} else if (effect instanceof ReplicaEffect.Report report) { report(report);
} else { throw new IllegalArgumentException("unknown effect " + effect); } }

  /** Starts a timestamp search at the oldest records, which may be in the object store. */
private void searchTimestamp(ReplicaEffect.FindAndAnswer search) {
if (search.log().hasRemotePart()) { archive.answer(search); } else { reads.answer(search); } }

  /** Continues a timestamp search on the disk, after the object store had no matching record. */
  private Behavior<ReplicaMessage> onSearchDisk(FetchResponder.SearchDisk search) {
    reads.answer(search.find());
    return this;
  }

  /** Hands a request to the coordinator whose state this partition stores, which responds directly to the sender. */
private void forwardToCoordinator(ReplicaEffect.Forward forward) {
node.broker().tell(new AskCoordinator(forward.request(), pendingRequests.take(forward.token())::accept)); }

  /** Requests the transaction coordinator's confirmation that this partition is part of a transaction. */
private void verifyTransaction(ReplicaEffect.Verify verify) {
// The callback runs on another thread, so it must not touch this actor's state.
ActorRef<ReplicaMessage> self = getContext().getSelf();
Consumer<Response> callback = response -> self.tell(new ReplicaMessage.Reply(verify.requestId(), (ReplicaResponse) response));
node.broker().tell(new AskCoordinator(verify.request(), callback)); }

  /** Responds with the replica's state. The request is dropped while the log is recovering. */
  private Behavior<ReplicaMessage> onDescribe(ReplicaMessage.Describe describe) {
    LogState state = core.log(); if (state != null) {
      describe
          .replyTo()
          .tell(
              ReplicaDescriber.describe(partition, node.self(), core, state, truncations, deadline.now()));
    }
    return this;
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

  private String name() {
    return partition.describe(topic == null ? node.topicNames().apply(partition) : topic);
  }

  // Stopping and failing

  private Behavior<ReplicaMessage> onStop(Stop stop) {
    isStopKnown = true;
    return Behaviors.stopped();
  }

  /** Ends the replica's role and stops the log's actor. This actor waits for that actor to terminate, so that the broker never deletes files that are still being written. */
  private Behavior<ReplicaMessage> onRemove(Remove remove) {
    if (!removed) {
      removed = true;
      wasAheadOfLeader = core.isAheadOfLeader();
      run(new ReplicaInput.Removed());
      log.stop();
    }
    return this;
  }

  /** Stops this actor after the log's actor has stopped. Unless the replica is being removed, that means that the log has failed. */
  private Behavior<ReplicaMessage> onLogTerminated(Terminated terminated) {
    if (removed) {
      return Behaviors.stopped();
    }
    Throwable cause = LogAccess.failureOf(terminated);
    run(new ReplicaInput.LogFailed());
    reportFailure(cause);
    return Behaviors.stopped();
  }

  private Behavior<ReplicaMessage> onPostStop(PostStop signal) {
    node.running().leave(partition, getContext().getSelf());
    if (!removed && !isStopKnown && !FatalFailureMonitor.get(getContext().getSystem()).isEnding()) {
      // Without this report, the broker would believe that the replica is still running.
reportFailure(new IllegalStateException("its actor was stopped"));
    }
    core.close();
    maintenance.close();
    log.close();
    if (removed) {
      node.broker().tell(new ReplicaRemoved(partition, wasAheadOfLeader));
    }
    return this;
  }

  /** Tells the broker that this replica has failed, so that the broker restarts or repairs it. */
  private void reportFailure(Throwable cause) {
    isStopKnown = true;
    node.broker().tell(core.failure(LogAccess.reasonOf(cause), LogDamage.isIn(cause)));
  }

  /** Tells the broker if a read has failed because the log's files are damaged, so that the broker repairs them. */
private void reportIfDamaged(Throwable failure) {
if (LogDamage.isIn(failure)) { node.broker().tell(new DamageFound(partition, LogAccess.reasonOf(failure))); } }
}
