package io.tidemark.internal.replica.compaction;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.CompactionSettings;
import io.tidemark.internal.protocol.replica.CompactResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.replica.compaction.CleaningPass.Outcome;
import io.tidemark.internal.replica.compaction.CompactionSchedule.Purpose;
import io.tidemark.internal.replica.model.PartitionView;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.leader.FollowerProgress;
import io.tidemark.internal.replication.throttle.CleanerPermit;
import io.tidemark.internal.retry.Backoff;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/**
 * Starts and supervises log compaction on one replica. Leaders and followers compact their logs
 * independently.
 *
 * <p>A run ({@link CleaningPass}) is due when the {@link CompactionSchedule} says so or an operator
 * requests it. It may have to wait for lagging replicas, for uploads to the backup store, or for
 * another partition's run on this node. Failed runs are retried with a backoff, and overdue runs
 * appear in the replica's status.
 */
public final class ReplicaCompactor {
  private static final long MS = ReplicaSettings.NANOS_PER_MS;

  /**
   * How long a pass that only frees space waits for an out-of-sync replica, which would afterwards
   * have to copy the whole log.
   */
  private static final long OUT_OF_SYNC_WAIT_MS = 3_600_000;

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
  private final CleanerPermit permit;
  private final long checkIntervalMs;

  /** The requests that wait for a pass, oldest first. */
  private final Deque<Request> waiting = new ArrayDeque<>();

  private final FollowerCatchUpDetector catchUps = new FollowerCatchUpDetector();

  private PartitionView view;
  private long highWatermark;

  /** The offset of the latest {@link ReplicaInput.LimitCompaction}; −1 until one has arrived. */
  private long limit = -1;

  private long noLagBytes;

  /** Null while the topic is not compacted. */
  private CompactionSchedule schedule;

  private UploadCompactionLimit uploads = UploadCompactionLimit.NONE;

  /**
   * Whether disk space was short at the last check. A pass then waits only briefly for uploads, and
   * not at all for lagging replicas.
   */
  private boolean needsSpace;

  private CleaningPass pass;
  private boolean passIsRequested;

  /** Whether the running pass has given the node's permit to other partitions. */
  private boolean hasYielded;

  /**
   * Whether a cleaner step of an abandoned pass is still running. No new pass starts meanwhile, so
   * that a hanging disk ties up at most one thread.
   */
  private boolean awaitsStep;

  private long nextCheckNanos;
  private long checkedBytes;

  /**
   * The wall clock minus the monotonic clock at the last check. Like the times below, it is in ms.
   */
  private long clockDifference;

  private boolean knowsTime;
  private long dueSince = NOT_DUE;
  private long retryAt;
  private final Backoff backoffMs = new Backoff(1_000, 600_000);

  /**
   * An earlier log end offset whose records were not all ready for compaction. Together with the
   * time when it was sampled, it reveals a stuck transaction, commit or upload.
   */
  private long unstableOffset;

  private long unstableSince;
  private CompactionStatus status = CompactionStatus.NONE;

  public ReplicaCompactor(LogWriter writer, CleanerPermit permit, long checkIntervalMs) {
    this.writer = writer;
    this.permit = permit;
    this.checkIntervalMs = checkIntervalMs;
  }

  public CompactionStatus status() {
    return status;
  }

  private long limit() {
    return limit < 0 ? Long.MAX_VALUE : limit;
  }

  public void limitBy(UploadCompactionLimit newer) {
    uploads = newer;
  }

  /** The offset up to which a pass waits for an upload; 0 for none. */
  public long awaitedUpload() {
    return pass == null
        ? 0
        : Math.min(pass.awaitedUpload(), writer.log().lastStableOffset(highWatermark));
  }

