package io.tidemark.replica;

import io.tidemark.archive.ArchiveSettings;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.PartitionState;
import io.tidemark.log.LogEvent;
import io.tidemark.log.LogEvent.LeaderEpochStarted;
import io.tidemark.protocol.BackupRequest;
import io.tidemark.protocol.DeleteRecordsRequest;
import io.tidemark.protocol.DeleteRecordsResponse;
import io.tidemark.protocol.DescribeProducersRequest;
import io.tidemark.protocol.DescribeProducersResponse;
import io.tidemark.protocol.FetchRequest;
import io.tidemark.protocol.FetchResponse;
import io.tidemark.protocol.FetchResponse.CurrentLeader;
import io.tidemark.protocol.ForwardedRequest;
import io.tidemark.protocol.ListOffsetsRequest;
import io.tidemark.protocol.ListOffsetsRequest.Position;
import io.tidemark.protocol.OffsetsForLeaderEpochRequest;
import io.tidemark.protocol.OffsetsForLeaderEpochResponse;
import io.tidemark.protocol.ProduceRequest;
import io.tidemark.protocol.ReplicaRequest;
import io.tidemark.protocol.ReplicaResponse;
import io.tidemark.protocol.TransactionResponse;
import io.tidemark.protocol.WriteMarkerRequest;
import io.tidemark.replication.FollowerProgress;
import io.tidemark.replication.LeaderCore;
import io.tidemark.replication.LeaderDiskLag;
import io.tidemark.replication.LogWriter;
import io.tidemark.replication.ReplicaEffect;
import io.tidemark.replication.ReplicaSettings;
import io.tidemark.replication.Step;
import io.tidemark.replication.TokenBucket;
import io.tidemark.retry.RequestIds;
import java.util.Objects;

/**
 * Leads a partition during one epoch: {@link LeaderCore} with in-sync replicas and produce
 * requests.
 */
final class PartitionLeaderCore implements Role.Active {

  private final ReplicaSettings settings;
  private final LogWriter writer;
  private final InSyncReplicas isr;
  private final SlowFollowers slow;
  private final LeaderCore leader;
  private final LogStart logStart;
  private final ParkedFollowers parked;
  private final LeadershipCheck leadership;
  private final FirstBatches firstBatches;
  private final PendingProduces pendingProduces;
  private final PartitionTransactions transactions;
  private final LeaderDiskLag ownDisk;

  /** Null without an object store. */
  private final Uploads uploads;

  private final HighWatermarkHold hold;
  private long nextLagCheck;

  /** When to report that this disk is slow; never while it keeps up, or after the report. */
  private long reportDiskAt = Long.MAX_VALUE;

  private boolean diskReported;

  PartitionLeaderCore(
      InSyncReplicas isr,
      SlowFollowers slow,
      ReplicaSettings settings,
      LogWriter writer,
      LeaderStart from) {

    this.settings = settings;
    this.writer = writer;
    this.isr = isr;
    this.slow = slow;
    isr.keepOut(slow::keepsOut);
    PartitionView view = isr.view();
    int self = view.state().leader();
    int epoch = view.state().leaderEpoch();
    this.leader =
        new LeaderCore(
            new CurrentLeader(self, epoch),
            writer,
            isr,
            new PartitionFetchPolicy(isr, from.throttle()),
            from.highWatermark());
    this.parked = new ParkedFollowers(leader, isr, writer, settings);
    this.firstBatches = from.firstBatches();
    this.pendingProduces =
        new PendingProduces(leader, isr, settings, writer, firstBatches, from.memory());
    this.transactions = new PartitionTransactions(pendingProduces, settings, from.ids());
    this.uploads = from.archive() == null ? null : new Uploads(from.archive(), leader, writer);
    this.logStart = new LogStart(leader, isr, writer, uploads);
    this.ownDisk = new LeaderDiskLag(writer, settings.slowWriteNanos());
    this.hold = new HighWatermarkHold(leader, writer);
    this.leadership = new LeadershipCheck(leader, isr, slow, settings, from.ids());
    for (int replica : view.state().replicas()) {
      if (replica != self) {
        leader.followers().put(replica, FollowerProgress.at(from.now(), isr.contains(replica)));
      }
    }
    this.nextLagCheck = from.now() + lagCheckNanos();
  }

