package io.tidemark.internal.partition;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.HighWatermarkCheckpointed;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.partition.PartitionLeaderRole.LeaderContext;
import io.tidemark.internal.partition.ReplicaRole.Active;
import io.tidemark.internal.partition.ReplicaRole.Idle;
import io.tidemark.internal.partition.compaction.CompactionStatus;
import io.tidemark.internal.partition.leader.InSyncReplicas;
import io.tidemark.internal.partition.leader.SlowFollowerDetector;
import io.tidemark.internal.partition.leader.UnknownProducerPolicy;
import io.tidemark.internal.partition.leader.Uploads;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaMemoryAccount;
import io.tidemark.internal.partition.model.ReplicaNotice;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd.EpochStart;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.internal.protocol.replica.BackupRequest;
import io.tidemark.internal.protocol.replica.CompactRequest;
import io.tidemark.internal.protocol.replica.ConfirmEpochRequest;
import io.tidemark.internal.protocol.replica.ConfirmEpochResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.WakeFollowerRequest;
import io.tidemark.internal.protocol.replica.WakeFollowerResponse;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.ReplicaWait;
import io.tidemark.internal.replication.ReplicaWait.Stage;
import io.tidemark.internal.replication.follower.FollowerCore;
import io.tidemark.internal.replication.follower.FollowerIdentity;
import io.tidemark.internal.replication.leader.FollowerProgress;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import io.tidemark.internal.retry.RequestIdGenerator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes all decisions for one replica of a partition. It turns each {@link ReplicaInput}, such as a
 * request or a completed write, into a list of effects. It has no clock or I/O of its own, so the
 * same code runs in the {@code PartitionReplica} actor and in the simulator.
 *
 * <p>Whenever the cluster metadata shows a new leader epoch, or the broker has registered with the
 * controller again, the replica ends its role and takes a new one: leader ({@link
 * PartitionLeaderRole}), follower ({@link PartitionFollowerRole}), restoring a backup ({@link
 * RestoringRole}), or idle. The log outlives these roles, and so does the background work on it
 * ({@link ReplicaMaintenance}). Once the log has failed or the replica was removed, this instance
 * takes no further role.
 *
 * <p>Invariant: a role begins only when no write of the previous role is in progress. Otherwise it
 * would start from a log end offset that is about to change.
 */
public final class ReplicaCore {
  /** How long after the last write a changed high watermark is stored with a write of its own. */
  private static final long CHECKPOINT_INTERVAL_NANOS = SECONDS.toNanos(1);

  private final int self;
  private final PartitionId partition;
  private final ReplicaSettings settings;
  private final NodeResources node;
  private final ReplicaMaintenance maintenance;
  private ReplicaMemoryAccount memory = new ReplicaMemoryAccount(MemoryBudget.unlimited(), "");

  /**
   * Holds the log's durable state, and orders the writes to it; null until the log is recovered.
   */
  private @Nullable LogWriter writer;

  /** The partition's latest metadata; null until the broker first sends it. */
  private @Nullable PartitionView view;

  private ReplicaRole role = Idle.UNATTACHED;

  /**
   * The offset below which this replica knows records to be committed. Each role starts from the
   * previous role's value.
   */
  private long highWatermark;

  private final RequestIdGenerator requestIds = new RequestIdGenerator(1);
  private final UnknownProducerPolicy unknownProducers = new UnknownProducerPolicy();
  private final ReplicaInvariants invariants = new ReplicaInvariants();
  private long nextCheckpointNanos;

  /** The number of invalid batches that this replica has fetched in its earlier roles. */
  private long rejectedBatches;

