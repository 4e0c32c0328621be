package io.tidemark.internal.partition;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.LeaderEpochStarted;
import io.tidemark.internal.partition.leader.IdleFollowerNotifier;
import io.tidemark.internal.partition.leader.InSyncReplicas;
import io.tidemark.internal.partition.leader.LeaderBackups;
import io.tidemark.internal.partition.leader.LeadershipCheck;
import io.tidemark.internal.partition.leader.LogStartOffsetTracker;
import io.tidemark.internal.partition.leader.PartitionFetchPolicy;
import io.tidemark.internal.partition.leader.PartitionTransactions;
import io.tidemark.internal.partition.leader.PendingProduces;
import io.tidemark.internal.partition.leader.SlowFollowerDetector;
import io.tidemark.internal.partition.leader.UnknownProducerPolicy;
import io.tidemark.internal.partition.leader.Uploads;
import io.tidemark.internal.partition.leader.ValidatedProduce;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaMemoryAccount;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.BackupRequest;
import io.tidemark.internal.protocol.replica.BackupResponse;
import io.tidemark.internal.protocol.replica.CompactRequest;
import io.tidemark.internal.protocol.replica.CompactResponse;
import io.tidemark.internal.protocol.replica.ConfirmEpochRequest;
import io.tidemark.internal.protocol.replica.ConfirmEpochResponse;
import io.tidemark.internal.protocol.replica.DeleteRecordsRequest;
import io.tidemark.internal.protocol.replica.DeleteRecordsResponse;
import io.tidemark.internal.protocol.replica.DescribeProducersRequest;
import io.tidemark.internal.protocol.replica.DescribeProducersResponse;
import io.tidemark.internal.protocol.replica.FetchProducersRequest;
import io.tidemark.internal.protocol.replica.FetchProducersResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.FetchSnapshotRequest;
import io.tidemark.internal.protocol.replica.FetchSnapshotResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ForwardedRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest.Position;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochRequest;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.PushHighWatermarkRequest;
import io.tidemark.internal.protocol.replica.PushHighWatermarkResponse;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.protocol.replica.WakeFollowerRequest;
import io.tidemark.internal.protocol.replica.WakeFollowerResponse;
import io.tidemark.internal.protocol.replica.WriteMarkerRequest;
import io.tidemark.internal.replication.LogResponses;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.leader.FollowerProgress;
import io.tidemark.internal.replication.leader.LeaderCore;
import io.tidemark.internal.replication.leader.SlowLeaderDiskDetector;
import io.tidemark.internal.replication.throttle.TokenBucket;
import io.tidemark.internal.retry.RequestIdGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The leader role of a partition replica during one leader epoch. It dispatches requests, completed
 * writes and timeouts to the classes that implement the leader's duties, and performs no I/O
 * itself.
 *
 * <p>On the main path, {@link PendingProduces} appends a producer's batch, and {@link LeaderCore}
 * serves it to the followers. When {@link InSyncReplicas} finds that all in-sync replicas have the
 * batch, the high watermark advances, and a producer with acks=all gets its response. The other
 * parts handle transactions, retention, backups and slow disks.
 *
 * <p>Each epoch gets a new instance, so that followers' acknowledgements from an earlier epoch can
 * never commit records.
 */
public final class PartitionLeaderRole implements ReplicaRole.Active {

  private final ReplicaSettings settings;
  private final LogWriter writer;
  private final InSyncReplicas isr;
  private final SlowFollowerDetector slowFollowers;
  private final LeaderCore leader;
  private final LogStartOffsetTracker logStart;
  private final IdleFollowerNotifier idleFollowers;
  private final LeadershipCheck leadership;
  private final UnknownProducerPolicy unknownProducers;
  private final PendingProduces pendingProduces;
  private final PartitionTransactions transactions;
  private final SlowLeaderDiskDetector slowDiskDetector;
  private final LeaderBackups backups;
  private long nextLagCheckNanos;

  /**
   * When to report that the leader's disk is slow. No report is scheduled while the disk keeps up,
   * or once the current write has been reported.
   */
  private long reportSlowDiskAtNanos = NEVER;

  private boolean slowDiskReported;