  /**
   * @param highWatermark the high watermark that this replica knew as a follower
   * @param archive null without an object store
   */
  record LeaderStart(
      long highWatermark,
      FirstBatches firstBatches,
      ReplicaMemory memory,
      TokenBucket throttle,
      ArchiveSettings archive,
      RequestIds ids,
      long now) {}

  void start(Step step) {
    leader.start(step);
  }

  LeaderCore leader() {
    return leader;
  }

  InSyncReplicas inSyncReplicas() {
    return isr;
  }

  /** Handles a request for this partition. Every request gets an answer, immediately or later. */
  void asked(ReplicaInput.Asked ask, Step step) {
    ReplicaRequest<?> request = ask.request();
    if (request instanceof FetchRequest fetch) {
      fetch(ask, fetch, step);
    } else if (request instanceof ProduceRequest produce) {
      produce(ask, produce, step);
    } else if (request instanceof OffsetsForLeaderEpochRequest end) {
      leader.offsetsForLeaderEpoch(ask.token(), end, step);
    } else if (request instanceof ListOffsetsRequest list) {
      listOffsets(ask, list, step);
    } else if (request instanceof DeleteRecordsRequest delete) {
      deleteRecords(ask, delete, step);
    } else if (request instanceof WriteMarkerRequest marker && !isr.view().topic().internal()) {
      if (requireStarted(ask, step)) {
        transactions.writeMarker(ask, marker, step);
        leader.answerDelayed(step);
        compareDisks(step);
      }
    } else if (request instanceof WriteMarkerRequest || request instanceof ForwardedRequest) {
      step.add(new ReplicaEffect.Forward(ask.token(), request));
    } else if (request instanceof BackupRequest backup) {
      backup(ask, backup, step);
    } else if (request instanceof DescribeProducersRequest) {
      step.answer(ask.token(), DescribeProducersResponse.of(writer.log().producers()));
    } else {
      throw new IllegalArgumentException("unexpected request to a partition's leader: " + request);
    }
  }

  private void backup(ReplicaInput.Asked ask, BackupRequest request, Step step) {
    if (!requireStarted(ask, step)) {
      return;
    }
    String failure = "";
    long end = pendingProduces.endOffset();
    if (request.kind() == BackupRequest.Kind.UPLOAD) {
      if (uploads != null) {
        uploads.isMissedUpTo(request.value(), step.now());
      }
      uploadUpTo(request.value(), step);
      end = uploads == null ? 0 : uploads.archivedOffset();
      failure =
          uploads == null
              ? "broker %s has no store; set tidemark.backup.url on all nodes"
                  .formatted(leader.self())
              : Objects.requireNonNullElse(uploads.failure(), "");
    }
    boolean sealed = isr.view().restore().sealed();
    step.answer(ask.token(), hold.answer(request, end, sealed, failure, step.now()));
    advance(step);
  }

  private void produce(ReplicaInput.Asked ask, ProduceRequest request, Step step) {
    Write write = requireStarted(ask, step) ? pendingProduces.validate(ask, request, step) : null;
    if (write != null) {
      transactions.produce(write, step);
      leader.answerDelayed(step);
      compareDisks(step);
    }
  }

  private boolean requireStarted(ReplicaInput.Asked ask, Step step) {
    ReplicaRequest<?> request = ask.request();
    ErrorCode error =
        leader.isStarted()
            ? leader.checkEpoch(request.leaderEpoch())
            : ErrorCode.LEADER_NOT_AVAILABLE;
    if (error != ErrorCode.NONE) {
      firstBatches.refused(request, writer.log(), step.now());
      String reason = "the leader is still starting, or its epoch has changed; nothing was written";
      step.answer(ask.token(), request.refused(error, leader.currentLeader(), reason));
    }
    return error == ErrorCode.NONE;
  }

