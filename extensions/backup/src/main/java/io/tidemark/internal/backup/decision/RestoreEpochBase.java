package io.tidemark.internal.backup.decision;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.internal.record.ProducerIds;
import java.time.Instant;

/**
 * Computes the first leader epochs, partition epochs and producer IDs of a cluster that is restored
 * from a backup. They must be higher than any that clients have seen, either in the lost cluster
 * after the backup or in an earlier restore of the same backup. The backup cannot contain those
 * values, so the new ones are derived from the wall clock, at a faster rate than a cluster uses
 * them up.
 *
 * @param backupMs the time of the backup, in ms since 1970
 * @param restoreMs the time of the restore, in ms since 1970
 */
record RestoreEpochBase(long backupMs, long restoreMs) {
  /**
   * The minimum increase of an epoch. It covers the elections since the backup even if the clocks
   * are wrong.
   */
  private static final int MIN_EPOCH_INCREASE = 1 << 20;

  /**
   * The highest epoch that is derived from the clock. It keeps a clock that is far ahead from using
   * up more than half of all epochs. A correct clock reaches this limit in 2060.
   */
  private static final int MAX_EPOCH_BY_CLOCK = 1 << 30;

  private static final long CLOCK_ORIGIN_MS = Instant.parse("2026-01-01T00:00:00Z").toEpochMilli();

  /**
   * Returns the first epoch after the restore. It allows for one election per second, which is more
   * than a partition has.
   */
  int epochAfter(int inBackup) {
    return Math.toIntExact(firstValueAfter(inBackup, 1));
  }

  /** Returns the first producer ID after the restore, given the next unused ID in the backup. */
  long producerIdAfter(long inBackup) {
    // A controller that was elected after the backup has skipped to the IDs of its time.
    return firstValueAfter(
        Math.max(inBackup, ProducerIds.firstIdAt(backupMs)), ProducerIds.IDS_PER_SECOND);
  }

  /**
   * Returns a value above any that a counter can have reached since the backup, if it rises by at
   * most {@code perSecond} each second.
   */
  private long firstValueAfter(long inBackup, long perSecond) {
    long min = inBackup + MIN_EPOCH_INCREASE * perSecond;
    long byClock = MILLISECONDS.toSeconds(restoreMs - CLOCK_ORIGIN_MS) * perSecond;
    // Soon after an earlier restore, the minimum exceeds the value derived from the clock. Adding
    // the backup's age keeps two restores of the same backup from getting the same value.
    long byAge = min + MILLISECONDS.toSeconds(restoreMs - backupMs) * perSecond;
    return Math.max(min, Math.min(Math.max(byClock, byAge), MAX_EPOCH_BY_CLOCK * perSecond));
  }
}