  PartitionLeaderRole(
      InSyncReplicas isr,
      SlowFollowerDetector slowFollowers,
      ReplicaSettings settings,
      LogWriter writer,
      LeaderContext context) {
    this.settings = settings;
    this.writer = writer;
    this.isr = isr;
    this.slowFollowers = slowFollowers;
    isr.setBarredFollowers(slowFollowers::isBarredFromIsr);
    PartitionView view = isr.view();
    int self = view.state().leader();
    int epoch = view.state().leaderEpoch();
    this.leader =
        new LeaderCore(
            new CurrentLeader(self, epoch),
            writer,
            isr,
            new PartitionFetchPolicy(isr, context.throttle()),
            context.highWatermark());
    this.idleFollowers = new IdleFollowerNotifier(leader, isr, writer, settings);
    this.unknownProducers = context.unknownProducers();
    this.pendingProduces =
        new PendingProduces(leader, isr, settings, writer, unknownProducers, context.memory());
    this.transactions = new PartitionTransactions(pendingProduces, settings, context.requestIds());
    this.backups =
        new LeaderBackups(leader, isr, writer, pendingProduces, context.uploadsFactory());
    this.logStart = new LogStartOffsetTracker(leader, isr, writer, backups.uploads());
    this.slowDiskDetector = new SlowLeaderDiskDetector(writer, settings.slowWriteNanos());
    this.leadership =
        new LeadershipCheck(
            leader, isr, slowFollowers, settings, context.requestIds(), context.now());
    for (int replica : view.state().replicas()) {
      if (replica != self) {
        leader
            .followers()
            .put(replica, FollowerProgress.initial(context.now(), isr.contains(replica)));
      }
    }
    this.nextLagCheckNanos = context.now() + lagCheckIntervalNanos();
  }

  /**
   * What a new leader receives from its replica, which outlives each leader epoch.
   *
   * @param highWatermark the high watermark that this replica knew as a follower
   * @param uploadsFactory null if the node has no object store
   */
  record LeaderContext(
      long highWatermark,
      UnknownProducerPolicy unknownProducers,
      ReplicaMemoryAccount memory,
      TokenBucket throttle,
      Uploads.@Nullable Factory uploadsFactory,
      RequestIdGenerator requestIds,
      long now) {}

  /**
   * Records the start of the leader epoch in the log. Requests are served once that write is
   * durable.
   */
  void start(ReplicaStep step) {
    leader.start(step);
  }

  LeaderCore leader() {
    return leader;
  }

  LeaderBackups backups() {
    return backups;
  }

  public InSyncReplicas inSyncReplicas() {
    return isr;
  }

  /** Handles a request for this partition. Every request gets a response, immediately or later. */
  void handleRequest(ReplicaInput.RequestReceived received, ReplicaStep step) {
    ReplicaRequest<?> request = received.request();
    switch (request) {
      case FetchRequest fetch -> handleFetch(received, fetch, step);
      case ProduceRequest produce -> handleProduce(received, produce, step);
      case OffsetsForLeaderEpochRequest epochOffsets ->
          leader.handleOffsetsForLeaderEpoch(received.token(), epochOffsets, step);
      case FetchProducersRequest producers ->
          leader.handleFetchProducers(received.token(), producers, step);
      case PushHighWatermarkRequest _ -> {
        pushHighWatermarkFor(received, step);
        step.respond(received.token(), new PushHighWatermarkResponse(ErrorCode.NONE));
      }
      case ListOffsetsRequest list -> handleListOffsets(received, list, step);
      case DeleteRecordsRequest delete -> handleDeleteRecords(received, delete, step);
      case WriteMarkerRequest marker when !isr.view().topic().internal() -> {
        if (checkLeaderOrReject(received, step)) {
          transactions.handleWriteMarker(received, marker, step);
          leader.completeDelayedFetches(step);
          checkForSlowReplicas(step);
        }
      }
      case WriteMarkerRequest _, ForwardedRequest<?> _ ->
          step.add(new ReplicaEffect.Forward(received.token(), request));
      case BackupRequest backup -> {
        if (checkLeaderOrReject(received, step)) {
          backups.handleRequest(received.token(), backup, step);
          advanceHighWatermark(step);
        }
      }
      case DescribeProducersRequest _ ->
          step.respond(received.token(), LogResponses.describeProducers(writer.log().producers()));
      // ReplicaCore responds to the first four itself, and only the metadata log has snapshots.
      case CompactRequest _,
          ConfirmEpochRequest _,
          ReadStreamRequest _,
          WakeFollowerRequest _,
          FetchSnapshotRequest _ ->
          throw new IllegalArgumentException(
              "unexpected request to a partition's leader: " + request);
    }
  }