  /**
   * What a replica shares with the other replicas of its node.
   *
   * @param throttle limits how fast the node's replicas catch up, restore and compact
   * @param compactionWakeUp sends this replica a {@link ReplicaInput.CheckCompaction}. Another
   *     replica calls it when it passes on the node's permit to compact
   * @param diskSpace returns the node's last measurement, and does no I/O
   * @param uploadsFactory null if the node has no object store
   */
  public record NodeResources(
      ReplicationThrottle throttle,
      Runnable compactionWakeUp,
      Supplier<ReplicaInput.DiskSpace> diskSpace,
      Uploads.@Nullable Factory uploadsFactory) {}

  /**
   * Creates a replica that stays idle until it has both its recovered log and the partition's
   * metadata.
   *
   * @param self the ID of this replica's broker
   */
  public ReplicaCore(
      int self, PartitionId partition, ReplicaSettings settings, NodeResources node) {
    this.self = self;
    this.partition = partition;
    this.settings = settings;
    this.node = node;
    this.maintenance =
        new ReplicaMaintenance(
            settings, node.throttle(), node.compactionWakeUp(), node.uploadsFactory());
  }

  /**
   * Handles one input, and returns the effects that the caller must execute in order.
   *
   * @param now monotonic time in nanoseconds, not negative
   */
  public List<ReplicaEffect> on(ReplicaInput input, long now) {
    ReplicaStep step = new ReplicaStep(now);
    handleInput(input, step);
    propagateChanges(step);
    if (writer != null) {
      int uncleanEpoch = view == null ? -1 : view.state().uncleanEpoch();
      invariants.checkStep(role, highWatermark, uncleanEpoch, writer.log(), step);
    }
    return step.effects();
  }

  private void handleInput(ReplicaInput input, ReplicaStep step) {
    switch (input) {
      case ReplicaInput.RequestReceived received -> handleRequest(received, step);
      case ReplicaInput.LogPersisted persisted -> handlePersisted(persisted.log(), step);
      case ReplicaInput.ResponseReceived reply -> {
        if (role instanceof Active active) {
          active.handleResponse(reply.requestId(), reply.response(), step);
        }
      }
      case ReplicaInput.IsrResponseReceived response -> {
        if (role instanceof PartitionLeaderRole leaderRole) {
          leaderRole.handleIsrResponse(
              response.requestId(), response.error(), response.state(), step);
        }
      }
      case ReplicaInput.RecordsSent sent ->
          node.throttle().toFollowers().consume(sent.bytes(), step.now());
      case ReplicaInput.TimePassed _ -> handleTimePassed(step);
      case ReplicaInput.ViewChanged changed -> handleViewChange(changed.view(), step);
      case ReplicaInput.LogRecovered recovered -> handleLogRecovered(recovered.log(), step);
      case ReplicaInput.LogFailed _ ->
          stop("the leader's disk failed; it is unknown whether the record was written", step);
      case ReplicaInput.Removed _ ->
          stop("the partition has moved; it is unknown whether the record was written", step);
      case ReplicaInput.Maintenance background -> maintenance.handleInput(background, role, step);
    }
  }

  /**
   * Lets waiting consumers, compaction and uploads react to the log and the high watermark, which
   * any input may have changed.
   */
  private void propagateChanges(ReplicaStep step) {
    if (writer != null) {
      memory.updateProducerBytes(writer.log().producers(), step.now());
    }
    if (role instanceof Active active) {
      highWatermark = active.highWatermark();
    }
    if (role instanceof PartitionFollowerRole followerRole) {
      followerRole.completeConsumerFetches(step);
    }
    maintenance.advance(role, highWatermark, step);
  }

  // Becoming a leader or a follower

  /**
   * Starts from the log that was recovered from disk, and begins a role if the metadata has already
   * arrived.
   */
  private void handleLogRecovered(LogState log, ReplicaStep step) {
    writer = new LogWriter(log);
    maintenance.handleLogRecovered(writer, step);
    highWatermark = log.highWatermark();
    nextCheckpointNanos = step.now() + CHECKPOINT_INTERVAL_NANOS;
    if (view != null && role != Idle.ENDED) {
      beginRole(step);
    }
  }

