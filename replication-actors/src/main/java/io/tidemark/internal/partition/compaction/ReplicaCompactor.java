package io.tidemark.internal.partition.compaction;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.CompactionSettings;
import io.tidemark.internal.partition.compaction.CompactionPass.Outcome;
import io.tidemark.internal.partition.compaction.CompactionSchedule.Purpose;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.replica.CompactResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.leader.FollowerProgress;
import io.tidemark.internal.replication.throttle.CompactionPermit;
import io.tidemark.internal.retry.Backoff;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Starts and supervises log compaction on one replica. Leaders and followers compact their logs
 * independently.
 *
 * <p>A run ({@link CompactionPass}) is due when the {@link CompactionSchedule} says so or an
 * operator requests it. It may have to wait for lagging replicas, for uploads to the backup store,
 * or for another partition's run on this node. Failed runs are retried with a backoff, and overdue
 * runs appear in the replica's status.
 */
public final class ReplicaCompactor {

  /**
   * How long a pass that only frees space waits for an out-of-sync replica, which would afterwards
   * have to copy the whole log.
   */
  private static final long OUT_OF_SYNC_WAIT_MS = HOURS.toMillis(1);

  private static final int MAX_WAITING = 100;
  private static final long NOT_DUE = Long.MAX_VALUE;

  /**
   * An operator's request to compact the log.
   *
   * @param endOffset the log end offset when the request arrived. A pass that began below it may
   *     miss a tombstone, and so does not fulfil the request
   */
  private record Request(long token, long endOffset) {}

  private final LogWriter writer;
  private final CompactionPermit permit;
  private final Runnable wakeUp;
  private final long checkIntervalMs;

  /** The requests that wait for a pass, oldest first. */
  private final Deque<Request> waiting = new ArrayDeque<>();

  private final FollowerCatchUpDetector catchUps = new FollowerCatchUpDetector();

  /** The partition's metadata; null until the first call of {@link #advance}. */
  private @Nullable PartitionView view;

  private long highWatermark;

  /** The offset of the latest {@link ReplicaInput.LimitCompaction}; −1 until one has arrived. */
  private long readerLimit = -1;

  private long noLagBytes;

  /** Decides when a pass is due; null while the topic is not compacted. */
  private @Nullable CompactionSchedule schedule;

  private UploadCompactionLimit uploads = UploadCompactionLimit.NONE;

  /**
   * Whether disk space was short at the last check. A pass then waits only briefly for uploads, and
   * not at all for lagging replicas.
   */
  private boolean needsSpace;

  /** The running pass; null if there is none. */
  private @Nullable CompactionPass pass;

  private boolean passIsRequested;

  /** Whether the running pass has given the node's permit to other partitions. */
  private boolean hasYielded;

  /**
   * Whether a step of an abandoned pass is still running. No new pass starts meanwhile, so that a
   * hanging disk ties up at most one thread.
   */
  private boolean awaitsStep;

  private long nextCheckNanos;
  private long checkedBytes;

  /**
   * The wall clock minus the monotonic clock at the last check. Like the times below, it is in ms.
   */
  private long wallClockOffsetMs;

  private boolean knowsTime;
  private long dueSinceMs = NOT_DUE;
  private long retryAtMs;
  private final Backoff backoffMs = new Backoff(SECONDS.toMillis(1), MINUTES.toMillis(10));

  /**
   * An earlier log end offset whose records were not all ready for compaction. Together with the
   * time when it was sampled, it reveals a stuck transaction, commit or upload.
   */
  private long unstableOffset;

  private long unstableSinceMs;
  private CompactionStatus status = CompactionStatus.NONE;

  /**
   * Creates a compactor, which stays idle until the first call of {@link #advance}.
   *
   * @param wakeUp causes a {@link ReplicaInput.CheckCompaction} when the permit passes to this
   *     replica
   */
  public ReplicaCompactor(
      LogWriter writer, CompactionPermit permit, Runnable wakeUp, long checkIntervalMs) {
    this.writer = writer;
    this.permit = permit;
    this.wakeUp = wakeUp;
    this.checkIntervalMs = checkIntervalMs;
  }

  public CompactionStatus status() {
    return status;
  }

