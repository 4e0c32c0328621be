package io.tidemark.internal.replica.compaction;

import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import org.jspecify.annotations.Nullable;
import static java.util.concurrent.TimeUnit.SECONDS;
import static io.tidemark.internal.time.Deadlines.NEVER;
import io.tidemark.internal.log.ErasureProgress;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.CleanerProgress;
import io.tidemark.internal.log.compaction.CleanerProgress.Marked;
import io.tidemark.internal.log.compaction.CleanerSizes;
import io.tidemark.internal.log.compaction.CompactionPassPlan;
import io.tidemark.internal.log.compaction.LogCleaner;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.replica.compaction.CompactionSchedule.Purpose;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import java.util.UUID;

/**
 * Drives one compaction run (a pass) over a replica's log, while appends continue.
 *
 * <p>The pass first waits up to a second for the newest records to be committed. If it has to erase
 * deleted data or urgently free space, it also waits a limited time for those records to be
 * uploaded to the backup store. The {@link LogCleaner} then finds the records that newer ones have
 * replaced (the mark phase) and, if that frees enough space or deleted data must be erased,
 * rewrites the surviving records (the sweep phase). The work is done in small steps with pauses, to
 * leave disk and CPU time for clients. The pauses are omitted once the log has grown by a quarter
 * during the pass.
 *
 * <p>Invariant: at most one compaction step or one log write of the pass is outstanding.
 */
final class CleaningPass {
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
     * @param seenTo the log end offset when the pass began; −1 if another pass must continue its
     *     work
     * @param deadBytes the bytes that a sweep would have freed; 0 if the pass did sweep
     */
    record Done(long freedBytes, long seenTo, long deadBytes) implements Outcome {}

    record Failed(String reason) implements Outcome {}

    /** The pass was abandoned, because the log or its high watermark no longer allows it. */
    record Obsolete() implements Outcome {}
  }

  /** The scanning and rewriting of the log, with the log's state and the time when that work began. */
private record Job(LogObservation atStart, LogCleaner compactor) {}

private final LogWriter writer;
  private final CompactionSchedule schedule;
  private final CleanerSizes sizes;
  private final UUID salt;
  private final Purpose purpose;

  /** Whether the pass waits only briefly for an upload, and then compacts the records anyway. */
  private final boolean urgent;

  private Phase phase = Phase.STARTING;
  private long deadline = NEVER;
  private long stepBegan;
  private long settlingSince;

  /** The log end offset when the start of the pass became durable. */
  private long end;

  private long startedAtWallClockMs;

  /** Whether the pass waits for a regular upload, which can take minutes. */
  private boolean isParked;

  /** The pass's work; null while the pass still waits for records to be committed or uploaded. */
private @Nullable Job job;