  private void handleProduce(
      ReplicaInput.RequestReceived received, ProduceRequest request, ReplicaStep step) {
    if (!checkLeaderOrReject(received, step)) {
      return;
    }
    ValidatedProduce write = pendingProduces.validateOrReject(received, request, step);
    if (write != null) {
      transactions.handleProduce(write, step);
      leader.completeDelayedFetches(step);
      checkForSlowReplicas(step);
    }
  }

  /**
   * Returns whether this leader can serve the request. It rejects the request if the start of the
   * epoch is not durable yet, or if the request names another epoch.
   */
  private boolean checkLeaderOrReject(ReplicaInput.RequestReceived received, ReplicaStep step) {
    ReplicaRequest<?> request = received.request();
    ErrorCode error =
        leader.isStarted()
            ? leader.checkEpoch(request.leaderEpoch())
            : ErrorCode.LEADER_NOT_AVAILABLE;
    if (error != ErrorCode.NONE) {
      unknownProducers.recordRejection(request, writer.log(), step.now());
      String reason = "the leader is still starting, or its epoch has changed; nothing was written";
      step.respond(received.token(), request.errorResponse(error, leader.currentLeader(), reason));
    }
    return error == ErrorCode.NONE;
  }

  private void handleFetch(
      ReplicaInput.RequestReceived received, FetchRequest request, ReplicaStep step) {
    switch (request.fetcher()) {
      case Fetcher.Follower follower ->
          handleFollowerFetch(received.token(), request, follower, step);
      case Fetcher.Consumer consumer -> handleConsumerFetch(received, request, consumer, step);
    }
  }

  private void handleConsumerFetch(
      ReplicaInput.RequestReceived received,
      FetchRequest request,
      Fetcher.Consumer consumer,
      ReplicaStep step) {
    if (hasValidEpoch(request) && leader.hasDiverged(request)) {
      // The consumer may have read from a newer leader. A deposed leader must not tell it that
      // those records do not exist.
      leadership.confirm(
          received,
          laterStep -> leader.handleConsumerFetch(received.token(), request, consumer, laterStep),
          step);
    } else {
      leader.handleConsumerFetch(received.token(), request, consumer, step);
    }
  }

  /**
   * Serves a follower's fetch. Its acknowledgement may add the follower to the ISR, and complete
   * waiting produce and delete requests.
   */
  private void handleFollowerFetch(
      long token, FetchRequest request, Fetcher.Follower follower, ReplicaStep step) {
    if (leader.handleFollowerFetch(token, request, follower, step)) {
      checkForSlowReplicas(step);
      isr.maybeExpand(follower.replicaId(), leader, step);
      leadership.handleFollowerFetch(follower.replicaId(), step);
      logStart.completeDeletions(step);
      pendingProduces.completeAcknowledged(step);
    }
  }

  /**
   * Handles an offset lookup. A deposed leader could report an outdated log end, so the leadership
   * is confirmed first. The log start offset needs no confirmation, because an outdated value only
   * causes another request.
   */
  private void handleListOffsets(
      ReplicaInput.RequestReceived received, ListOffsetsRequest request, ReplicaStep step) {
    if (request.position() == Position.LATEST) {
      // A query on a follower may be waiting for the high watermark. Sending it now lets the
      // follower apply the records while the leadership is being confirmed.
      pushHighWatermarkFor(received, step);
    }
    if (request.position() == Position.EARLIEST
        || !hasValidEpoch(request)
        || !leader.knowsLatestOffset()) {
      leader.handleListOffsets(received.token(), request, step);
    } else {
      leadership.confirm(
          received,
          laterStep -> {
            pushHighWatermarkFor(received, laterStep);
            leader.handleListOffsets(received.token(), request, laterStep);
          },
          step);
    }
  }

  /**
   * Sends the high watermark to the followers, unless the query that needs it runs on the leader's
   * own node.
   */
  private void pushHighWatermarkFor(ReplicaInput.RequestReceived received, ReplicaStep step) {
    if (!received.internal()) {
      leader.pushHighWatermark(step);
    }
  }

  /** Returns whether this leader has started, and the request names its epoch or no epoch. */
  private boolean hasValidEpoch(ReplicaRequest<?> request) {
    return leader.checkEpoch(request.leaderEpoch()) == ErrorCode.NONE;
  }

