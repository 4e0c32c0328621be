package io.tidemark.internal.partition;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaStep;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a replica erases the records below its log start offset from its files. Retention
 * and DeleteRecords only advance that offset, and the file in which it lies still has to be
 * rewritten. Leaders and followers do this independently.
 *
 * <p>To limit the cost on a busy topic, deletions are collected for one retention check interval
 * per MiB of the log, but for at least {@value #MIN_INTERVALS} and at most {@value #MAX_INTERVALS}
 * intervals. Nothing is stored: after a restart, the replica looks at its files after one interval.
 *
 * <p>Invariant: no erasure starts during a compaction pass, which may yet write copies of the
 * deleted records.
 */
final class ErasureSchedule {
  static final int MIN_INTERVALS = 5;
  static final int MAX_INTERVALS = 60;
  private static final long BYTES_PER_INTERVAL = 1 << 20;

  private final LogWriter writer;
  private final long intervalNanos;

  /** The offset below which the files are erased, or will be when the running erasure succeeds. */
  private long erasedBelowOffset;

  private long dueNanos = NEVER;
  private boolean isRunning;
  private boolean hasFailed;

  ErasureSchedule(LogWriter writer, long checkIntervalMs, long now) {
    this.writer = writer;
    this.intervalNanos = MILLISECONDS.toNanos(checkIntervalMs);
    if (writer.log().startOffset() > 0) {
      dueNanos = now + intervalNanos;
    }
  }

  /** Notes a write that may have brought records below the erased offset into the files again. */
  void handlePersisted(LogState before) {
    LogState log = writer.log();
    // A follower's first batch may begin below the log start offset.
    boolean hasFirstBatch = before.isEmpty() && !log.isEmpty();
    if (hasFirstBatch || log.startOffset() < erasedBelowOffset) {
      erasedBelowOffset = 0;
    }
  }

  /** Schedules or starts an erasure. Call this after every input to the replica. */
  void advance(ReplicaStep step) {
    LogState log = writer.log();
    if (dueNanos == NEVER && log.startOffset() > erasedBelowOffset) {
      int intervals =
          Math.clamp(log.liveBytes() / BYTES_PER_INTERVAL, MIN_INTERVALS, MAX_INTERVALS);
      dueNanos = step.now() + intervals * intervalNanos;
    }
    if (step.now() >= nextDeadline()) {
      dueNanos = NEVER;
      isRunning = true;
      erasedBelowOffset = log.startOffset();
      step.add(new ReplicaEffect.EraseDeletedRecords(erasedBelowOffset));
    }
  }

  /**
   * Ends the running erasure. A failed one is scheduled again.
   *
   * @param failure null if the erasure has succeeded
   */
  void handleResult(@Nullable String failure, ReplicaStep step) {
    isRunning = false;
    if (failure != null) {
      erasedBelowOffset = 0;
      if (!hasFailed) {
        step.add(
            ReplicaEffect.Report.warning(
                "deleted records cannot be erased from the disk yet; the replica keeps trying: "
                    + failure));
      }
    }
    hasFailed = failure != null;
  }

  /** Returns when the next erasure starts, or {@code NEVER} if it must wait for another input. */
  long nextDeadline() {
    boolean mustWait =
        dueNanos == NEVER
            || isRunning
            || writer.log().compaction().runningPass() != null
            || writer.hasPendingCompactionEvent();
    return mustWait ? NEVER : dueNanos;
  }
}