  private void fetch(ReplicaInput.Asked ask, FetchRequest request, Step step) {
    if (!request.isFromReplica() && isCurrent(request) && leader.endsBefore(request)) {
      leadership.confirm(ask, later -> leader.fetch(ask.token(), request, later), step);
    } else if (leader.fetch(ask.token(), request, step)) {
      compareDisks(step);
      isr.maybeExpand(request.replicaId(), leader, step);
      logStart.confirm(step);
      pendingProduces.advanced(step);
    }
  }

  /**
   * Returns the log start offset without a confirmation, because an outdated answer only causes
   * another request.
   */
  private void listOffsets(ReplicaInput.Asked ask, ListOffsetsRequest request, Step step) {
    if (!ask.internal()) {
      // A follower's standby may wait for it. It applies the records during the check.
      leader.pushHighWatermark(step);
    }
    if (request.position() == Position.EARLIEST
        || request.position() == Position.EARLIEST_LOCAL
        || !isCurrent(request)
        || !leader.knowsLatest()) {
      leader.listOffsets(ask.token(), request, step);
    } else if (ask.internal()) {
      leadership.confirm(ask, later -> leader.listOffsets(ask.token(), request, later), step);
    } else {
      leadership.confirm(
          ask,
          later -> {
            leader.pushHighWatermark(later);
            leader.listOffsets(ask.token(), request, later);
          },
          step);
    }
  }

  private boolean isCurrent(ReplicaRequest<?> request) {
    return leader.checkEpoch(request.leaderEpoch()) == ErrorCode.NONE;
  }

  @Override
  public void answered(long requestId, ReplicaResponse response, Step step) {
    if (response instanceof OffsetsForLeaderEpochResponse confirmation) {
      leadership.answered(requestId, confirmation, step);
    } else if (response instanceof TransactionResponse verification) {
      transactions.answered(requestId, verification, step);
      leader.answerDelayed(step);
      compareDisks(step);
    } else if (!(response instanceof FetchResponse)) {
      // A FetchResponse is a late answer to this replica's time as a follower.
      throw new IllegalArgumentException("unexpected answer " + response);
    }
  }

  @Override
  public long highWatermark() {
    return leader.highWatermark();
  }

  @Override
  public void persisted(LogEvent event, Step step) {
    if (event instanceof LeaderEpochStarted started && started.epoch() == leader.epoch()) {
      leader.epochStarted();
    }
    ownDisk.persisted(event);
    diskReported = false;
    pendingProduces.persisted(event);
    parked.persisted(step);
    pendingProduces.flush(step);
    // After the append, which a stream of deletions would otherwise starve.
    logStart.persisted(step);
    advance(step);
  }

  void checkRetention(ReplicaInput.CheckRetention check, Step step) {
    if (leader.isStarted()) {
      logStart.checkRetention(isr.view().topic(), check, step);
    }
  }

  /** Null without an object store. */
  Uploads uploads() {
    return uploads;
  }

  /** Uploads the records below this offset without the usual delay, and whatever else is due. */
  void uploadUpTo(long offset, Step step) {
    if (uploads != null) {
      uploads.request(offset);
      uploads.advance(isr.view().topic(), step);
    }
  }

  void archiveUsed(ReplicaInput.ArchiveUsed result, Step step) {
    if (uploads.ended(result, step)) {
      logStart.uploaded(isr.view().topic(), step);
      leader.answerDelayed(step);
    }
  }

  private void deleteRecords(ReplicaInput.Asked ask, DeleteRecordsRequest request, Step step) {
    if (isr.view().topic().internal() && !ask.internal()) {
      step.answer(
          ask.token(),
          DeleteRecordsResponse.failed(ErrorCode.INVALID_TOPIC_EXCEPTION, leader.currentLeader()));
      return;
    }
    boolean needsLatest = request.offset() == -1 || request.offset() > leader.highWatermark();
    if (!needsLatest || !isCurrent(request)) {
      logStart.delete(ask.token(), request, step);
    } else if (leader.knowsLatest()) {
      leadership.confirm(ask, later -> logStart.delete(ask.token(), request, later), step);
    } else {
      step.answer(
          ask.token(),
          DeleteRecordsResponse.failed(ErrorCode.OFFSET_NOT_AVAILABLE, leader.currentLeader()));
    }
  }

