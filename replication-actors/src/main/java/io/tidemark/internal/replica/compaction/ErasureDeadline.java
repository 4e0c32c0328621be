package io.tidemark.internal.replica.compaction;

import static java.util.concurrent.TimeUnit.DAYS;
import io.tidemark.internal.log.CleanedRange.Tombstones;
import io.tidemark.internal.log.CompactionHistory;
import io.tidemark.internal.log.ErasureProgress;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.CleanerProgress.Erasable;
import io.tidemark.internal.log.compaction.CleanerProgress.Marked;
import io.tidemark.internal.log.compaction.CompactionSettings;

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
  
  private static final long LEAST_PERIOD_MS = 50;
  private static final long LEAST_GRACE_MS = 1_000;

  /** Returns how long deletions are collected before a pass erases them. The lower limits apply if the two lags are almost equal. */
  long periodMs() {
    long least = Math.max(LEAST_PERIOD_MS, Math.min(settings.maxLagMs() / 32, DAYS.toMillis(1)));
    return Math.max(least, (settings.maxLagMs() - settings.minLagMs()) / 4 * 3);
  }

  /** Returns the time between a pass becoming due and the deadline. */
  private long reserveMs() {
    return periodMs() / 3;
  }

  /** Returns how long to pause after an incomplete pass. */
  long retryMs() {
    return Math.max(LEAST_PERIOD_MS, Math.min(reserveMs() / 4, DAYS.toMillis(1)));
  }

  /**
   * Returns whether the log has no usable deadline, because it is new, has just been given a
   * maximum lag, or was written under a clock that was ahead.
   */
  boolean isMissing(LogObservation at) {
    long since = at.history().erasure().since();
    return at.knowsTime()
        && hasWork(at)
        && (since == 0 || since - at.wallClockMs() > Math.max(LEAST_GRACE_MS, retryMs()));
  }

  /**
   * Returns the initial progress for a log without a usable deadline. The age of its deletions is
   * unknown, so compaction is due at once, with the full reserve left.
   */
  ErasureProgress started(LogObservation at) {
    return at.history()
        .erasure()
        .withSince(Math.max(1, at.wallClockMs() - settings.minLagMs() - periodMs()));
  }

  /** Returns whether a pass might find something to erase. */
  boolean hasWork(LogObservation at) {
    return settings.hasMaxLag() && (at.log().mayHaveDataToErase() || hasTombstoneWork(at));
  }

  private boolean hasTombstoneWork(LogObservation at) {
    return at.history().erasure().remains().hasTombstones() && sweepAdvancesTombstones(at);
  }

  /**
   * Returns whether rewriting the log now could remove expired tombstones, or start the retention
   * period of newer tombstones. Nothing else does either.
   */
  private boolean sweepAdvancesTombstones(LogObservation at) {
    Tombstones expiring = at.log().cleaning().range().expiring();
    return expiring.isEmpty()
        || at.wallClockMs() - expiring.since() >= settings.deleteRetentionMs();
  }

  /** Returns whether a pass that starts now must erase, however little space that frees. */
  boolean isNear(LogObservation at) {
    return hasWork(at) && usedReserveMs(at.history(), at.wallClockMs()) >= 0;
  }

  /**
   * Returns whether a compaction run should start now. An incomplete run is repeated after a pause,
   * and only if the next run can get further.
   */
  boolean isDue(LogObservation at) {
    long scannedAt = at.history().scan().at();
    return isNear(at)
        && (usedReserveMs(at.history(), scannedAt) < 0
            || (Math.abs(at.wallClockMs() - scannedAt) >= retryMs() && canGetFurther(at)));
  }

  /** Returns whether a new pass could compact beyond the offset at which the last one stopped, or up to the log's end. */
  private boolean canGetFurther(LogObservation at) {
    return at.cleanable() > at.history().erasure().firstDirty()
        || at.cleanable() == at.log().endOffset();
  }

  /**
   * Returns whether compaction may still wait for an out-of-sync replica, which may take up half of
   * the reserve.
   */
  boolean allowsWaiting(LogObservation at) {
    return !hasWork(at) || usedReserveMs(at.history(), at.wallClockMs()) < reserveMs() / 2;
  }

  /** Returns by how much the log has missed its deadline; 0 if it has not. */
  long overdueMs(LogObservation at) {
    long since = at.history().erasure().since();
    if (!settings.hasMaxLag() || since <= 0 || !at.log().mayHaveDataToErase()) { return 0; }
long allowedMs = Math.max(LEAST_GRACE_MS, reserveMs());
return Math.max(0, usedReserveMs(since, at.wallClockMs()) - allowedMs);
  }

  private long usedReserveMs(CompactionHistory history, long wallClockMs) {
    return usedReserveMs(
        Math.min(history.erasure().since(), history.backlog().since()), wallClockMs);
  }

  /**
   * Returns how much of the reserve has elapsed; negative while deletions are still being
   * collected.
   */
  private long usedReserveMs(long since, long wallClockMs) {
    return Math.max(0, Math.max(0, wallClockMs - since) - settings.minLagMs()) - periodMs();
  }

  /** Returns whether the deadline can only be kept by rewriting the log. */
  boolean needsSweep(LogObservation began, Erasable found) {
    return found.data()
        || found.remains()
        || began.log().hasResidue()
        || (found.keepsTombstones() && sweepAdvancesTombstones(began));
  }

  /**
   * Returns up to what time deletions count as erased after a pass.
   *
   * @param pass the log's end offset and the time when the pass started
   * @param reached the offset up to which the pass has read the log
   * @param log the log after the pass
   */
  ErasureProgress after(
      LogObservation began, Marked marked, ErasureProgress.Pass pass, long reached, LogState log) {
    Erasable found = marked.erasable();
    boolean swept = log.cleaning().pass() != began.log().cleaning().pass();
    if (!settings.hasMaxLag() || marked.partial() || (!swept && needsSweep(began, found))) {
      return log.cleaning().history().erasure();
    }
    ErasureProgress before = began.history().erasure();
    // A pass that stops early keeps the file in which it stopped, with the removed records in it.
    // Each pass begins a new file, so a later pass that gets that far completes the earlier one.
    boolean isComplete = reached == pass.endOffset() && !log.hasResidue();
    boolean completesPending = reached >= before.pending().endOffset();
    ErasureProgress.Pass completed = before.completed();
if (isComplete) { completed = pass; } else if (completesPending) { completed = before.pending(); }
    long since = Math.min(completed.at(), found.blockedSince());
    if (marked.youngTimestamp() != Long.MIN_VALUE) {
      since = Math.min(since, marked.youngTimestamp());
    }
    return new ErasureProgress(
        Math.max(before.since(), since),
        marked.firstDirty(),
        completed,
        completesPending ? pass : before.pending(),
        new ErasureProgress.Remains(
            found.data() ? log.cleaning().highWatermark() : before.remains().repliesBelow(),
            found.keepsTombstones()));
  }
}
