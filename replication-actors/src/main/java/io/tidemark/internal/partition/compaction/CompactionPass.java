package io.tidemark.internal.partition.compaction;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.log.ErasureProgress;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.CompactionPassPlan;
import io.tidemark.internal.log.compaction.CompactionSizes;
import io.tidemark.internal.log.compaction.CompactionStepResult;
import io.tidemark.internal.log.compaction.CompactionStepResult.Marked;
import io.tidemark.internal.log.compaction.LogCompactor;
import io.tidemark.internal.partition.compaction.CompactionSchedule.Purpose;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaStep;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Drives one compaction run (a pass) over a replica's log, while appends continue.
 *
 * <p>The pass first waits up to a second for the newest records to be committed. If it has to erase
 * deleted data or urgently free space, it also waits a limited time for those records to be
 * uploaded to the backup store. The {@link LogCompactor} then finds the records that newer ones
 * have replaced (the mark phase) and, if that frees enough space or deleted data must be erased,
 * rewrites the surviving records (the sweep phase). The work is done in small steps with pauses, to
 * leave disk and CPU time for clients. The pauses are omitted once the log has grown by a quarter
 * during the pass.
 *
 * <p>Invariant: at most one compaction step or one log write of the pass is outstanding.
 */
final class CompactionPass {
  /** How long the pass waits for its last records to be committed and their transactions to end. */
  private static final long SETTLE_NANOS = SECONDS.toNanos(1);

  private static final long PAUSE_MAX_NANOS = SECONDS.toNanos(1);

  /**
   * The timeout of a compaction step, so that a hanging read cannot block compaction of the node's
   * other partitions.
   */
  private static final long STEP_MAX_SECONDS = 120;

  /**
   * The longest time that a pass which runs for the erasure deadline waits for its records to be
   * uploaded.
   */
  private static final long UPLOAD_WAIT_MAX_MS = HOURS.toMillis(1);

  private enum Phase {
    /** The event that starts the pass is being written. */
    STARTING,
    /** The pass waits for its last records to be committed, and perhaps uploaded. */
    SETTLING,
    /** A compaction step is running on another thread. */
    WORKING,
    /** Surviving records are being written. */
    WRITING,
    PAUSING
  }

  /** How a pass has ended. */
  sealed interface Outcome {
    /**
     * The pass has completed.
     *
     * @param freedBytes 0 if the pass did not sweep
     * @param coveredEndOffset the log end offset when the pass began; −1 if another pass must
     *     continue its work
     * @param deadBytes the bytes that a sweep would have freed; 0 if the pass did sweep
     */
    record Done(long freedBytes, long coveredEndOffset, long deadBytes) implements Outcome {}

    record Failed(String reason) implements Outcome {}

    /** The pass was abandoned, because the log or its high watermark no longer allows it. */
    record Obsolete() implements Outcome {}
  }

  /**
   * The scanning and rewriting of the log, with the log's state and the time when that work began.
   */
  private record Job(LogObservation atStart, LogCompactor compactor) {}

  private final LogWriter writer;
  private final CompactionSchedule schedule;
  private final CompactionSizes sizes;
  private final UUID salt;
  private final Purpose purpose;

  /** Whether the pass waits only briefly for an upload, and then compacts the records anyway. */
  private final boolean urgent;

  private Phase phase = Phase.STARTING;
  private long deadlineNanos = NEVER;
  private long stepStartNanos;
  private long settlingSinceNanos;

  /** The log end offset when the start of the pass became durable. */
  private long endOffset;

  private long startedAtWallClockMs;

  /** Whether the pass waits for a regular upload, which can take minutes. */
  private boolean isParked;

  /** The pass's work; null while the pass still waits for records to be committed or uploaded. */
  private @Nullable Job job;

  /** The result of the mark phase; null until that phase has ended. */
  private @Nullable Marked marked;

  /** The estimated size in bytes of the surviving records that the sweep has yet to write. */
  private long unwrittenBytes;

  /** How the pass has ended; null while it runs. */
  private @Nullable Outcome outcome;

  CompactionPass(
      LogWriter writer,
      CompactionSchedule schedule,
      CompactionSizes sizes,
      UUID salt,
      Purpose purpose,
      boolean urgent) {
    this.urgent = urgent;
    this.writer = writer;
    this.schedule = schedule;
    this.sizes = sizes;
    this.salt = salt;
    this.purpose = purpose;
  }

  /** Records the start of the pass in the log. The pass continues when that event is durable. */
  void start(long wallClockMs, ReplicaStep step) {
    startedAtWallClockMs = wallClockMs;
    boolean erases = purpose == Purpose.REQUEST || schedule.settings().hasMaxLag();
    writer.write(new LogEvent.CompactionStarted(erases), step);
  }