  private void advance(Step step) {
    isr.maybeRecover(leader, step);
    leader.advance(step);
    compareDisks(step);
    pendingProduces.advanced(step);
  }

  /** Acts when one replica, a follower or this leader, holds up what the others already have. */
  private void compareDisks(Step step) {
    if (slow.maybeRemoveLate(leader, writer, step)) {
      leader.advance(step);
      expand(step);
      pendingProduces.advanced(step);
    }
    reportDiskAt = Long.MAX_VALUE;
    if (ownDisk.lags(slow.slowestEnd(leader), step.now()) && !diskReported) {
      long due = ownDisk.slowSince() + settings.flushTimeMaxMs() * ReplicaSettings.NANOS_PER_MS;
      if (step.now() >= due) {
        diskReported = true;
        step.add(new ReplicaEffect.DiskIsSlow());
      } else {
        reportDiskAt = due;
      }
    }
  }

  /** Applies metadata with the same leader epoch, and keeps what is known about the followers. */
  @Override
  public void viewChanged(PartitionView newer, Step step) {
    if (newer.state().partitionEpoch() > isr.view().state().partitionEpoch()) {
      isr.adopt(newer);
    } else if (newer.state().partitionEpoch() == isr.view().state().partitionEpoch()) {
      isr.peersChanged(newer);
    } else {
      return;
    }
    leadership.membersChanged(step);
    logStart.confirm(step);
    expand(step);
    advance(step);
  }

  /**
   * Checks waiting followers again after a proposal is decided. One may be eligible now, and its
   * next fetch may come only seconds later.
   */
  private void expand(Step step) {
    long endOffset = writer.log().endOffset();
    for (int replica : isr.view().state().replicas()) {
      FollowerProgress progress = leader.followers().get(replica);
      if (progress != null && isr.isFollowing(progress, endOffset, step.now())) {
        isr.maybeExpand(replica, leader, step);
      }
    }
  }

  void isrAnswered(long requestId, ErrorCode error, PartitionState state, Step step) {
    PartitionState accepted = isr.answered(requestId, error, state, step.now());
    if (accepted != null && accepted.leaderEpoch() == leader.epoch()) {
      viewChanged(isr.view().with(accepted), step);
    } else {
      advance(step);
    }
  }

  @Override
  public void timePassed(Step step) {
    if (step.now() >= nextLagCheck) {
      nextLagCheck = step.now() + lagCheckNanos();
      isr.maybeShrink(leader, writer.log().endOffset(), step);
    }
    hold.timePassed(step.now());
    isr.timePassed(leader, step);
    pendingProduces.timePassed(step);
    transactions.timePassed(step);
    leadership.timePassed(step);
    parked.timePassed(step);
    logStart.confirm(step);
    advance(step);
  }

  private long lagCheckNanos() {
    return settings.lagTimeMaxMs() * ReplicaSettings.NANOS_PER_MS / 2;
  }

  @Override
  public long nextDeadline(long now) {
    long silence = isr.nextSilence(leader.followers(), writer.log().endOffset(), now);
    long lag =
        Math.min(parked.allAreAtTheEnd() ? Long.MAX_VALUE : nextLagCheck, parked.nextDeadline());
    lag = Math.min(lag, slow.nextDeadline());
    lag = uploads == null ? lag : Math.min(lag, uploads.nextDeadline());
    return Math.min(
        Math.min(
            Math.min(
                Math.min(Math.min(lag, hold.nextDeadline()), silence),
                Math.min(ownDisk.nextDeadline(), reportDiskAt)),
            Math.min(isr.nextDeadline(), transactions.nextDeadline())),
        Math.min(
            Math.min(pendingProduces.nextDeadline(), leadership.nextDeadline()),
            Math.min(logStart.nextDeadline(), leader.nextDeadline(now))));
  }

  @Override
  public void end(CurrentLeader next, String message, Step step) {
    ErrorCode error = ErrorCode.NOT_LEADER_OR_FOLLOWER;
    leader.end(error, step);
    logStart.end(error, step);
    leadership.end(error, step);
    transactions.end(error, message, step);
    pendingProduces.end(error, message, step);
  }
}