  @Override
  public void handleResponse(long requestId, ReplicaResponse response, ReplicaStep step) {
    switch (response) {
      case ConfirmEpochResponse confirmation ->
          leadership.handleResponse(requestId, confirmation, step);
      case TransactionResponse verification -> {
        transactions.handleVerificationResponse(requestId, verification, step);
        leader.completeDelayedFetches(step);
        checkForSlowReplicas(step);
      }
      // The first three are late responses to this replica's requests as a follower. The response
      // to a wake-up contains nothing that the leader needs.
      case FetchResponse _,
          OffsetsForLeaderEpochResponse _,
          FetchProducersResponse _,
          WakeFollowerResponse _ -> {}
      // No role of a partition replica sends the requests for these responses.
      case BackupResponse _,
          CompactResponse _,
          DeleteRecordsResponse _,
          DescribeProducersResponse _,
          FetchSnapshotResponse _,
          ListOffsetsResponse _,
          ProduceResponse _,
          PushHighWatermarkResponse _,
          ReadStreamResponse _,
          SessionResponse _ ->
          throw new IllegalArgumentException("unexpected answer " + response);
    }
  }

  @Override
  public long highWatermark() {
    return leader.highWatermark();
  }

  @Override
  public void handlePersisted(LogEvent event, ReplicaStep step) {
    if (event instanceof LeaderEpochStarted started && started.epoch() == leader.epoch()) {
      leader.markEpochStarted();
      if (isr.view().topic().hasRetention()) {
        // Each change of the leader would otherwise postpone retention by another interval.
        step.add(new ReplicaEffect.CheckRetention());
      }
    }
    slowDiskDetector.handlePersisted(event);
    slowDiskReported = false;
    pendingProduces.handlePersisted(event);
    idleFollowers.handlePersisted(step);
    pendingProduces.maybeStartWrite(step);
    // Deletions come after the pending append, which a steady stream of them would otherwise
    // starve.
    logStart.handlePersisted(step);
    advanceHighWatermark(step);
  }

  void checkRetention(ReplicaInput.CheckRetention check, ReplicaStep step) {
    if (leader.isStarted()) {
      logStart.checkRetention(isr.view().topic(), check, step);
    }
  }

  /**
   * Handles a finished upload or listing of the object store, which may allow deletions that were
   * waiting for it.
   */
  void handleUploadResult(ReplicaInput.UploadResult result, ReplicaStep step) {
    if (backups.handleUploadResult(result, step)) {
      logStart.handleUploadProgress(isr.view().topic(), step);
      leader.completeDelayedFetches(step);
    }
  }

  /**
   * Handles a request to delete the oldest records. If its result depends on the latest offset, the
   * leadership is confirmed first.
   */
  private void handleDeleteRecords(
      ReplicaInput.RequestReceived received, DeleteRecordsRequest request, ReplicaStep step) {
    if (isr.view().topic().internal() && !received.internal()) {
      step.respond(
          received.token(),
          DeleteRecordsResponse.failed(ErrorCode.INVALID_TOPIC_EXCEPTION, leader.currentLeader()));
      return;
    }
    boolean needsLatest =
        request.deletesAllCommitted() || request.offset() > leader.highWatermark();
    if (!needsLatest || !hasValidEpoch(request)) {
      logStart.handleDeleteRecords(received.token(), request, step);
    } else if (leader.knowsLatestOffset()) {
      leadership.confirm(
          received,
          laterStep -> logStart.handleDeleteRecords(received.token(), request, laterStep),
          step);
    } else {
      step.respond(
          received.token(),
          DeleteRecordsResponse.failed(ErrorCode.OFFSET_NOT_AVAILABLE, leader.currentLeader()));
    }
  }

  /**
   * Updates the high watermark, and responds to the fetches and produce requests that were waiting
   * for it.
   */
  private void advanceHighWatermark(ReplicaStep step) {
    isr.maybeCompleteRecovery(leader, step);
    leader.advanceHighWatermark(step);
    checkForSlowReplicas(step);
    pendingProduces.completeAcknowledged(step);
  }