  /**
   * Applies the partition's metadata, unless it is older than what the replica already has. A new
   * leader epoch or broker epoch replaces the role, and any other change is passed to the current
   * role.
   */
  private void handleViewChange(PartitionView newView, ReplicaStep step) {
    PartitionView oldView = view;
    if (role == Idle.ENDED
        || (oldView != null
            && newView.state().partitionEpoch() < oldView.state().partitionEpoch())) {
      return;
    }
    view = newView;
    maintenance.handleViewChange(newView);
    if (writer == null) {
      // The role begins when the log has been recovered.
      return;
    }
    boolean sameRole =
        oldView != null
            && newView.state().leaderEpoch() == oldView.state().leaderEpoch()
            && newView.brokerEpoch() == oldView.brokerEpoch()
            && newView.awaitsLogComparison() == oldView.awaitsLogComparison();
    // A restore usually ends with a new leader epoch. After a forced quorum recovery, it ends
    // without one, and the replica must become idle to take part in the election.
    boolean restoreHasEnded = role instanceof RestoringRole && newView.restore().source() == null;
    if (!sameRole || restoreHasEnded) {
      endRole("the leadership has moved; it is unknown whether the record was written", step);
      writer.dropQueued();
      beginRole(step);
    } else if (role instanceof Active active) {
      active.handleViewChange(newView, step);
    }
  }

  /** Ends the current role, whose waiting requests fail with this message. */
  private void endRole(String message, ReplicaStep step) {
    rejectedBatches = rejectedBatches();
    if (role instanceof Active active) {
      active.end(currentLeader(), message, step);
    }
    role = Idle.UNATTACHED;
  }

  /**
   * Begins the role that the metadata assigns to this replica, or waits until the write in progress
   * is durable.
   */
  private void beginRole(ReplicaStep step) {
    LogState log = writer().log();
    // Discard an unfinished copy of a compacted log. It may lack keys, so it must not lead, and
    // only the leader that it was copied from could complete it.
    if (!writer().isBusy() && log.isPartiallyCopied()) {
      writer().write(new LogEvent.LogRestarted(log.startOffset()), step);
    }
    if (writer().isBusy()) {
      role = Idle.AWAITING_WRITE;
      return;
    }
    // Only committed records are compacted or deleted, so the high watermark covers both.
    highWatermark = Math.max(highWatermark, log.compaction().highWatermark());
    highWatermark = Math.max(log.startOffset(), Math.min(highWatermark, log.endOffset()));

    RestoreState restore = view().restore().source();
    if (leaderId() == self) {
      becomeLeader(step);
    } else if (view().awaitsLogComparison()) {
      // Following could truncate committed records that the leader's disk has lost.
      role = Idle.UNATTACHED;
    } else if (leaderId() != PartitionState.NO_LEADER) {
      becomeFollower(step);
    } else if (restore != null) {
      beginRestore(restore, step);
    } else {
      role = Idle.UNATTACHED;
    }
  }

  /** Starts leading. The leader keeps its whole log, and the followers adapt their logs to it. */
  private void becomeLeader(ReplicaStep step) {
    var isr = new InSyncReplicas(self, view(), settings, requestIds);
    var slowFollowers = new SlowFollowerDetector(isr, settings);
    var context =
        new LeaderContext(
            highWatermark,
            unknownProducers,
            memory,
            node.throttle().toFollowers(),
            node.uploadsFactory(),
            requestIds,
            step.now());
    var leaderRole = new PartitionLeaderRole(isr, slowFollowers, settings, writer(), context);
    role = leaderRole;
    leaderRole.start(step);
    reportRole("leading", step);
  }