  /**
   * Returns the offset from which a reader on this node still needs the uncompacted records, or
   * {@link Long#MAX_VALUE} if there is no such reader.
   */
  private long readerLimit() {
    return readerLimit < 0 ? Long.MAX_VALUE : readerLimit;
  }

  /** Sets how far the log has been uploaded, beyond which it is normally not compacted. */
  public void setUploadLimit(UploadCompactionLimit uploadLimit) {
    uploads = uploadLimit;
  }

  /** Returns the offset up to which a pass waits for an upload; 0 for none. */
  public long awaitedUploadOffset() {
    return pass == null
        ? 0
        : Math.min(pass.awaitedUploadOffset(), writer.log().lastStableOffset(highWatermark));
  }

  /**
   * Continues the running pass and schedules checks. Call this after every input to the replica.
   */
  public void advance(
      PartitionView newView,
      long newHighWatermark,
      ReplicaInput.LimitCompaction newLimit,
      ReplicaStep step) {
    if (readerLimit < 0 && newLimit.offset() >= 0) {
      nextCheckNanos = step.now();
    }
    readerLimit = newLimit.offset();
    noLagBytes = newLimit.noLagBytes();
    view = newView;
    highWatermark = newHighWatermark;
    CompactionSettings settings =
        view.restore().retentionPaused() ? null : view.topic().compaction();
    if (!Objects.equals(settings, schedule == null ? null : schedule.settings())) {
      configure(settings, step);
    }
    if (pass != null && pass.outcome() == null) {
      advancePass(pass, step);
    }
    if (pass != null && pass.outcome() != null) {
      completePass(pass.outcome(), step);
    }
    LogState log = writer.log();
    if (pass == null
        && log.compaction().runningPass() != null
        && !writer.hasPendingCompactionEvent()) {
      writer.write(new LogEvent.CompactionStopped(), step);
    }
    if (schedule == null) {
      failRequests(
          ErrorCode.INVALID_CONFIG,
          view.restore().retentionPaused()
              ? "the topic was restored; finish the restore first"
              : "the topic is not compacted; set its cleanup policy to compact",
          step);
    } else if (step.now() >= nextCheckNanos
        || log.appendedBytes() - checkedBytes >= CompactionSchedule.SMALL_PASS_BYTES) {
      nextCheckNanos = step.now() + checkIntervalNanos();
      checkedBytes = log.appendedBytes();
      step.add(new ReplicaEffect.CheckCompaction());
    }
  }

  /**
   * Continues the running pass. While it waits for an upload, it yields the node's permit to other
   * partitions, and it is abandoned if compaction becomes urgent.
   */
  private void advancePass(CompactionPass running, ReplicaStep step) {
    if (!hasYielded || running.isParked()) {
      running.advance(observe(step), highWatermark, readerLimit(), uploads, step);
    }
    if (running.isParked() && isUrgent()) {
      dropPass();
    } else if (running.isParked()) {
      hasYielded = true;
      permit.release(this);
    } else if (hasYielded && permit.tryAcquire(this, wakeUp)) {
      hasYielded = false;
      advancePass(running, step);
    }
  }

  private long checkIntervalNanos() {
    return MILLISECONDS.toNanos(Math.min(checkIntervalMs, schedule().erasureDeadline().retryMs()));
  }

  /**
   * Applies changed compaction settings, and abandons the running pass. Null disables compaction.
   */
  private void configure(@Nullable CompactionSettings settings, ReplicaStep step) {
    if (settings == null) {
      schedule = null;
    } else {
      long nowMs = NANOSECONDS.toMillis(step.now());
      schedule = new CompactionSchedule(settings, view().topic().internal(), writer.log(), nowMs);
    }
    dropPass();
    dueSinceMs = NOT_DUE;
    retryAtMs = 0;
    nextCheckNanos = step.now();
    updateStatus(/* failure= */ null, /* passes= */ 0, /* freedBytes= */ 0, /* deadBytes= */ 0);
  }

  public long nextDeadline() {
    if (schedule == null) {
      return NEVER;
    }
    // A pass that waits to get the node's permit back cannot act on its own deadline.
    if (pass == null || (hasYielded && !pass.isParked())) {
      return nextCheckNanos;
    }
    return Math.min(nextCheckNanos, pass.nextDeadline());
  }

