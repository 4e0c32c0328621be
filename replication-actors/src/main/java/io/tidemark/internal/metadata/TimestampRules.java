package io.tidemark.internal.metadata;

import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordReader;
import org.jspecify.annotations.Nullable;

/**
 * A topic's rules for the timestamps of produced records, which the partition's leader applies
 * before it appends them (KIP-32, KIP-937).
 *
 * @param beforeMaxMs maximum distance of a record's timestamp behind the leader's clock; {@link
 *     #UNLIMITED} for any
 * @param afterMaxMs maximum distance ahead of that clock; {@link #UNLIMITED} for any. A record from
 *     the future would mislead searches by time
 * @param logAppendTime whether the leader replaces all timestamps with its own time. The limits do
 *     not apply then
 */
public record TimestampRules(long beforeMaxMs, long afterMaxMs, boolean logAppendTime) {
  public static final long UNLIMITED = -1;

  private static final long NO_TIMESTAMP = -1;

  /**
   * Returns rules that keep the producers' timestamps, and only limit how far they may be in the
   * future.
   */
  public static TimestampRules withFutureLimit(long afterMaxMs) {
    return new TimestampRules(UNLIMITED, afterMaxMs, false);
  }

  /** Returns why the batch's timestamps violate these rules, or null if they are acceptable. */
  public @Nullable String problemOf(RecordBatch batch, long wallClockMs) {
    String problem = problemOf(batch.maxTimestamp(), wallClockMs);
    if (!logAppendTime && beforeMaxMs != UNLIMITED) {
      for (RecordReader reader = batch.reader(); problem == null && reader.next(); ) {
        problem = problemOf(reader.timestamp(), wallClockMs);
      }
    }
    return problem;
  }

  /** Returns why one record's timestamp violates these rules, or null if it is acceptable. */
  public @Nullable String problemOf(long timestamp, long wallClockMs) {
    if (logAppendTime || timestamp == NO_TIMESTAMP) {
      return null;
    }
    if (afterMaxMs != UNLIMITED
        && timestamp > wallClockMs
        && timestamp - wallClockMs > afterMaxMs) {
      return describeViolation(timestamp, afterMaxMs, "ahead of", wallClockMs);
    }
    if (beforeMaxMs != UNLIMITED && timestamp < wallClockMs - beforeMaxMs) {
      return describeViolation(timestamp, beforeMaxMs, "behind", wallClockMs);
    }
    return null;
  }

  private static String describeViolation(
      long timestamp, long limitMs, String direction, long wallClockMs) {
    return "timestamp %s is more than %s ms %s the leader's clock (%s); check the record's timestamp and both clocks"
        .formatted(timestamp, limitMs, direction, wallClockMs);
  }
}
