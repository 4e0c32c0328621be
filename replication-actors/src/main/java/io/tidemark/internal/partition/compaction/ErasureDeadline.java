package io.tidemark.internal.partition.compaction;

import static java.util.concurrent.TimeUnit.DAYS;

import io.tidemark.internal.log.CompactedRange.Tombstones;
import io.tidemark.internal.log.CompactionHistory;
import io.tidemark.internal.log.ErasureProgress;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.CompactionSettings;
import io.tidemark.internal.log.compaction.CompactionStepResult.Erasable;
import io.tidemark.internal.log.compaction.CompactionStepResult.Marked;

/**
 * Decides when a replica must compact its log to comply with {@code max.compaction.lag.ms}, the
 * time within which deleted and overwritten data leaves the disk.
 *
 * <p>Erasing even one value rewrites the whole log, so deletions are collected for three quarters
 * of the time between {@code min.compaction.lag.ms} and {@code max.compaction.lag.ms}. The last
 * quarter is a reserve for waiting for an out-of-sync replica, for the compaction run itself, and
 * for a second run if the first one was incomplete.
 *
 * <p>Invariant: the deadline is computed from {@link ErasureProgress}, which records up to what
 * time deletions have been erased. That progress is part of the log's event-sourced state, and
 * advances only when a run has erased the deleted data or has found none. A restart therefore does
 * not postpone the deadline.
 */
record ErasureDeadline(CompactionSettings settings) {

  private static final long MIN_PERIOD_MS = 50;
  private static final long MIN_GRACE_MS = 1_000;

  /**
   * Returns how long deletions are collected before a pass erases them. The lower limits apply if
   * the two lags are almost equal.
   */
  long periodMs() {
    long minMs = Math.max(MIN_PERIOD_MS, Math.min(settings.maxLagMs() / 32, DAYS.toMillis(1)));
    return Math.max(minMs, (settings.maxLagMs() - settings.minLagMs()) / 4 * 3);
  }

  /** Returns the time between a pass becoming due and the deadline. */
  private long reserveMs() {
    return periodMs() / 3;
  }

  /** Returns how long to pause after an incomplete pass. */
  long retryMs() {
    return Math.max(MIN_PERIOD_MS, Math.min(reserveMs() / 4, DAYS.toMillis(1)));
  }

  /**
   * Returns whether the log has no usable deadline, because it is new, has just been given a
   * maximum lag, or was written under a clock that was ahead.
   */
  boolean isMissing(LogObservation observation) {
    long sinceMs = observation.history().erasure().erasedUntilMs();
    return observation.knowsTime()
        && hasWork(observation)
        && (sinceMs == 0
            || sinceMs - observation.wallClockMs() > Math.max(MIN_GRACE_MS, retryMs()));
  }

  /**
   * Returns the initial progress for a log without a usable deadline. The age of its deletions is
   * unknown, so compaction is due at once, with the full reserve left.
   */
  ErasureProgress initialProgress(LogObservation observation) {
    return observation
        .history()
        .erasure()
        .withErasedUntil(Math.max(1, observation.wallClockMs() - settings.minLagMs() - periodMs()));
  }

  /** Returns whether a pass might find something to erase. */
  boolean hasWork(LogObservation observation) {
    return settings.hasMaxLag()
        && (observation.log().mayHaveDataToErase() || hasTombstoneWork(observation));
  }

  private boolean hasTombstoneWork(LogObservation observation) {
    return observation.history().erasure().remains().hasTombstones()
        && sweepAdvancesTombstones(observation);
  }

  /**
   * Returns whether rewriting the log now could remove expired tombstones, or start the retention
   * period of newer tombstones. Nothing else does either.
   */
  private boolean sweepAdvancesTombstones(LogObservation observation) {
    Tombstones expiring = observation.log().compaction().range().expiringTombstones();
    return expiring.isEmpty()
        || observation.wallClockMs() - expiring.sinceMs() >= settings.deleteRetentionMs();
  }

  /** Returns whether a pass that starts now must erase, however little space that frees. */
  boolean isNear(LogObservation observation) {
    return hasWork(observation)
        && usedReserveMs(observation.history(), observation.wallClockMs()) >= 0;
  }