  /**
   * Starts fetching from the leader. The log is not truncated to the high watermark first, because
   * later records may be committed too. Instead, the first fetch reveals where the logs diverge
   * (KIP-101).
   */
  private void becomeFollower(ReplicaStep step) {
    var identity =
        new FollowerIdentity(
            partition,
            self,
            view().brokerEpoch(),
            /* directoryId= */ null,
            leaderId(),
            leaderEpoch());
    var follower = new FollowerCore(identity, settings, writer(), highWatermark, requestIds);
    var followerRole =
        new PartitionFollowerRole(follower, writer(), node.throttle(), node.diskSpace());
    role = followerRole;
    followerRole.start(view(), step);
    reportRole("following broker " + leaderId(), step);
  }

  /** Starts filling the log from a backup, while the partition has no leader. */
  private void beginRestore(RestoreState restore, ReplicaStep step) {
    var restoringRole =
        new RestoringRole(restore, writer(), node.throttle(), node.diskSpace(), requestIds);
    role = restoringRole;
    restoringRole.handleTimePassed(step);
  }

  private void reportRole(String activity, ReplicaStep step) {
    step.add(ReplicaEffect.Report.info(activity + " from offset " + writer().log().endOffset()));
  }

  // Requests

  /**
   * Handles the requests that a replica serves in any role, and passes the others to its current
   * role. A client's write is rejected here if the disk is nearly full.
   */
  private void handleRequest(ReplicaInput.RequestReceived received, ReplicaStep step) {
    ReplicaRequest<?> request = received.request();
    boolean isClientWrite = request instanceof ProduceRequest && !received.internal();
    String diskFullReason =
        isClientWrite && isLeader() ? node.diskSpace().get().rejectionReason() : null;
    if (diskFullReason != null) {
      reject(received, ErrorCode.DISK_FULL, diskFullReason, step);
    } else if (request instanceof ConfirmEpochRequest confirm) {
      step.respond(received.token(), confirmEpoch(confirm));
    } else if (request instanceof WakeFollowerRequest wakeUp) {
      handleWakeFollower(received.token(), wakeUp, step);
    } else if (request instanceof CompactRequest
        && isForThisPartition(request)
        && maintenance.mayCompact()) {
      maintenance.handleCompactRequest(received.token(), step);
    } else if (request instanceof ReadStreamRequest read && isForThisPartition(request)) {
      LogState readableLog = role == Idle.ENDED ? null : log();
      ReplicaMaintenance.handleReadStream(received.token(), read, readableLog, highWatermark, step);
    } else {
      passToRole(received, step);
    }
  }

  /**
   * Lets the current role serve a request, or rejects the request if only the leader could serve
   * it.
   */
  private void passToRole(ReplicaInput.RequestReceived received, ReplicaStep step) {
    ReplicaRequest<?> request = received.request();
    if (role instanceof PartitionLeaderRole leaderRole && isForThisPartition(request)) {
      leaderRole.handleRequest(received, step);
      return;
    }
    // Do not report restore progress while the replica is marked offline, because the broker may
    // still replace its log.
    if (role instanceof RestoringRole restoringRole
        && !view().state().offline().contains(self)
        && request.equals(new BackupRequest.DescribeRestore(partition, leaderEpoch()))) {
      step.respond(received.token(), restoringRole.progress());
      return;
    }
    // The epoch is checked before the role, because a sender with a newer epoch must wait until
    // this replica has learned of that epoch.
    ErrorCode error = checkPartitionAndEpoch(request);
    if (error == ErrorCode.NONE) {
      if (role instanceof PartitionFollowerRole followerRole
          && request instanceof FetchRequest fetch
          && fetch.fetcher() instanceof Fetcher.Consumer consumer) {
        followerRole.handleConsumerFetch(received, fetch, consumer, step);
        return;
      }
      error = ErrorCode.NOT_LEADER_OR_FOLLOWER;
    }
    String reason = "broker " + self + " is not the leader of this partition; nothing was written";
    reject(received, error, reason, step);
  }