  /**
   * Checks whether one replica delays the commit of records that the others already have. A slow
   * follower is removed from the ISR, and a slow local disk is reported to the broker.
   */
  private void checkForSlowReplicas(ReplicaStep step) {
    if (slowFollowers.maybeRemoveLate(leader, writer, step)) {
      leader.advanceHighWatermark(step);
      maybeExpandIsr(step);
      pendingProduces.completeAcknowledged(step);
    }
    reportSlowDiskAtNanos = NEVER;
    if (slowDiskDetector.isLagging(slowFollowers.minInSyncEndOffset(leader), step.now())
        && !slowDiskReported) {
      long reportAtNanos =
          slowDiskDetector.slowSinceNanos() + MILLISECONDS.toNanos(settings.flushTimeMaxMs());
      if (step.now() >= reportAtNanos) {
        slowDiskReported = true;
        step.add(new ReplicaEffect.DiskIsSlow());
      } else {
        reportSlowDiskAtNanos = reportAtNanos;
      }
    }
  }

  /** Applies metadata with the same leader epoch, and keeps what is known about the followers. */
  @Override
  public void handleViewChange(PartitionView newView, ReplicaStep step) {
    if (newView.state().partitionEpoch() > isr.view().state().partitionEpoch()) {
      isr.applyPartitionChange(newView);
    } else if (newView.state().partitionEpoch() == isr.view().state().partitionEpoch()) {
      isr.applyBrokerChange(newView);
    } else {
      return;
    }
    leadership.handleIsrChange(step);
    logStart.completeDeletions(step);
    maybeExpandIsr(step);
    advanceHighWatermark(step);
  }

  /**
   * Proposes caught-up followers for the ISR without waiting for their next fetch, which may come
   * only seconds after they have become eligible.
   */
  private void maybeExpandIsr(ReplicaStep step) {
    long endOffset = writer.log().endOffset();
    for (int replica : isr.view().state().replicas()) {
      FollowerProgress progress = leader.followers().get(replica);
      if (progress != null && isr.isKeepingUp(progress, endOffset, step.now())) {
        isr.maybeExpand(replica, leader, step);
      }
    }
  }

  /**
   * Handles the controller's response to a proposed ISR. An accepted ISR is applied at once,
   * without waiting for the metadata log.
   */
  void handleIsrResponse(
      long requestId, ErrorCode error, @Nullable PartitionState state, ReplicaStep step) {
    PartitionState accepted = isr.handleProposalResponse(requestId, error, state, step.now());
    if (accepted != null && accepted.leaderEpoch() == leader.epoch()) {
      handleViewChange(isr.view().withState(accepted), step);
    } else {
      advanceHighWatermark(step);
    }
  }

  @Override
  public void handleTimePassed(ReplicaStep step) {
    if (step.now() >= nextLagCheckNanos) {
      nextLagCheckNanos = step.now() + lagCheckIntervalNanos();
      isr.maybeShrink(leader, writer.log().endOffset(), step);
    }
    backups.handleTimePassed(step.now());
    isr.maybeRetryProposal(leader, step);
    pendingProduces.handleTimePassed(step);
    transactions.handleTimePassed(step);
    leadership.handleTimePassed(step);
    idleFollowers.handleTimePassed(step);
    logStart.completeDeletions(step);
    advanceHighWatermark(step);
  }

  private long lagCheckIntervalNanos() {
    return MILLISECONDS.toNanos(settings.lagTimeMaxMs()) / 2;
  }

  @Override
  public long nextDeadline(long now) {
    long next = isr.nextJoinTimeoutNanos(leader.followers(), writer.log().endOffset(), now);
    // An idle partition needs no lag checks, and so needs no timer.
    if (!idleFollowers.areAllCaughtUp()) {
      next = Math.min(next, nextLagCheckNanos);
    }
    next = Math.min(next, idleFollowers.nextDeadline());
    next = Math.min(next, slowFollowers.nextDeadline());
    next = Math.min(next, backups.nextDeadline());
    next = Math.min(next, slowDiskDetector.nextDeadline());
    next = Math.min(next, reportSlowDiskAtNanos);
    next = Math.min(next, isr.nextDeadline());
    next = Math.min(next, transactions.nextDeadline());
    next = Math.min(next, pendingProduces.nextDeadline());
    next = Math.min(next, leadership.nextDeadline());
    next = Math.min(next, logStart.nextDeadline());
    return Math.min(next, leader.nextDeadline(now));
  }

  @Override
  public void end(CurrentLeader nextLeader, String message, ReplicaStep step) {
    ErrorCode error = ErrorCode.NOT_LEADER_OR_FOLLOWER;
    leader.end(error, step);
    logStart.failAll(error, step);
    leadership.failAll(error, step);
    transactions.failAll(error, message, step);
    pendingProduces.failAll(error, message, step);
  }
}