  /**
   * Queues an operator's request to compact the log, which gets its response when a pass has
   * covered the current records. If too many requests wait, the oldest one fails.
   */
  public void handleCompactRequest(long token, ReplicaStep step) {
    if (waiting.size() == MAX_WAITING) {
      respond(waiting.poll(), ErrorCode.REQUEST_TIMED_OUT, "the pass has not ended yet", 0, step);
    }
    waiting.add(new Request(token, writer.log().endOffset()));
    nextCheckNanos = step.now();
  }

  /**
   * Starts a pass if one is due and nothing prevents it, and updates the status of overdue
   * compaction.
   *
   * @param followers empty unless this replica leads
   */
  public void maybeStartPass(
      ReplicaInput.CheckCompaction check,
      Map<Integer, FollowerProgress> followers,
      ReplicaStep step) {
    if (schedule == null) {
      return;
    }
    knowsTime = check.wallClockMs() > 0;
    wallClockOffsetMs = check.wallClockMs() - NANOSECONDS.toMillis(step.now());
    needsSpace =
        check.disk().nearlyFull() || check.disk().freeBytes() < 2 * writer.log().liveBytes();
    LogObservation observation = observe(step);
    if (observation.now() < schedule.cooldownEndMs()) {
      nextCheckNanos = Math.min(nextCheckNanos, MILLISECONDS.toNanos(schedule.cooldownEndMs()));
    }
    if (pass == null
        && !writer.hasPendingCompactionEvent()
        && schedule.erasureDeadline().isMissing(observation)) {
      writer.write(
          new LogEvent.CompactionRecorded(
              observation.log().compaction().passEndSequenceNr(),
              observation.history().scan(),
              schedule.erasureDeadline().initialProgress(observation)),
          step);
    }
    catchUps.observe(followers, view().state().isr(), observation.now());
    boolean isDue =
        pass != null
            || !waiting.isEmpty()
            || status.failure() != null
            || schedule.isDue(observation, check.disk());
    dueSinceMs = isDue ? Math.min(dueSinceMs, observation.now()) : NOT_DUE;
    String obstacle = null;
    if (pass != null) {
      obstacle = "the pass is still running";
    } else if (!isDue) {
      permit.release(this);
    } else {
      obstacle = findObstacle(observation, check.disk(), step);
      if (obstacle == null) {
        obstacle = tryStartPass(check.salt(), step);
      } else {
        permit.release(this);
      }
    }
    reportOverdue(observation, obstacle);
  }

  /** Captures the log's state and the current time for the schedule's decisions. */
  private LogObservation observe(ReplicaStep step) {
    LogState log = writer.log();
    long now = NANOSECONDS.toMillis(step.now());
    return new LogObservation(
        log,
        Math.min(readerLimit(), stableOffset()),
        noLagBytes,
        now,
        knowsTime ? now + wallClockOffsetMs : 0);
  }

  /** Returns whether disk space is short or an operator is waiting for compaction. */
  private boolean isUrgent() {
    return needsSpace || !waiting.isEmpty();
  }

  /**
   * Returns how far the log can be compacted: up to the last stable offset and, unless compaction
   * is urgent, only as far as it has been uploaded.
   */
  private long stableOffset() {
    long stable = writer.log().lastStableOffset(highWatermark);
    return isUrgent()
        ? stable
        : Math.min(stable, Math.max(writer.log().startOffset(), uploads.archived().stableOffset()));
  }