  /**
   * Checks that the request is for this partition, and names either the current leader epoch or no
   * epoch. Returns the error to respond with, or NONE.
   */
  private ErrorCode checkPartitionAndEpoch(ReplicaRequest<?> request) {
    int requestEpoch = request.leaderEpoch();
    if (!isForThisPartition(request)) {
      return ErrorCode.UNKNOWN_TOPIC_ID;
    }
    if (requestEpoch >= 0 && requestEpoch < leaderEpoch()) {
      return ErrorCode.FENCED_LEADER_EPOCH;
    }
    return requestEpoch > leaderEpoch() ? ErrorCode.UNKNOWN_LEADER_EPOCH : ErrorCode.NONE;
  }

  /**
   * Returns whether the request names this partition. The comparison includes the topic ID, so a
   * request for a deleted topic cannot reach a new topic of the same name.
   */
  private boolean isForThisPartition(ReplicaRequest<?> request) {
    return request.partition().equals(partition);
  }

  /** Responds with an error that names the current leader. */
  private void reject(
      ReplicaInput.RequestReceived received, ErrorCode error, String reason, ReplicaStep step) {
    // Remember a rejected batch, so that a new producer's next batch cannot overtake its retry.
    unknownProducers.recordRejection(received.request(), log(), step.now());
    step.respond(
        received.token(), received.request().errorResponse(error, currentLeader(), reason));
  }

  /**
   * Returns the response of a broker that runs no replica of the partition. If the request names an
   * epoch, the error is UNKNOWN_LEADER_EPOCH, because the broker may not yet have learned that it
   * has a replica in that epoch.
   */
  public static <A extends ReplicaResponse> A rejectionWithoutReplica(ReplicaRequest<A> request) {
    return request.errorResponse(
        request.leaderEpoch() >= 0
            ? ErrorCode.UNKNOWN_LEADER_EPOCH
            : ErrorCode.NOT_LEADER_OR_FOLLOWER,
        "this broker runs no replica of the partition; nothing was written");
  }

  /**
   * Confirms a leader's epoch if it is the newest that this replica knows. The replica need not be
   * following yet, because it cannot have led in an epoch that it does not know.
   */
  private ConfirmEpochResponse confirmEpoch(ConfirmEpochRequest request) {
    ErrorCode error = checkPartitionAndEpoch(request);
    return error == ErrorCode.NONE
        ? new ConfirmEpochResponse(ErrorCode.NONE, self, leaderEpoch())
        : ConfirmEpochResponse.failed(error);
  }

  /** Makes an idle follower fetch again, because its leader is waiting for an acknowledgement. */
  private void handleWakeFollower(long token, WakeFollowerRequest request, ReplicaStep step) {
    ErrorCode error = checkPartitionAndEpoch(request);
    if (error == ErrorCode.NONE && role instanceof PartitionFollowerRole followerRole) {
      followerRole.wakeUp(step);
    }
    step.respond(token, new WakeFollowerResponse(error));
  }

  // Completed writes and timeouts

  /**
   * Continues after a write has become durable. If the next role was waiting for that write, it
   * begins now.
   */
  private void handlePersisted(LogState log, ReplicaStep step) {
    LogState before = writer().log();
    LogEvent event = writer().completeWrite(log, step);
    // The write may have removed records at either end of the log.
    highWatermark = Math.max(log.startOffset(), Math.min(highWatermark, log.endOffset()));
    maintenance.handlePersisted(event, before, step);
    if (role instanceof Active active) {
      active.handlePersisted(event, step);
    } else if (role == Idle.AWAITING_WRITE) {
      beginRole(step);
    }
    nextCheckpointNanos = step.now() + CHECKPOINT_INTERVAL_NANOS;
  }

  /**
   * Runs the role's timeouts, and writes the high watermark and the age of the producer state to
   * the log when they are due.
   */
  private void handleTimePassed(ReplicaStep step) {
    if (role instanceof Active active) {
      active.handleTimePassed(step);
    }
    if (hasUnsavedHighWatermark() && step.now() >= nextCheckpointNanos && !writer().isBusy()) {
      writer().write(new HighWatermarkCheckpointed(highWatermark), step);
    }
    if (role instanceof Active && step.now() >= memory.nextAgingNanos()) {
      writer().write(memory.ageProducers(highWatermark, step.now()), step);
    }
  }