  /**
   * Continues the running pass and schedules checks. Call this after every input to the replica.
   */
  public void advance(
      PartitionView newView,
      long newHighWatermark,
      ReplicaInput.LimitCompaction newLimit,
      ReplicaStep step) {
    if (limit < 0 && newLimit.offset() >= 0) {
      nextCheckNanos = step.now();
    }
    limit = newLimit.offset();
    noLagBytes = newLimit.noLagBytes();
    view = newView;
    highWatermark = newHighWatermark;
    CompactionSettings settings = view.restore().kept() ? null : view.topic().compaction();
    if (!Objects.equals(settings, schedule == null ? null : schedule.settings())) {
      configure(settings, step);
    }
    if (pass != null && pass.outcome() == null) {
      advancePass(step);
    }
    if (pass != null && pass.outcome() != null) {
      ended(pass.outcome(), step);
    }
    LogState log = writer.log();
    if (pass == null && log.cleaning().running() != null && !writer.hasCleanerEvent()) {
      writer.write(new LogEvent.CleaningStopped(), step);
    }
    if (schedule == null) {
      fail(
          ErrorCode.INVALID_CONFIG,
          view.restore().kept()
              ? "the topic was restored; finish the restore first"
              : "the topic is not compacted; set its cleanup policy to compact",
          step);
    } else if (step.now() >= nextCheckNanos
        || log.bytes() - checkedBytes >= CompactionSchedule.SMALL_PASS_BYTES) {
      nextCheckNanos = step.now() + intervalNanos();
      checkedBytes = log.bytes();
      step.add(new ReplicaEffect.CheckCompaction());
    }
  }

  /**
   * Continues the running pass. While it waits for an upload, it yields the node's permit to other
   * partitions, and it is abandoned if compaction becomes urgent.
   */
  private void advancePass(ReplicaStep step) {
    if (!hasYielded || pass.isParked()) {
      pass.advance(observe(step), highWatermark, limit(), uploads, step);
    }
    if (pass.isParked() && isUrgent()) {
      releaseTurn();
    } else if (pass.isParked()) {
      hasYielded = true;
      permit.leave(this);
    } else if (hasYielded) {
      long wait = permit.await(this);
      hasYielded = wait > 0;
      if (hasYielded) {
        nextCheckNanos = Math.min(nextCheckNanos, step.now() + wait);
      } else {
        advancePass(step);
      }
    }
  }

  private long intervalNanos() {
    return Math.min(checkIntervalMs, schedule.deadline().retryMs()) * MS;
  }

  private void configure(CompactionSettings settings, ReplicaStep step) {
    schedule =
        settings == null
            ? null
            : new CompactionSchedule(
                settings, view.topic().internal(), writer.log(), step.now() / MS);
    releaseTurn();
    dueSince = NOT_DUE;
    retryAt = 0;
    nextCheckNanos = step.now();
    report(null, 0, 0, 0);
  }

  public long nextDeadline() {
    return schedule == null
        ? Long.MAX_VALUE
        : Math.min(
            nextCheckNanos,
            pass == null || hasYielded && !pass.isParked() ? Long.MAX_VALUE : pass.nextDeadline());
  }

  public void request(long token, ReplicaStep step) {
    if (waiting.size() == MAX_WAITING) {
      answer(waiting.poll(), ErrorCode.REQUEST_TIMED_OUT, "the pass has not ended yet", 0, step);
    }
    waiting.add(new Request(token, writer.log().endOffset()));
    nextCheckNanos = step.now();
  }

  /**
   * @param followers empty unless this replica leads
   */
  public void check(
      ReplicaInput.CheckCompaction check,
      Map<Integer, FollowerProgress> followers,
      ReplicaStep step) {
    if (schedule == null) {
      return;
    }
    knowsTime = check.wallClockMs() > 0;
    clockDifference = check.wallClockMs() - step.now() / MS;
    needsSpace =
        check.disk().nearlyFull() || check.disk().freeBytes() < 2 * writer.log().liveBytes();
    LogObservation observation = observe(step);
    if (observation.now() < schedule.restEndsAt()) {
      nextCheckNanos = Math.min(nextCheckNanos, schedule.restEndsAt() * MS);
    }
    if (pass == null && !writer.hasCleanerEvent() && schedule.deadline().isMissing(observation)) {
      writer.write(
          new LogEvent.CleaningRecorded(
              observation.log().cleaning().pass(),
              observation.history().scan(),
              schedule.deadline().started(observation)),
          step);
    }
    catchUps.look(followers, view.state().isr(), observation.now());
    boolean due =
        pass != null
            || !waiting.isEmpty()
            || status.failure() != null
            || schedule.isDue(observation, check.disk());
    dueSince = due ? Math.min(dueSince, observation.now()) : NOT_DUE;
    String obstacle =
        pass != null
            ? "the pass is still running"
            : due ? obstacle(observation, check.disk(), step) : null;
    if (pass == null && (!due || obstacle != null)) {
      permit.leave(this);
    } else if (pass == null) {
      obstacle = startInTurn(check.salt(), step);
    }
    reportOverdue(observation, obstacle);
  }

