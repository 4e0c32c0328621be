package io.tidemark.internal.partition.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.Terminated;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.tidemark.internal.channel.PeerConnections;
import io.tidemark.internal.clock.actor.ClusterClock;
import io.tidemark.internal.log.LogDamage;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.actor.PartitionLog;
import io.tidemark.internal.logging.NodeLoggerNames;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.partition.PendingRequests;
import io.tidemark.internal.partition.ReplicaCore;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaMemoryAccount;
import io.tidemark.internal.partition.model.ReplicaNotice;
import io.tidemark.internal.partition.model.ReplicaNotice.DamageFound;
import io.tidemark.internal.partition.model.ReplicaNotice.ReplicaRecovered;
import io.tidemark.internal.partition.model.ReplicaNotice.ReplicaRemoved;
import io.tidemark.internal.partition.model.ReplicaNotice.ViewReceived;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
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
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The actor for one replica of a partition. It converts messages into inputs for {@link
 * ReplicaCore}, which makes all replication decisions, and executes the returned effects: writing
 * the log through a child actor, reading records, and sending requests and responses. Retention,
 * compaction and backups are left to {@link LogMaintenance}.
 *
 * <p>If the log fails, it is unknown what has reached the disk. The actor then notifies its broker
 * and stops. The broker starts a new actor, which recovers from the files.
 */
public final class PartitionReplica extends AbstractBehavior<ReplicaMessage> {

  /** Newer metadata from this node's broker. */
  public record UpdateView(PartitionView view) implements PartitionReplicaMessage {}

  /** Stops the replica so that its log can be deleted; {@link ReplicaRemoved} confirms it. */
  public record Remove() implements PartitionReplicaMessage {}

  /** Requests the log end for the controller, which is electing a leader. */
  public record ReportLogEnd(ActorRef<ReplicaMessage.LogEndDescribed> replyTo)
      implements PartitionReplicaMessage {}

  /** Stops the replica normally. */
  public record Stop() implements PartitionReplicaMessage {}

  /**
   * Passes a request to the broker's group or transaction coordinator, on whose thread the callback
   * runs.
   */
  public record SendToCoordinator(Request<?> request, Consumer<Response> callback)
      implements BrokerMessage.Local {}

  record WrappedLogNotice(PartitionLog.Notice notice) implements PartitionReplicaMessage {}

  record WrappedControllerResponse(ReplicaMessage.ControllerAnswered reply)
      implements PartitionReplicaMessage {}

  record TimePassed() implements PartitionReplicaMessage {}

  record ExpireCache() implements PartitionReplicaMessage {}

  /**
   * Objects that all replicas of a node share.
   *
   * @param self the broker's ID
   * @param throttle shared by all replicas
   * @param localReplicas the registry of running replicas
   * @param broker this node's broker, which forwards requests to the controller
   * @param topicNames returns the name of a partition's topic, or its ID if the name is unknown
   * @param gate checks each request from outside
   * @param backups gives each replica its uploads and its downloads from backups
   */
  public record NodeContext(
      int self,
      ReplicaSettings settings,
      ReplicationThrottle throttle,
      LogAccess.StorageContext storage,
      RemoteReplicas remoteReplicas,
      LocalReplicas localReplicas,
      ActorRef<BrokerMessage> broker,
      Function<PartitionId, String> topicNames,
      RequestGate gate,
      ReplicaBackups.Factory backups) {}

  private static final ExpireCache EXPIRE_CACHE = new ExpireCache();
  private static final Duration CACHE_CHECK_INTERVAL = Duration.ofSeconds(10);

  private final NodeContext node;
  private final PartitionId partition;
  private final TimerScheduler<ReplicaMessage> timers;
  private final ReplicaCore core;
  private final LogAccess log;
  private final ClusterClock clock = ClusterClock.get(getContext().getSystem());

  private final PeerConnections peers;
  private final PendingRequests pendingRequests;
  private final FetchResponder fetchResponder;
  private final LogMaintenance maintenance;
  private final DeadlineTimer deadlineTimer;
  private final ReplicaOffsets offsets;
  private final TruncationRecorder truncations;
  private final ActorRef<ReplicaMessage.ControllerAnswered> controllerAdapter;

  private boolean removed;

  /** Whether the replica had committed records that its leader lacked when it was removed. */
  private boolean wasAheadOfLeader;