  /**
   * Returns whether the high watermark has changed since it was stored. Every append stores it, so
   * only an idle log needs an extra write.
   */
  private boolean hasUnsavedHighWatermark() {
    return role instanceof Active && highWatermark != writer().log().highWatermark();
  }

  /** Returns when {@link ReplicaInput.TimePassed} is due, on the clock of {@code now}. */
  public long nextDeadline(long now) {
    long next = maintenance.nextDeadline();
    if (role instanceof Active active) {
      next = Math.min(next, active.nextDeadline(now));
      next = Math.min(next, memory.nextAgingNanos());
    }
    if (hasUnsavedHighWatermark() && !writer().isBusy()) {
      next = Math.min(next, nextCheckpointNanos);
    }
    return next;
  }

  // Memory accounting and stopping

  /**
   * Sets the account that is charged for this replica's heap usage. Call this once, before the
   * first metadata is passed in. The account carries the topic's name, which may still be unknown
   * when the replica is created.
   */
  public void setMemoryAccount(ReplicaMemoryAccount account) {
    memory = account;
  }

  /** Stops the replica for good, and fails all waiting requests. */
  private void stop(String message, ReplicaStep step) {
    endRole(message, step);
    role = Idle.ENDED;
    if (writer != null) {
      writer.close();
    }
    maintenance.stop(step);
  }

  /** Returns the notice that tells the broker that this replica has failed. */
  public ReplicaNotice failureNotice(String reason, boolean damaged) {
    int ledEpoch = leaderId() == self ? leaderEpoch() : -1;
    return new ReplicaNotice.ReplicaFailed(partition, ledEpoch, reason, damaged);
  }

  /**
   * Releases the replica's memory and its permits to catch up, restore and compact. The actor may
   * stop without a final input, and other replicas would then keep waiting for those permits.
   */
  public void close() {
    memory.close();
    if (role instanceof PartitionFollowerRole followerRole) {
      followerRole.releaseTurn();
    } else if (role instanceof RestoringRole restoringRole) {
      restoringRole.releaseTurn();
    }
    maintenance.close();
  }

  // The replica's state, for the actor, the controller and monitoring

  /** Returns the log's durable state, or null until the log is recovered. */
  public @Nullable LogState log() {
    return writer == null ? null : writer.log();
  }

  public long highWatermark() {
    return highWatermark;
  }

  public int leaderId() {
    return view == null ? PartitionState.NO_LEADER : view.state().leader();
  }

  /**
   * Returns the newest leader epoch that this replica knows, or −1 until the first metadata has
   * arrived.
   */
  public int leaderEpoch() {
    return view == null ? -1 : view.state().leaderEpoch();
  }

  private CurrentLeader currentLeader() {
    return new CurrentLeader(leaderId(), leaderEpoch());
  }

  /** Returns whether this replica leads, and has durably recorded the start of its epoch. */
  public boolean isLeader() {
    return role instanceof PartitionLeaderRole leaderRole && leaderRole.leader().isStarted();
  }

  /** Returns the leader role, or null while this replica is not the leader. */
  public @Nullable PartitionLeaderRole leaderRole() {
    return role instanceof PartitionLeaderRole leaderRole ? leaderRole : null;
  }

  /**
   * Returns the progress of the followers by broker ID; empty unless this replica is the leader.
   */
  public Map<Integer, FollowerProgress> followers() {
    return role instanceof PartitionLeaderRole leaderRole
        ? leaderRole.leader().followers()
        : Map.of();
  }