  private LogObservation observe(ReplicaStep step) {
    LogState log = writer.log();
    long now = step.now() / MS;
    return new LogObservation(
        log,
        Math.min(limit(), stableOffset()),
        noLagBytes,
        now,
        knowsTime ? now + clockDifference : 0);
  }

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

  /** Why a due pass cannot start; null if it can. */
  private String obstacle(LogObservation observation, ReplicaInput.Disk disk, ReplicaStep step) {
    if (highWatermark < observation.log().cleaning().highWatermark()) {
      String reason = "the replica is still catching up with its leader";
      fail(ErrorCode.NOT_LEADER_OR_FOLLOWER, reason, step);
      return reason;
    }
    if (view.topic().internal() && limit < 0) {
      String reason = "the node has not loaded the journal or the state machines of this partition";
      fail(ErrorCode.NOT_LEADER_OR_FOLLOWER, reason, step);
      return reason;
    }
    if (awaitsStep) {
      return "a read of the last pass has not ended";
    }
    if (observation.log().hasRemotePart()) {
      String reason = "the topic was tiered, and has records that are only in the object store";
      fail(ErrorCode.INVALID_REQUEST, reason, step);
      return reason;
    }
    if (!waiting.isEmpty()) {
      return null;
    }
    if (uploads.isUploadingBase() && !disk.nearlyFull()
        || !needsSpace && !uploads.allows(observation.log(), 0)) {
      return "the cleaned log is being uploaded";
    }
    if (observation.now() < retryAt) {
      nextCheckNanos = Math.min(nextCheckNanos, retryAt * MS);
      return "the last pass failed: " + status.failure();
    }
    boolean inSync = view.state().isr().containsAll(view.state().replicas());

    boolean waitsForDown =
        schedule.mayWait(observation)
            && (observation.now() - dueSince < OUT_OF_SYNC_WAIT_MS
                || schedule.deadline().isDue(observation)
                    && !schedule.isDueForSpace(observation, disk));
    boolean mayWait = !needsSpace && (waitsForDown || catchUps.isAnyAdvancing(observation.now()));
    return !inSync && mayWait ? "a replica is out of sync" : null;
  }

  private String startInTurn(UUID salt, ReplicaStep step) {
    long wait = permit.await(this);
    if (wait > 0 || writer.hasCleanerEvent()) {
      nextCheckNanos = Math.min(nextCheckNanos, step.now() + Math.max(wait, 5 * MS));
      return "the node is cleaning other partitions";
    }
    passIsRequested = !waiting.isEmpty();
    LogObservation observation = observe(step);
    Purpose purpose = passIsRequested ? Purpose.REQUEST : schedule.purpose(observation);
    pass = new CleaningPass(writer, schedule, permit.sizes(), salt, purpose, isUrgent());
    pass.start(observation.wallClockMs(), step);
    return "the pass is still running";
  }

  public void cleaned(ReplicaInput.Cleaned result, ReplicaStep step) {
    awaitsStep = false;
    if (pass != null && pass.outcome() == null) {
      pass.cleaned(result, step);
    }
  }

  /**
   * @param before the log's state before this event
   */
  public void persisted(LogEvent event, LogState before, ReplicaStep step) {
    if (pass != null && pass.outcome() == null) {
      pass.persisted(event, before, step);
    }
    if (event instanceof LogEvent.CleaningRecorded) {
      // Check again now, because no pass could start while this event was being written.
      nextCheckNanos = step.now();
    }
    if (schedule != null
        && (writer.log().endOffset() < before.endOffset()
            || event instanceof LogEvent.LogRestarted)) {
      // The truncation invalidates the last scan, because different records will reuse the scanned
      // offsets.
      schedule.forget(writer.log());
      unstableOffset = 0;
      fail(ErrorCode.NOT_LEADER_OR_FOLLOWER, "the replica has truncated its log", step);
    }
  }