/** The result of the mark phase; null until that phase has ended. */
private @Nullable Marked marked;

  /** The estimated size in bytes of the surviving records that the sweep has yet to write. */
  private long unwritten;

  /** How the pass has ended; null while it runs. */
  private @Nullable Outcome outcome;

  CleaningPass(
      LogWriter writer,
      CompactionSchedule schedule,
      CleanerSizes sizes,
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
    writer.write(new LogEvent.CleaningStarted(erases), step);
  }

  /** Returns how the pass has ended, or null while it runs. */
  @Nullable Outcome outcome() {
    return outcome;
  }

  long nextDeadline() {
    return deadline;
  }

  /**
   * Continues or ends the pass after a write to the log has become durable.
   *
   * @param before the log's state before this event
   */
  void persisted(LogEvent event, LogState before, ReplicaStep step) {
    LogState log = writer.log();
    if (event instanceof LogEvent.CleaningStarted) {
      end = log.endOffset();
      phase = Phase.SETTLING;
      settlingSince = step.now();
      deadline = step.now() + SETTLE_NANOS;
    } else if (event instanceof LogEvent.BatchesCleaned
        && log.cleaning().pass() == log.sequenceNr()) {
      if (marked == null) { throw new IllegalStateException("a sweep has ended without a mark phase"); }
storeResult(marked, /* swept= */ true, step);
      outcome =
          new Outcome.Done(
              Math.max(0, before.liveBytes() - log.liveBytes()), marked.partial() ? -1 : end, 0);
    } else if (phase != Phase.STARTING && log.cleaning().running() == null) {
      outcome = new Outcome.Obsolete();
    } else if (event instanceof LogEvent.BatchesCleaned) {
      pause(step);
    }
  }

  /**
   * Starts the next step if the pass has waited long enough. It ends the pass if a step has timed out or the high watermark has gone back.
   *
   * @param limit see {@link ReplicaInput.LimitCompaction}
   */
  void advance(
      LogObservation at,
      long highWatermark,
      long limit,
      UploadCompactionLimit uploads,
      ReplicaStep step) {
    LogState log = at.log();
    long settled = Math.min(end, log.lastStableOffset(highWatermark));
    boolean lacksUpload = awaitsUploads() && !uploads.allows(log, settled);
    if (phase == Phase.SETTLING) {
      deadline = settlingSince + Math.max(SETTLE_NANOS, lacksUpload ? uploadWaitNanos(uploads) : 0);
      boolean wasParked = isParked;
      isParked = lacksUpload && !urgent && step.now() < deadline;
      if (wasParked) {
        // The compactor must get the node's permit back before the work can begin.
        return;
      }
    }
    boolean hasSettled = settled == end && !lacksUpload;
if (phase == Phase.SETTLING && (hasSettled || step.now() >= deadline)) {
      FetchResponse.Archived archived =
          (lacksUpload && urgent ? UploadCompactionLimit.NONE : uploads).archived();
      long stable = Math.min(settled, archived.stableOffset());
      long reliedOn = Math.min(highWatermark, archived.offset());
      if (reliedOn < log.cleaning().highWatermark()
          || stable < Math.max(log.startOffset(), log.cleaning().end())) {
        outcome = new Outcome.Obsolete();
        return;
      }
      var plan = new CompactionPassPlan(log, stable, reliedOn, schedule.retained(at, limit), salt, reliedOn < highWatermark);
job = new Job(at, new LogCleaner(plan, sizes));
      work(step);
    } else if (job != null && highWatermark < job.compactor().plan().highWatermark()) {
      // The high watermark has gone back. If the pass continued, this replica could become a leader
      // whose log is compacted beyond its high watermark.
      outcome = new Outcome.Obsolete();
    } else if (phase == Phase.PAUSING && step.now() >= deadline) {
      work(step);
    } else if (phase == Phase.WORKING && step.now() >= deadline) {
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
    if (urgent) { return uploads.waitNanos(); }
return MILLISECONDS.toNanos(Math.min(UPLOAD_WAIT_MAX_MS, schedule.deadline().retryMs()));
  }

  /** Writes what the pass has found and erased to the log, so that the schedule survives a restart. */
private void storeResult(Marked scanResult, boolean swept, ReplicaStep step) {
    LogState log = writer.log();
    var pass = new ErasureProgress.Pass(end, startedAtWallClockMs);
    writer.write(
        new LogEvent.CleaningRecorded(
            log.cleaning().pass(),
            schedule.passEnded(job().atStart(), scanResult, purpose, swept),
            schedule.deadline().after(job().atStart(), scanResult, pass, job().compactor().plan().end(), log)),
        step);
  }

  /** Starts the next step of scanning or rewriting on another thread. */
  private void work(ReplicaStep step) {
    phase = Phase.WORKING;
    deadline = step.now() + SECONDS.toNanos(STEP_MAX_SECONDS);
    stepBegan = step.now();
    step.add(new ReplicaEffect.Clean(job().compactor()));
  }

  /** Returns the offset up to which the pass waits for an upload; 0 for none. */
  long awaitedUpload() {
    return awaitsUploads() && phase == Phase.SETTLING ? end : 0;
  }

  /** Returns whether the pass waits for a regular upload, during which other partitions may compact. */
  boolean isParked() {
    return isParked;
  }

  /** Returns whether a compaction step is running. */
  boolean isWorking() {
    return phase == Phase.WORKING;
  }

  /** Handles the result of a compaction step, and writes the surviving records that the step has produced, if any. */
  void cleaned(ReplicaInput.Cleaned result, ReplicaStep step) {
    phase = Phase.PAUSING;
    deadline = NEVER;
    if (result.failure() != null) {
      outcome = new Outcome.Failed("%.500s".formatted(result.failure()));
    } else if (result.progress() instanceof Marked found) {
      marked(found, result.disk(), step);
    } else if (result.progress() instanceof CleanerProgress.Swept swept) {
      int bytes = swept.event().content().buffer().remaining();
      // Give up as soon as the rest will not fit, because the output of an unfinished sweep
      // occupies the disk until a later sweep completes.
      if (hasRoomFor(Math.max(bytes, unwritten), result.disk())) {
        unwritten -= bytes;
        phase = Phase.WRITING;
        writer.write(swept.event(), step);
      }
    } else if (result.progress() instanceof CleanerProgress.Reading) {
      pause(step);
    } else {
      throw new IllegalArgumentException("unknown progress " + result.progress());
    }
  }

  /** Decides after the mark phase whether to sweep. It ends the pass if a sweep would gain too little or would not fit on the disk. */
  private void marked(Marked found, ReplicaInput.Disk disk, ReplicaStep step) {
    marked = found; LogObservation began = job().atStart();
    long surviving = found.bytes().all() - found.bytes().dead();
    unwritten = CompactionSchedule.share(began.log().liveBytes(), surviving, found);
    if (!schedule.isWorthSweeping(began, found, purpose)) {
      storeResult(found, /* swept= */ false, step);
      outcome = new Outcome.Done(0, end, began.log().liveBytes() - unwritten);
    } else if (hasRoomFor(unwritten + unwritten / 4, disk)) {
      // The extra quarter leaves room for what producers append during the sweep.
      pause(step);
    }
  }

  /**
   * Returns whether the bytes fit on the disk. If they do not, it fails the pass, because a failed write would take the replica offline.
   */
  private boolean hasRoomFor(long bytes, ReplicaInput.Disk disk) {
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
   * the disk. It does not pause once the log has grown by a quarter, or the log would grow faster than it is compacted.
   */
  private void pause(ReplicaStep step) {
    LogObservation began = job().atStart(); boolean behind = writer.log().bytes() - began.log().bytes() > began.log().liveBytes() / 4;
    phase = Phase.PAUSING;
    deadline = step.now() + (behind ? 0 : Math.min(step.now() - stepBegan, PAUSE_MAX_NANOS));
  }

private Job job() { if (job == null) { throw new IllegalStateException("the pass has not begun to scan the log"); } return job; }
}