  /**
   * Returns when the longest lag of a follower began; {@link Long#MAX_VALUE} if no follower lags.
   */
  public long followersLagSinceNanos() {
    long sinceNanos = Long.MAX_VALUE;
    if (role instanceof PartitionLeaderRole leaderRole) {
      for (int replica : view().state().replicas()) {
        FollowerProgress progress = leaderRole.leader().followers().get(replica);
        if (progress != null) {
          sinceNanos = Math.min(sinceNanos, progress.laggingSinceNanos(writer().log().endOffset()));
        }
      }
    }
    return sinceNanos;
  }

  /**
   * Returns the log end by which the controller ranks this replica in an election. It is empty
   * while the replica has a role or is finishing a write of its last role, because the log could
   * then change after the controller has compared it.
   */
  public Optional<ReplicaLogEnd> logEnd() {
    return role == Idle.UNATTACHED ? describeLog() : Optional.empty();
  }

  /** Returns the log end of a leader, from which the controller learns whether it has records. */
  public Optional<ReplicaLogEnd> leaderLogEnd() {
    return isLeader() ? describeLog() : Optional.empty();
  }

  private Optional<ReplicaLogEnd> describeLog() {
    if (view == null || writer == null) {
      return Optional.empty();
    }
    LogState log = writer.log();
    List<EpochStart> epochs =
        log.epochs().entries().stream()
            .map(entry -> new EpochStart(entry.epoch(), entry.startOffset()))
            .toList();
    return Optional.of(
        new ReplicaLogEnd(
            partition,
            self,
            view.brokerEpoch(),
            view.state().partitionEpoch(),
            log.startOffset(),
            log.endOffset(),
            epochs));
  }

  /**
   * Returns what this replica is waiting for, or null if it leads, is an in-sync follower, has
   * stopped, or is restoring a backup, whose progress the controller reports.
   */
  public @Nullable ReplicaWait waitsFor() {
    if (role instanceof PartitionFollowerRole followerRole) {
      return followerRole.waitsFor();
    }
    if (role == Idle.AWAITING_WRITE || (role instanceof PartitionLeaderRole && !isLeader())) {
      return ReplicaWait.of(Stage.DISK_WRITE);
    }
    if (role != Idle.UNATTACHED) {
      return null;
    }
    if (writer == null) {
      return ReplicaWait.of(Stage.LOG_RECOVERY);
    }
    return ReplicaWait.of(view == null ? Stage.METADATA : Stage.LEADER_ELECTION);
  }

  /** Returns whether this replica keeps committed records that its leader lacks. */
  public boolean isAheadOfLeader() {
    return role instanceof PartitionFollowerRole followerRole && followerRole.isAheadOfLeader();
  }

  /**
   * Returns the number of fetched batches that were rejected since the start, because they were
   * damaged or misplaced.
   */
  public long rejectedBatches() {
    if (role instanceof PartitionFollowerRole followerRole) {
      return rejectedBatches + followerRole.rejectedBatches();
    }
    return rejectedBatches;
  }

  /** Returns whether {@link ReplicaInput.CheckRetention} is needed at intervals. */
  public boolean needsRetentionChecks() {
    return leaderId() == self && view().topic().hasRetention();
  }

  /** Returns whether it is this replica's turn to read its backup. Only then may it read ahead. */
  public boolean hasRestoreTurn() {
    return role instanceof RestoringRole restoringRole && restoringRole.hasTurn();
  }

  public CompactionStatus compactionStatus() {
    return maintenance.compactionStatus();
  }

  /** Returns why this replica's uploads fail, or null if they work or it has none. */
  public @Nullable String archiveFailure() {
    Uploads uploads =
        role instanceof PartitionLeaderRole leaderRole ? leaderRole.backups().uploads() : null;
    return uploads == null ? null : uploads.failure();
  }

  private LogWriter writer() {
    if (writer == null) {
      throw new IllegalStateException(
          "a replica has no role and no writes before its log is recovered");
    }
    return writer;
  }

  private PartitionView view() {
    if (view == null) {
      throw new IllegalStateException("a replica has no role before its first metadata");
    }
    return view;
  }
}
