package io.tidemark.internal.protocol.group;

/**
 * A consumer group's offset in one partition, compared with the partition's log. This is the only
 * calculation of a group's lag, so that the admin API, the metrics and the dashboard agree.
 *
 * <p>The lag never understates the work that is left. If the group has no offset that exists in the
 * log, every record may still have to be read, so the lag counts from the log's start. A partition
 * whose offsets are unknown has no instance.
 *
 * @param committed the group's committed offset, or {@link #NO_COMMIT}
 * @param startOffset the offset of the log's first record
 * @param highWatermark the offset after the last readable record
 */
public record PartitionLag(long committed, long startOffset, long highWatermark) {
  public static final long NO_COMMIT = -1;

  public PartitionLag {
    if (startOffset < 0 || highWatermark < 0) {
      throw new IllegalArgumentException(
          "the lag needs known offsets, but the log reaches from %s to %s"
              .formatted(startOffset, highWatermark));
    }
  }

  /** Returns whether the group has committed an offset that the log has not reached. */
  public boolean isBeyondEnd() {
    return committed > highWatermark;
  }

  /** Returns whether offsets were deleted that the group had not committed. */
  public boolean isBelowStart() {
    return committed >= 0 && committed < startOffset;
  }

  /** Returns the first offset in the log that the group may still have to read. */
  public long firstUnreadOffset() {
    return isBeyondEnd() ? startOffset : Math.max(committed, startOffset);
  }

  /**
   * Returns the number of offsets that the group has yet to commit.
   *
   * @param mayHaveRecords false if these offsets are known to be only transaction markers or gaps.
   *     The lag is then 0, because a consumer never commits past them
   */
  public long lag(boolean mayHaveRecords) {
    return mayHaveRecords ? Math.max(0, highWatermark - firstUnreadOffset()) : 0;
  }
}