  private void ended(Outcome outcome, ReplicaStep step) {
    releaseTurn();
    nextCheckNanos = step.now() + intervalNanos();
    if (outcome instanceof Outcome.Done done) {
      dueSince = NOT_DUE;
      backoffMs.reset();
      retryAt = 0;
      nextCheckNanos = step.now();
      report(null, 1, done.freedBytes(), done.deadBytes());
      step.add(
          new ReplicaEffect.Report(
              false, "a cleaning pass freed %s bytes".formatted(done.freedBytes())));
      while (passIsRequested && !waiting.isEmpty() && waiting.peek().endOffset() <= done.seenTo()) {
        answer(waiting.poll(), ErrorCode.NONE, "", done.freedBytes(), step);
      }
    } else if (outcome instanceof Outcome.Failed failed) {
      retryAt = step.now() / MS + backoffMs.next();
      nextCheckNanos = step.now();
      report(failed.reason(), 0, 0, status.deadBytes());
      step.add(
          new ReplicaEffect.Report(
              true,
              "compaction failed, and is retried in %s s; no record is lost: %s"
                  .formatted(backoffMs.last() / 1_000, failed.reason())));
      fail(ErrorCode.KAFKA_STORAGE_ERROR, failed.reason(), step);
    } else if (!(outcome instanceof Outcome.Obsolete)) {
      throw new IllegalArgumentException("unknown outcome " + outcome);
    }
  }

  private void report(String failure, int passes, long freedBytes, long deadBytes) {
    status =
        new CompactionStatus(
            failure,
            0,
            null,
            status.passes() + passes,
            status.freedBytes() + freedBytes,
            writer.log().cleaning().bytes(),
            writer.log().liveBytes(),
            deadBytes);
  }

  private void reportOverdue(LogObservation observation, String obstacle) {
    long stable = stableOffset();
    if (stable >= unstableOffset) {
      unstableOffset = observation.log().endOffset();
      unstableSince = observation.now();
    }
    CompactionSettings settings = schedule.settings();
    long since = dueSince;
    String reason = obstacle;
    if (settings.hasMaxLag() && unstableSince < Math.min(since, observation.now())) {
      since = unstableSince;
      reason =
          (stable < observation.log().lastStableOffset(highWatermark)
                  ? "the record at offset %s is not uploaded"
                  : "the record at offset %s is not committed, or its transaction is open")
              .formatted(stable);
    }
    long allowed =
        settings.hasMaxLag() ? Math.max(1_000, settings.maxLagMs() / 2) : 2 * OUT_OF_SYNC_WAIT_MS;
    long overdue = Math.max(0, observation.now() - Math.min(since, observation.now()) - allowed);
    overdue = Math.max(overdue, schedule.deadline().overdueMs(observation));
    if (overdue > 0 && reason == null) {
      reason =
          limit() < stable
              ? "an outbox, or this node's copy of the state, has not read the record at offset %s"
                  .formatted(limit())
              : "the last pass could not erase everything, and another one will follow";
    }
    status =
        new CompactionStatus(
            status.failure(),
            overdue,
            overdue > 0 ? reason : null,
            status.passes(),
            status.freedBytes(),
            observation.log().cleaning().bytes(),
            observation.log().liveBytes(),
            status.deadBytes());
  }

  /** Drops the running pass, and lets other replicas of the node clean. */
  public void releaseTurn() {
    awaitsStep |= pass != null && pass.isWorking();
    hasYielded = false;
    pass = null;
    permit.leave(this);
  }

  /** Answers all waiting requests with an error. */
  public void fail(ErrorCode error, String reason, ReplicaStep step) {
    while (!waiting.isEmpty()) {
      answer(waiting.poll(), error, reason, 0, step);
    }
  }

  private void answer(
      Request request, ErrorCode error, String reason, long freedBytes, ReplicaStep step) {
    CurrentLeader leader = new CurrentLeader(view.state().leader(), view.state().leaderEpoch());
    step.answer(
        request.token(),
        new CompactResponse(error, reason, freedBytes, writer.log().liveBytes(), leader));
  }
}