  /**
   * Returns why a due pass cannot start, or null if it can. If the reason is unlikely to pass soon,
   * it also fails the operators' waiting requests.
   */
  private @Nullable String findObstacle(
      LogObservation observation, ReplicaInput.DiskSpace disk, ReplicaStep step) {
    if (highWatermark < observation.log().compaction().highWatermark()) {
      String reason = "the replica is still catching up with its leader";
      failRequests(ErrorCode.NOT_LEADER_OR_FOLLOWER, reason, step);
      return reason;
    }
    if (view().topic().internal() && readerLimit < 0) {
      String reason = "the node has not loaded the journal or the state machines of this partition";
      failRequests(ErrorCode.NOT_LEADER_OR_FOLLOWER, reason, step);
      return reason;
    }
    if (awaitsStep) {
      return "a read of the last pass has not ended";
    }
    if (!waiting.isEmpty()) {
      return null;
    }
    boolean waitsForBase = uploads.isUploadingBase() && !disk.nearlyFull();
    boolean waitsForUpload = !needsSpace && !uploads.allows(observation.log(), 0);
    if (waitsForBase || waitsForUpload) {
      return "the cleaned log is being uploaded";
    }
    if (observation.now() < retryAtMs) {
      nextCheckNanos = Math.min(nextCheckNanos, MILLISECONDS.toNanos(retryAtMs));
      return "the last pass failed: " + status.failure();
    }
    boolean inSync = view().state().isr().containsAll(view().state().replicas());

    boolean isDueOnlyForDeadline =
        schedule().erasureDeadline().isDue(observation)
            && !schedule().isDueForSpace(observation, disk);
    boolean waitsForReplica =
        schedule().mayWait(observation)
            && (observation.now() - dueSinceMs < OUT_OF_SYNC_WAIT_MS || isDueOnlyForDeadline);
    boolean mayWait =
        !needsSpace && (waitsForReplica || catchUps.isAnyAdvancing(observation.now()));
    return !inSync && mayWait ? "a replica is out of sync" : null;
  }

  /**
   * Starts a pass if this replica gets the node's permit. Returns the explanation to show in the
   * status if compaction becomes overdue.
   */
  private String tryStartPass(UUID salt, ReplicaStep step) {
    if (!permit.tryAcquire(this, wakeUp)) {
      return "the node is cleaning other partitions";
    }
    if (writer.hasPendingCompactionEvent()) {
      nextCheckNanos = Math.min(nextCheckNanos, step.now() + MILLISECONDS.toNanos(5));
      return "a write of the last pass has not ended";
    }
    passIsRequested = !waiting.isEmpty();
    LogObservation observation = observe(step);
    Purpose purpose = passIsRequested ? Purpose.REQUEST : schedule().purpose(observation);
    pass = new CompactionPass(writer, schedule(), permit.sizes(), salt, purpose, isUrgent());
    pass.start(observation.wallClockMs(), step);
    return "the pass is still running";
  }

  /**
   * Gives the result of a compaction step to the running pass, or drops it if the pass was
   * abandoned.
   */
  public void handleStepResult(ReplicaInput.CompactionStepCompleted result, ReplicaStep step) {
    awaitsStep = false;
    if (pass != null && pass.outcome() == null) {
      pass.handleStepResult(result, step);
    }
  }

  /**
   * Continues the running pass after a write to the log, and discards the last scan if that write
   * has truncated the log.
   *
   * @param before the log's state before this event
   */
  public void handlePersisted(LogEvent event, LogState before, ReplicaStep step) {
    if (pass != null && pass.outcome() == null) {
      pass.handlePersisted(event, before, step);
    }
    if (event instanceof LogEvent.CompactionRecorded) {
      // Check again now, because no pass could start while this event was being written.
      nextCheckNanos = step.now();
    }
    if (schedule != null
        && (writer.log().endOffset() < before.endOffset()
            || event instanceof LogEvent.LogRestarted)) {
      // The truncation invalidates the last scan, because different records will reuse the scanned
      // offsets.
      schedule.resetFrom(writer.log());
      unstableOffset = 0;
      failRequests(ErrorCode.NOT_LEADER_OR_FOLLOWER, "the replica has truncated its log", step);
    }
  }

