package io.tidemark.internal.replication;

import io.tidemark.common.IsolationLevel;
import org.jspecify.annotations.Nullable;

/**
 * What a replica offers to consumers at one moment. A fetch that has found no records would get the
 * same response again as long as this value stays the same, so it need not be repeated.
 *
 * @param isLeader false for a follower, and for a replica that serves no fetches at all
 * @param startOffset the first offset that can be fetched
 * @param lastStableOffset all transactions that began below it have ended
 */
public record ReadableRange(
    int leaderEpoch,
    boolean isLeader,
    long startOffset,
    long lastStableOffset,
    long highWatermark) {

  /** Returns whether a consumer with this isolation level may read the record at the offset. */
  public boolean contains(long offset, IsolationLevel isolation) {
    return offset >= startOffset && offset < endOffset(isolation);
  }

  /**
   * Returns whether a consumer with this isolation level can read the same of both ranges. With
   * READ_COMMITTED, that ignores the high watermark, which records of open transactions move.
   */
  public boolean offersSameAs(@Nullable ReadableRange other, IsolationLevel isolation) {
    return other != null
        && leaderEpoch == other.leaderEpoch
        && isLeader == other.isLeader
        && startOffset == other.startOffset
        && lastStableOffset == other.lastStableOffset
        && endOffset(isolation) == other.endOffset(isolation);
  }

  private long endOffset(IsolationLevel isolation) {
    return isolation == IsolationLevel.READ_COMMITTED ? lastStableOffset : highWatermark;
  }
}