  /**
   * Returns whether a compaction run should start now. An incomplete run is repeated after a pause,
   * and only if the next run can get further.
   */
  boolean isDue(LogObservation observation) {
    long lastScanMs = observation.history().scan().startedAtMs();
    return isNear(observation)
        && (usedReserveMs(observation.history(), lastScanMs) < 0
            || (Math.abs(observation.wallClockMs() - lastScanMs) >= retryMs()
                && canGetFurther(observation)));
  }

  /**
   * Returns whether a new pass could compact beyond the offset at which the last one stopped, or up
   * to the log's end.
   */
  private boolean canGetFurther(LogObservation observation) {
    return observation.compactableEnd() > observation.history().erasure().firstDirtyOffset()
        || observation.compactableEnd() == observation.log().endOffset();
  }

  /**
   * Returns whether compaction may still wait for an out-of-sync replica, which may take up half of
   * the reserve.
   */
  boolean allowsWaiting(LogObservation observation) {
    return !hasWork(observation)
        || usedReserveMs(observation.history(), observation.wallClockMs()) < reserveMs() / 2;
  }

  /** Returns by how much the log has missed its deadline; 0 if it has not. */
  long overdueMs(LogObservation observation) {
    long sinceMs = observation.history().erasure().erasedUntilMs();
    if (!settings.hasMaxLag() || sinceMs <= 0 || !observation.log().mayHaveDataToErase()) {
      return 0;
    }
    long allowedMs = Math.max(MIN_GRACE_MS, reserveMs());
    return Math.max(0, usedReserveMs(sinceMs, observation.wallClockMs()) - allowedMs);
  }

  private long usedReserveMs(CompactionHistory history, long wallClockMs) {
    return usedReserveMs(
        Math.min(history.erasure().erasedUntilMs(), history.backlog().sinceMs()), wallClockMs);
  }

  /**
   * Returns how much of the reserve has elapsed; negative while deletions are still being
   * collected.
   */
  private long usedReserveMs(long sinceMs, long wallClockMs) {
    return Math.max(0, Math.max(0, wallClockMs - sinceMs) - settings.minLagMs()) - periodMs();
  }

  /** Returns whether the deadline can only be kept by rewriting the log. */
  boolean needsSweep(LogObservation atStart, Erasable erasable) {
    return erasable.removesData()
        || erasable.removesRemains()
        || atStart.log().mayHaveRemovedRecordsOnDisk()
        || (erasable.keepsTombstones() && sweepAdvancesTombstones(atStart));
  }

  /**
   * Returns up to what time deletions count as erased after a pass.
   *
   * @param pass the log's end offset and the time when the pass started
   * @param reachedOffset the offset up to which the pass has read the log
   * @param log the log after the pass
   */
  ErasureProgress progressAfter(
      LogObservation atStart,
      Marked marked,
      ErasureProgress.Pass pass,
      long reachedOffset,
      LogState log) {
    Erasable erasable = marked.erasable();
    boolean swept =
        log.compaction().passEndSequenceNr() != atStart.log().compaction().passEndSequenceNr();
    if (!settings.hasMaxLag() || marked.isPartial() || (!swept && needsSweep(atStart, erasable))) {
      return log.compaction().history().erasure();
    }
    ErasureProgress before = atStart.history().erasure();
    // A pass that stops early keeps the file in which it stopped, with the removed records in it.
    // Each pass begins a new file, so a later pass that gets that far completes the earlier one.
    boolean isComplete = reachedOffset == pass.endOffset() && !log.mayHaveRemovedRecordsOnDisk();
    boolean completesPending = reachedOffset >= before.pending().endOffset();
    ErasureProgress.Pass completed = before.completed();
    if (isComplete) {
      completed = pass;
    } else if (completesPending) {
      completed = before.pending();
    }
    long sinceMs = Math.min(completed.startedAtMs(), erasable.blockedSinceMs());
    if (marked.firstTimestampWithinMinLag() != Long.MIN_VALUE) {
      sinceMs = Math.min(sinceMs, marked.firstTimestampWithinMinLag());
    }
    return new ErasureProgress(
        Math.max(before.erasedUntilMs(), sinceMs),
        marked.firstDirtyOffset(),
        completed,
        completesPending ? pass : before.pending(),
        new ErasureProgress.Remains(
            erasable.removesData()
                ? log.compaction().highWatermark()
                : before.remains().repliesBelow(),
            erasable.keepsTombstones()));
  }
}