  /**
   * Releases the node's permit after a pass, updates the status, and responds to waiting requests.
   * A failed pass is retried after a backoff.
   */
  private void completePass(Outcome outcome, ReplicaStep step) {
    dropPass();
    nextCheckNanos = step.now() + checkIntervalNanos();
    if (outcome instanceof Outcome.Done done) {
      dueSinceMs = NOT_DUE;
      backoffMs.reset();
      retryAtMs = 0;
      nextCheckNanos = step.now();
      updateStatus(/* failure= */ null, /* passes= */ 1, done.freedBytes(), done.deadBytes());
      step.add(
          ReplicaEffect.Report.info("a cleaning pass freed %s bytes".formatted(done.freedBytes())));
      while (passIsRequested
          && !waiting.isEmpty()
          && waiting.peek().endOffset() <= done.coveredEndOffset()) {
        respond(waiting.poll(), ErrorCode.NONE, "", done.freedBytes(), step);
      }
    } else if (outcome instanceof Outcome.Failed failed) {
      retryAtMs = NANOSECONDS.toMillis(step.now()) + backoffMs.nextDelay();
      nextCheckNanos = step.now();
      updateStatus(failed.reason(), /* passes= */ 0, /* freedBytes= */ 0, status.deadBytes());
      step.add(
          ReplicaEffect.Report.warning(
              "compaction failed, and is retried in %s s; no record is lost: %s"
                  .formatted(MILLISECONDS.toSeconds(backoffMs.lastDelay()), failed.reason())));
      failRequests(ErrorCode.KAFKA_STORAGE_ERROR, failed.reason(), step);
    } else if (!(outcome instanceof Outcome.Obsolete)) {
      throw new IllegalArgumentException("unknown outcome " + outcome);
    }
  }

  /** Adds the result of a pass to the status, and clears any report of overdue compaction. */
  private void updateStatus(@Nullable String failure, int passes, long freedBytes, long deadBytes) {
    status =
        new CompactionStatus(
            failure,
            0,
            null,
            status.passes() + passes,
            status.freedBytes() + freedBytes,
            writer.log().compaction().bytes(),
            writer.log().liveBytes(),
            deadBytes);
  }

  /** Records in the status for how long compaction has been overdue, and why. */
  private void reportOverdue(LogObservation observation, @Nullable String obstacle) {
    long stable = stableOffset();
    if (stable >= unstableOffset) {
      unstableOffset = observation.log().endOffset();
      unstableSinceMs = observation.now();
    }
    CompactionSettings settings = schedule().settings();
    long sinceMs = dueSinceMs;
    String reason = obstacle;
    if (settings.hasMaxLag() && unstableSinceMs < Math.min(sinceMs, observation.now())) {
      sinceMs = unstableSinceMs;
      reason =
          (stable < observation.log().lastStableOffset(highWatermark)
                  ? "the record at offset %s is not uploaded"
                  : "the record at offset %s is not committed, or its transaction is open")
              .formatted(stable);
    }
    long allowedMs =
        settings.hasMaxLag() ? Math.max(1_000, settings.maxLagMs() / 2) : 2 * OUT_OF_SYNC_WAIT_MS;
    long overdueMs =
        Math.max(0, observation.now() - Math.min(sinceMs, observation.now()) - allowedMs);
    overdueMs = Math.max(overdueMs, schedule().erasureDeadline().overdueMs(observation));
    if (overdueMs > 0 && reason == null) {
      if (readerLimit() < stable) {
        reason =
            "this node's copy of the state has not read the record at offset %s"
                .formatted(readerLimit());
      } else {
        reason = "the last pass could not erase everything, and another one will follow";
      }
    }
    status =
        new CompactionStatus(
            status.failure(),
            overdueMs,
            overdueMs > 0 ? reason : null,
            status.passes(),
            status.freedBytes(),
            observation.log().compaction().bytes(),
            observation.log().liveBytes(),
            status.deadBytes());
  }

  /**
   * Drops the running pass, if any, and releases the node's permit so that other replicas can
   * compact.
   */
  public void dropPass() {
    awaitsStep |= pass != null && pass.isWorking();
    hasYielded = false;
    pass = null;
    permit.release(this);
  }

  /** Responds to all waiting requests with an error. */
  public void failRequests(ErrorCode error, String reason, ReplicaStep step) {
    while (!waiting.isEmpty()) {
      respond(waiting.poll(), error, reason, 0, step);
    }
  }

  private void respond(
      Request request, ErrorCode error, String reason, long freedBytes, ReplicaStep step) {
    CurrentLeader leader = new CurrentLeader(view().state().leader(), view().state().leaderEpoch());
    step.respond(
        request.token(),
        new CompactResponse(error, reason, freedBytes, writer.log().liveBytes(), leader));
  }

  private PartitionView view() {
    if (view == null) {
      throw new IllegalStateException("compaction cannot begin before the first metadata");
    }
    return view;
  }

  private CompactionSchedule schedule() {
    if (schedule == null) {
      throw new IllegalStateException("only a compacted topic has passes");
    }
    return schedule;
  }
}
