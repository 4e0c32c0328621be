package io.tidemark.internal.log.index;

import io.tidemark.internal.record.RecordBatch;
import java.util.List;

/**
 * The newest timestamp in a range of a log's records, in milliseconds since the epoch.
 *
 * @param timestamp the latest timestamp from a producer; searches by time use it
 * @param retentionTimestamp the latest timestamp if none counts as later than its append. Snapshots
 *     store it for a rollback to release 0.1.0, which deletes by it instead of by the {@link
 *     RetentionTimeline}
 */
public record MaxTimestamp(long timestamp, long retentionTimestamp) {
  static final MaxTimestamp NONE = new MaxTimestamp(Long.MIN_VALUE, Long.MIN_VALUE);

  /** Returns the newest timestamp of batches that were appended at the given time. */
  public static MaxTimestamp of(List<RecordBatch> batches, long appendedAtMs) {
    MaxTimestamp maxTimestamp = NONE;
    for (RecordBatch batch : batches) {
      maxTimestamp = maxTimestamp.max(of(batch.maxTimestamp(), appendedAtMs));
    }
    return maxTimestamp;
  }

  /**
   * Returns both variants for one batch, from its producer's timestamp and the time of its append.
   * A negative time means unknown.
   */
  private static MaxTimestamp of(long timestamp, long appendedAtMs) {
    long producerTimeMs = timestamp < 0 ? Long.MAX_VALUE : timestamp;
    long appendTimeMs = appendedAtMs < 0 ? Long.MAX_VALUE : appendedAtMs;
    return new MaxTimestamp(timestamp, Math.min(producerTimeMs, appendTimeMs));
  }

  /** Returns the newest timestamp of the records of both ranges. */
  MaxTimestamp max(MaxTimestamp other) {
    return new MaxTimestamp(
        Math.max(timestamp, other.timestamp),
        Math.max(retentionTimestamp, other.retentionTimestamp));
  }
}