  /**
   * The topic's name, cached so that it is still known after the topic's deletion; null until the
   * first metadata arrives.
   */
  private @Nullable String topicName;

  /**
   * Whether the buffers of fetch responses are recycled. This is false for internal topics, whose
   * records are pushed to followers and read on every replica.
   */
  private boolean recyclesFetchBuffers;

  /** Whether the broker has ordered the stop, or has been told of the failure. */
  private boolean brokerKnowsOfStop;

  /** The last leader epoch whose start this replica has reported to the node, or −1 for none. */
  private int reportedLedEpoch = -1;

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
    this.truncations = new TruncationRecorder(node.self(), this::partitionName, node.broker());
    this.peers = PeerConnections.get(context.getSystem());
    this.pendingRequests = new PendingRequests();

    this.deadlineTimer = new DeadlineTimer(timers, context.getSelf(), new TimePassed());
    this.controllerAdapter =
        context.messageAdapter(
            ReplicaMessage.ControllerAnswered.class, WrappedControllerResponse::new);
    this.log =
        new LogAccess(
            context,
            node.storage(),
            persistenceId(partition, node.self()),
            context.messageAdapter(PartitionLog.Notice.class, WrappedLogNotice::new));
    ActorRef<ReplicaMessage> self = context.getSelf();
    var resources =
        new ReplicaCore.NodeResources(
            node.throttle(),
            () -> self.tell(new LogMaintenance.CheckCompaction()),
            log::diskSpace,
            node.backups().uploads());
    this.core = new ReplicaCore(node.self(), partition, node.settings(), resources);
    this.fetchResponder =
        new FetchResponder(context, this::partitionName, node.self(), log, pendingRequests);
    ReplicaBackups backups = node.backups().open(context, partition, log, this::reportIfDamaged);
    this.maintenance = new LogMaintenance(context, log, backups, this::reportIfDamaged);
    this.offsets = node.localReplicas().register(partition, context.getSelf());
  }

  /**
   * Creates the replica's behavior. It recovers its log at once, but neither leads nor follows
   * until the broker sends it the partition's metadata.
   */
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
    return newReceiveBuilder()
        .onAnyMessage(this::handleOrReportFailure)
        .onSignal(Terminated.class, this::onLogTerminated)
        .onSignal(PostStop.class, this::onPostStop)
        .build();
  }

  /**
   * Handles a message. An exception stops this actor, so it is first reported to the broker, which
   * is responsible for restarting the replica.
   */
  private Behavior<ReplicaMessage> handleOrReportFailure(ReplicaMessage message) {
    try {
      return onMessage(message);
    } catch (Exception | AssertionError e) {
      if (!removed) {
        reportFailure(e);
      }
      throw e;
    }
  }

  private Behavior<ReplicaMessage> onMessage(ReplicaMessage message) {
    return switch (message) {
      case ReplicaMessage.Ask envelope -> onRequest(envelope);
      case ReplicaMessage.Reply reply -> onResponse(reply);
      case PartitionReplicaMessage local -> onLocalMessage(local);
      case ReplicaMessage.Describe describe -> onDescribe(describe);
      // These messages are for other actors with the same protocol, such as the quorum's members.
      case ReplicaMessage.Local _,
          ReplicaMessage.FromQuorumMember _,
          ReplicaMessage.ControllerAsk _,
          ReplicaMessage.LogEndDescribed _ ->
          Behaviors.unhandled();
    };
  }

  private Behavior<ReplicaMessage> onLocalMessage(PartitionReplicaMessage message) {
    return switch (message) {
      // Replication
      case WrappedLogNotice wrapped -> onLogNotice(wrapped);
      case LocalReplicas.Request request -> onLocalRequest(request);
      case TimePassed _ -> onTimePassed();
      case UpdateView update -> onUpdateView(update);
      case WrappedControllerResponse wrapped -> onControllerResponse(wrapped);
      case ReportLogEnd request -> onReportLogEnd(request);

      // Reading records
      case FetchResponder.ReadCompleted read -> onReadCompleted(read);
      case FetchResponder.RecordsSent sent -> onRecordsSent(sent);
      case ExpireCache tick -> onExpireCache(tick);

      // Retention, compaction and backups
      case LogMaintenance.CheckRetention _ -> runCore(maintenance.retentionCheck());
      case LogMaintenance.ErasureCompleted erasure -> runCore(maintenance.completeErasure(erasure));
      case LogMaintenance.CheckCompaction _ -> runCore(maintenance.compactionCheck());
      case LogMaintenance.CompactionStepCompleted step -> runCore(maintenance.completeStep(step));
      case LocalReplicas.LimitCompaction compaction -> runCore(compaction.limit());
      case ReplicaBackups.Completed completed -> runCore(completed.input().get());

      // Stopping
      case Stop _ -> onStop();
      case Remove _ -> onRemove();
    };
  }

  // Replication: messages become inputs for the core

  /**
   * Handles a request from a member of the cluster, such as a follower's fetch or a producer's
   * batch.
   */
  private Behavior<ReplicaMessage> onRequest(ReplicaMessage.Ask envelope) {
    authorizeAndSubmit(envelope, envelope.request());
    return this;
  }

  /**
   * Passes a request through the node's authorization and on to the core, and sends the response
   * back to the sender.
   */
  private <A extends ReplicaResponse> void authorizeAndSubmit(
      ReplicaMessage.Ask envelope, ReplicaRequest<A> request) {
    node.gate()
        .handleRequest(
            CallerResolver.of(envelope.replyTo()),
            request,
            response -> peers.respond(envelope, response),
            callback -> submitRequest(request, /* internal= */ false, callback));
  }

  /** Handles a request from this process, which has already been authorized. */
  private Behavior<ReplicaMessage> onLocalRequest(LocalReplicas.Request local) {
    return submitRequest(local.request(), local.internal(), local.callback());
  }

  /**
   * Passes an authorized request to the core, which sees only a token in place of the callback.
   *
   * @param internal whether the request comes from a coordinator of this broker
   */
  private <A extends ReplicaResponse> Behavior<ReplicaMessage> submitRequest(
      ReplicaRequest<?> request, boolean internal, Consumer<A> callback) {
    long token = pendingRequests.register(callback);

    return runCore(
        new ReplicaInput.RequestReceived(token, request, internal, clock.timestampForExpiryMs()));
  }

  /**
   * Handles the response to a request of this replica, usually the leader's response to a fetch.
   */
  private Behavior<ReplicaMessage> onResponse(ReplicaMessage.Reply reply) {
    if (recyclesFetchBuffers && reply.response() instanceof FetchResponse fetched) {
      log.fetchBuffers().markForRecycling(fetched.records(), System.nanoTime());
    }
    return runCore(new ReplicaInput.ResponseReceived(reply.requestId(), reply.response()));
  }

  /**
   * Handles the notice of the log's actor that a write is durable, or that the log has been
   * recovered.
   */
  private Behavior<ReplicaMessage> onLogNotice(WrappedLogNotice wrapped) {
    return switch (wrapped.notice()) {
      case PartitionLog.Persisted persisted -> {
        truncations.handlePersisted();
        log.handlePersisted(persisted.state());
        if (!timers.isTimerActive(EXPIRE_CACHE)) {
          timers.startTimerWithFixedDelay(EXPIRE_CACHE, CACHE_CHECK_INTERVAL);
        }
        yield runCore(new ReplicaInput.LogPersisted(persisted.state()));
      }
      case PartitionLog.Recovered recovered -> {
        log.handleRecovered(recovered.state());
        node.broker().tell(new ReplicaRecovered(partition));
        yield runCore(new ReplicaInput.LogRecovered(recovered.state()));
      }
    };
  }

  private Behavior<ReplicaMessage> onTimePassed() {
    deadlineTimer.markFired();
    return runCore(new ReplicaInput.TimePassed());
  }

  /**
   * Applies new metadata, which may make this replica the leader or a follower. A replica that is
   * being removed ignores it.
   */
  private Behavior<ReplicaMessage> onUpdateView(UpdateView update) {
    if (removed) {
      return this;
    }
    if (topicName == null) {
      topicName = node.topicNames().apply(partition);
      core.setMemoryAccount(
          new ReplicaMemoryAccount(MemoryBudgetExtension.of(getContext().getSystem()), topicName));
    }
    node.localReplicas().publishTopicConfig(partition, update.view().topic());

    recyclesFetchBuffers = !update.view().topic().internal();
    log.fetchBuffers().cancel();
    node.broker().tell(new ViewReceived(partition, update.view()));
    runCore(new ReplicaInput.ViewChanged(update.view()));
    maintenance.scheduleRetentionChecks(
        timers, core.needsRetentionChecks(), node.settings().retentionCheckMs());
    return this;
  }

  /** Handles the controller's response to a proposed change of the in-sync replicas. */
  private Behavior<ReplicaMessage> onControllerResponse(WrappedControllerResponse wrapped) {
    return runCore(
        ReplicaInput.IsrResponseReceived.of(
            wrapped.reply().requestId(), wrapped.reply().response()));
  }

  /**
   * Reports the log's end for a leader election. The request is dropped while the log can still
   * change.
   */
  private Behavior<ReplicaMessage> onReportLogEnd(ReportLogEnd request) {
    core.logEnd()
        .or(core::leaderLogEnd)
        .map(ReplicaMessage.LogEndDescribed::new)
        .ifPresent(it -> peers.reply(request.replyTo(), it));
    return this;
  }

  // Replication: the core's effects become writes, messages and timers

  /**
   * Passes an input to the core, and executes the resulting effects in order. It then sets the
   * timer to the core's next deadline, and publishes the new offsets.
   */
  private Behavior<ReplicaMessage> runCore(ReplicaInput input) {
    long now = deadlineTimer.now();
    for (ReplicaEffect effect : core.on(input, now)) {
      execute(effect);
    }
    deadlineTimer.schedule(core.nextDeadline(now), now);
    maintenance.maybeReleaseReadAhead(core.hasRestoreTurn());
    offsets.update(core);
    if (offsets.lastLedEpoch() != reportedLedEpoch) {
      reportedLedEpoch = offsets.lastLedEpoch();
      node.localReplicas().reportLeadershipStarted(partition);
    }
    return this;
  }

  private void execute(ReplicaEffect effect) {
    switch (effect) {
      // Replicating and maintaining the log
      case ReplicaEffect.Persist persist -> persist(persist);
      case ReplicaEffect.Send send -> sendRequest(send);
      case ReplicaEffect.Respond respond ->
          pendingRequests.respond(respond.token(), respond.response());
      case ReplicaEffect.ReadAndRespond read -> fetchResponder.respond(read);
      case ReplicaEffect.KeepFetch fetch -> pendingRequests.keepForPushes(fetch);
      case ReplicaEffect.Push push -> pendingRequests.push(push);
      case ReplicaEffect.ProposeIsr proposal -> proposeIsr(proposal);
      case ReplicaEffect.Maintenance work -> maintenance.execute(work);

      // Lookups, coordinators and monitoring
      case ReplicaEffect.SearchAndRespond search -> fetchResponder.respond(search);
      case ReplicaEffect.ReadStreamAndRespond read -> fetchResponder.respond(read);
      case ReplicaEffect.Forward forward -> forwardToCoordinator(forward);
      case ReplicaEffect.VerifyTransaction verify -> verifyTransaction(verify);
      case ReplicaEffect.DiskIsSlow _ -> node.broker().tell(new ReplicaNotice.DiskIsSlow());
      case ReplicaEffect.Report report -> logReport(report);
    }
  }

  /** Starts a write to the log. {@link #onLogNotice} continues when it is durable. */
  private void persist(ReplicaEffect.Persist persist) {
    truncations.handleWriteStarted(
        persist.event(), log.state(), core.leaderId(), core.leaderEpoch());
    log.persist(persist.event());
  }

  /** Sends a request to the replica on another broker. {@link #onResponse} handles the response. */
  private void sendRequest(ReplicaEffect.Send send) {
    var envelope =
        new ReplicaMessage.Ask(send.requestId(), send.request(), getContext().getSelf().narrow());
    node.remoteReplicas().send(send.to(), envelope);
  }

  /**
   * Sends a proposed ISR to the controller by way of the broker, which knows where the controller
   * is.
   */
  private void proposeIsr(ReplicaEffect.ProposeIsr proposal) {
    node.broker()
        .tell(
            new BrokerMessage.AskController(
                proposal.requestId(), proposal.request(), controllerAdapter));
  }

  // Reading records

  private Behavior<ReplicaMessage> onReadCompleted(FetchResponder.ReadCompleted read) {
    if (read.failure() != null) {
      reportIfDamaged(read.failure());
    }
    fetchResponder.completeRead(read);
    return this;
  }

  private Behavior<ReplicaMessage> onRecordsSent(FetchResponder.RecordsSent sent) {
    return runCore(new ReplicaInput.RecordsSent(sent.bytes()));
  }

  private Behavior<ReplicaMessage> onExpireCache(ExpireCache tick) {
    if (!log.expireCache()) {
      timers.cancel(tick);
    }
    return this;
  }

  // Coordinators and monitoring

  /**
   * Hands a request to the coordinator whose state this partition stores, which responds directly
   * to the sender.
   */
  private void forwardToCoordinator(ReplicaEffect.Forward forward) {
    node.broker()
        .tell(
            new SendToCoordinator(
                forward.request(), pendingRequests.remove(forward.token())::accept));
  }

  /**
   * Requests the transaction coordinator's confirmation that this partition is part of a
   * transaction.
   */
  private void verifyTransaction(ReplicaEffect.VerifyTransaction verify) {
    // The callback runs on another thread, so it must not touch this actor's state.
    ActorRef<ReplicaMessage> self = getContext().getSelf();
    Consumer<Response> callback =
        response ->
            self.tell(new ReplicaMessage.Reply(verify.requestId(), (ReplicaResponse) response));
    node.broker().tell(new SendToCoordinator(verify.request(), callback));
  }

  /** Responds with the replica's state. The request is dropped while the log is recovering. */
  private Behavior<ReplicaMessage> onDescribe(ReplicaMessage.Describe describe) {
    LogState state = core.log();
    if (state != null) {
      peers.reply(
          describe.replyTo(),
          ReplicaDescriber.describe(
              partition, node.self(), core, state, truncations, deadlineTimer.now()));
    }
    return this;
  }

  private void logReport(ReplicaEffect.Report report) {
    String message = "Replica of {} on broker {} in epoch {}: {}";
    Object[] arguments = {partitionName(), node.self(), core.leaderEpoch(), report.message()};
    if (report.warning()) {
      EscapingLogger.of(getContext().getLog()).warn(message, arguments);
    } else {
      // Logged at debug level, because a node can have thousands of replicas that often change
      // their roles.
      EscapingLogger.of(getContext().getLog()).debug(message, arguments);
    }
  }

  private String partitionName() {
    return partition.describe(topicName == null ? node.topicNames().apply(partition) : topicName);
  }

  // Stopping and failing

  private Behavior<ReplicaMessage> onStop() {
    brokerKnowsOfStop = true;
    return Behaviors.stopped();
  }

  /**
   * Ends the replica's role and stops the log's actor. This actor waits for that actor to
   * terminate, so that the broker never deletes files that are still being written.
   */
  private Behavior<ReplicaMessage> onRemove() {
    if (!removed) {
      removed = true;
      wasAheadOfLeader = core.isAheadOfLeader();
      runCore(new ReplicaInput.Removed());
      log.stop();
    }
    return this;
  }

  /**
   * Stops this actor after the log's actor has stopped. Unless the replica is being removed, that
   * means that the log has failed.
   */
  private Behavior<ReplicaMessage> onLogTerminated(Terminated terminated) {
    if (removed) {
      return Behaviors.stopped();
    }
    Throwable cause = LogAccess.failureOf(terminated);
    runCore(new ReplicaInput.LogFailed());
    reportFailure(cause);
    return Behaviors.stopped();
  }

  private Behavior<ReplicaMessage> onPostStop(PostStop signal) {
    node.localReplicas().unregister(partition, getContext().getSelf());
    if (!removed
        && !brokerKnowsOfStop
        && !FatalFailureMonitor.get(getContext().getSystem()).isShuttingDown()) {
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
    brokerKnowsOfStop = true;
    node.broker().tell(core.failureNotice(LogAccess.reasonOf(cause), LogDamage.isCauseOf(cause)));
  }

  /**
   * Tells the broker if a read has failed because the log's files are damaged, so that the broker
   * repairs them.
   */
  private void reportIfDamaged(Throwable failure) {
    if (LogDamage.isCauseOf(failure)) {
      node.broker().tell(new DamageFound(partition, LogAccess.reasonOf(failure)));
    }
  }
}
