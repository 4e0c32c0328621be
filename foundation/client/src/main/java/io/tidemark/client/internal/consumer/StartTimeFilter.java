package io.tidemark.client.internal.consumer;

/**
 * Drops the records before the one at which a replay from a time begins. A search by time cannot
 * always find that record, because it may lie behind an open transaction, or follow an aborted
 * record that the search has found instead.
 */
public final class StartTimeFilter {
  /** Drops no record. */
  public static final StartTimeFilter NONE = new StartTimeFilter(0, 0);

  private final long startTimeMs;

  /** The offset from which all records are kept, whatever their timestamps are. */
  private volatile long keepsFrom;

  /**
   * Creates the filter for one replay.
   *
   * @param highWatermark the partition's end when the replay starts
   */
  public StartTimeFilter(long startTimeMs, long highWatermark) {
    this.startTimeMs = startTimeMs;
    this.keepsFrom = highWatermark;
  }

  /** Returns whether the record precedes the replay. Call this method in the order of offsets. */
  public boolean drops(long offset, long timestamp) {
    if (offset < keepsFrom && timestamp >= startTimeMs) {
      keepsFrom = offset;
    }
    return offset < keepsFrom;
  }
}