  /** Returns how the pass has ended, or null while it runs. */
  @Nullable Outcome outcome() {
    return outcome;
  }

  long nextDeadline() {
    return deadlineNanos;
  }

  /**
   * Continues or ends the pass after a write to the log has become durable.
   *
   * @param before the log's state before this event
   */
  void handlePersisted(LogEvent event, LogState before, ReplicaStep step) {
    LogState log = writer.log();
    if (event instanceof LogEvent.CompactionStarted) {
      endOffset = log.endOffset();
      phase = Phase.SETTLING;
      settlingSinceNanos = step.now();
      deadlineNanos = step.now() + SETTLE_NANOS;
    } else if (event instanceof LogEvent.BatchesCompacted
        && log.compaction().passEndSequenceNr() == log.sequenceNr()) {
      if (marked == null) {
        throw new IllegalStateException("a sweep has ended without a mark phase");
      }
      storeResult(marked, /* swept= */ true, step);
      outcome =
          new Outcome.Done(
              Math.max(0, before.liveBytes() - log.liveBytes()),
              marked.isPartial() ? -1 : endOffset,
              0);
    } else if (phase != Phase.STARTING && log.compaction().runningPass() == null) {
      outcome = new Outcome.Obsolete();
    } else if (event instanceof LogEvent.BatchesCompacted) {
      pause(step);
    }
  }

  /**
   * Starts the next step if the pass has waited long enough. It ends the pass if a step has timed
   * out or the high watermark has gone back.
   *
   * @param limit see {@link ReplicaInput.LimitCompaction}
   */
  void advance(
      LogObservation observation,
      long highWatermark,
      long limit,
      UploadCompactionLimit uploads,
      ReplicaStep step) {
    LogState log = observation.log();
    long settledOffset = Math.min(endOffset, log.lastStableOffset(highWatermark));
    boolean lacksUpload = awaitsUploads() && !uploads.allows(log, settledOffset);
    if (phase == Phase.SETTLING) {
      deadlineNanos =
          settlingSinceNanos + Math.max(SETTLE_NANOS, lacksUpload ? uploadWaitNanos(uploads) : 0);
      boolean wasParked = isParked;
      isParked = lacksUpload && !urgent && step.now() < deadlineNanos;
      if (wasParked) {
        // The compactor must get the node's permit back before the work can begin.
        return;
      }
    }
    boolean hasSettled = settledOffset == endOffset && !lacksUpload;
    if (phase == Phase.SETTLING && (hasSettled || step.now() >= deadlineNanos)) {
      FetchResponse.Archived archived =
          (lacksUpload && urgent ? UploadCompactionLimit.NONE : uploads).archived();
      long stableOffset = Math.min(settledOffset, archived.stableOffset());
      long passHighWatermark = Math.min(highWatermark, archived.offset());
      if (passHighWatermark < log.compaction().highWatermark()
          || stableOffset < Math.max(log.startOffset(), log.compaction().endOffset())) {
        outcome = new Outcome.Obsolete();
        return;
      }
      var plan =
          new CompactionPassPlan(
              log,
              stableOffset,
              passHighWatermark,
              schedule.retained(observation, limit),
              salt,
              passHighWatermark < highWatermark);
      job = new Job(observation, new LogCompactor(plan, sizes));
      startStep(step);
    } else if (job != null && highWatermark < job.compactor().plan().highWatermark()) {
      // The high watermark has gone back. If the pass continued, this replica could become a leader
      // whose log is compacted beyond its high watermark.
      outcome = new Outcome.Obsolete();
    } else if (phase == Phase.PAUSING && step.now() >= deadlineNanos) {
      startStep(step);
    } else if (phase == Phase.WORKING && step.now() >= deadlineNanos) {
      outcome =
          new Outcome.Failed("a read of the log has not ended after " + STEP_MAX_SECONDS + " s");
    }
  }

  /**
   * Returns whether the pass waits until its records are uploaded. A sweep that had to stop at the
   * uploaded offset would leave an old file on the disk, and require a second sweep.
   */
  private boolean awaitsUploads() {
    return urgent || purpose == Purpose.DEADLINE;
  }

  /** Returns the maximum time for which this pass waits for its records to be uploaded. */
  private long uploadWaitNanos(UploadCompactionLimit uploads) {
    if (urgent) {
      return uploads.waitNanos();
    }
    return MILLISECONDS.toNanos(Math.min(UPLOAD_WAIT_MAX_MS, schedule.erasureDeadline().retryMs()));
  }

