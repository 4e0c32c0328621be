package io.tidemark.internal.log.compaction;

import static java.util.concurrent.TimeUnit.DAYS;

/**
 * The settings of a compacted topic, with the meaning that they have in Kafka.
 *
 * @param deleteRetentionMs minimum time for which a tombstone stays after its older values are
 *     removed
 * @param minCleanableDirtyRatio share of new bytes in a log that starts a pass, from 0 to 1
 * @param minLagMs a record is neither removed nor replaces another before it has this age
 * @param maxLagMs maximum time for which a replaced value stays in any file; {@link Long#MAX_VALUE}
 *     for none
 */
public record CompactionSettings(
    long deleteRetentionMs, double minCleanableDirtyRatio, long minLagMs, long maxLagMs) {
  public static final CompactionSettings DEFAULT =
      new CompactionSettings(
          /* deleteRetentionMs= */ DAYS.toMillis(1),
          /* minCleanableDirtyRatio= */ 0.5,
          /* minLagMs= */ 0,
          /* maxLagMs= */ Long.MAX_VALUE);

  /** Returns whether the topic limits how long overwritten and deleted values may stay on disk. */
  public boolean hasMaxLag() {
    return maxLagMs != Long.MAX_VALUE;
  }
}