  /**
   * Writes what the pass has found and erased to the log, so that the schedule survives a restart.
   */
  private void storeResult(Marked scanResult, boolean swept, ReplicaStep step) {
    LogState log = writer.log();
    var pass = new ErasureProgress.Pass(endOffset, startedAtWallClockMs);
    writer.write(
        new LogEvent.CompactionRecorded(
            log.compaction().passEndSequenceNr(),
            schedule.recordPass(job().atStart(), scanResult, purpose, swept),
            schedule
                .erasureDeadline()
                .progressAfter(
                    job().atStart(), scanResult, pass, job().compactor().plan().endOffset(), log)),
        step);
  }

  /** Starts the next step of scanning or rewriting on another thread. */
  private void startStep(ReplicaStep step) {
    phase = Phase.WORKING;
    deadlineNanos = step.now() + SECONDS.toNanos(STEP_MAX_SECONDS);
    stepStartNanos = step.now();
    step.add(new ReplicaEffect.RunCompactionStep(job().compactor()));
  }

  /** Returns the offset up to which the pass waits for an upload; 0 for none. */
  long awaitedUploadOffset() {
    return awaitsUploads() && phase == Phase.SETTLING ? endOffset : 0;
  }

  /**
   * Returns whether the pass waits for a regular upload, during which other partitions may compact.
   */
  boolean isParked() {
    return isParked;
  }

  /** Returns whether a compaction step is running. */
  boolean isWorking() {
    return phase == Phase.WORKING;
  }

  /**
   * Handles the result of a compaction step, and writes the surviving records that the step has
   * produced, if any.
   */
  void handleStepResult(ReplicaInput.CompactionStepCompleted result, ReplicaStep step) {
    phase = Phase.PAUSING;
    deadlineNanos = NEVER;
    if (result.failure() != null) {
      outcome = new Outcome.Failed("%.500s".formatted(result.failure()));
    } else if (result.progress() instanceof Marked scanResult) {
      handleMarkResult(scanResult, result.disk(), step);
    } else if (result.progress() instanceof CompactionStepResult.Swept swept) {
      int bytes = swept.event().content().buffer().remaining();
      // Give up as soon as the rest will not fit, because the output of an unfinished sweep
      // occupies the disk until a later sweep completes.
      if (checkDiskSpace(Math.max(bytes, unwrittenBytes), result.disk())) {
        unwrittenBytes -= bytes;
        phase = Phase.WRITING;
        writer.write(swept.event(), step);
      }
    } else if (result.progress() instanceof CompactionStepResult.Reading) {
      pause(step);
    } else {
      throw new IllegalArgumentException("unknown progress " + result.progress());
    }
  }

  /**
   * Decides after the mark phase whether to sweep. It ends the pass if a sweep would gain too
   * little or would not fit on the disk.
   */
  private void handleMarkResult(Marked scanResult, ReplicaInput.DiskSpace disk, ReplicaStep step) {
    marked = scanResult;
    LogObservation atStart = job().atStart();
    long survivingBytes = scanResult.bytes().total() - scanResult.bytes().dead();
    unwrittenBytes =
        CompactionSchedule.estimateStoredBytes(
            atStart.log().liveBytes(), survivingBytes, scanResult);
    if (!schedule.isWorthSweeping(atStart, scanResult, purpose)) {
      storeResult(scanResult, /* swept= */ false, step);
      outcome = new Outcome.Done(0, endOffset, atStart.log().liveBytes() - unwrittenBytes);
    } else if (checkDiskSpace(unwrittenBytes + unwrittenBytes / 4, disk)) {
      // The extra quarter leaves room for what producers append during the sweep.
      pause(step);
    }
  }

  /**
   * Returns whether the bytes fit on the disk. If they do not, it fails the pass, because a failed
   * write would take the replica offline.
   */
  private boolean checkDiskSpace(long bytes, ReplicaInput.DiskSpace disk) {
    if (bytes > Math.max(0, disk.freeBytes())) {
      outcome =
          new Outcome.Failed(
              "the surviving records need %s more bytes, but the disk has only %s; add space or delete records"
                  .formatted(bytes, Math.max(0, disk.freeBytes())));
    }
    return outcome == null;
  }

  /**
   * Pauses for as long as the last step took, so the pass uses at most half of a processor and of
   * the disk. It does not pause once the log has grown by a quarter, or the log would grow faster
   * than it is compacted.
   */
  private void pause(ReplicaStep step) {
    LogObservation atStart = job().atStart();
    boolean behind =
        writer.log().appendedBytes() - atStart.log().appendedBytes()
            > atStart.log().liveBytes() / 4;
    phase = Phase.PAUSING;
    deadlineNanos =
        step.now() + (behind ? 0 : Math.min(step.now() - stepStartNanos, PAUSE_MAX_NANOS));
  }

  private Job job() {
    if (job == null) {
      throw new IllegalStateException("the pass has not begun to scan the log");
    }
    return job;
  }
}
