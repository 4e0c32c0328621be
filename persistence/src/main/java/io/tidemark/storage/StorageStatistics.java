package io.tidemark.storage;

import io.tidemark.internal.journal.metrics.StorageCounters;

/**
 * The storage's statistics at one moment. A commit that happens meanwhile may be counted partly.
 */
public final class StorageStatistics {
  private final StorageCounters.Snapshot counted;

  StorageStatistics(StorageCounters.Snapshot counted) {
    this.counted = counted;
  }

  /** The number of group commits. */
  public long commits() {
    return counted.commits();
  }

  /** The number of entries in all commits. */
  public long entries() {
    return counted.entries();
  }

  /** The size of all committed entries. */
  public long bytes() {
    return counted.bytes();
  }

  /** The average number of entries per commit; 0 when there are none. */
  public double entriesPerCommit() {
    return counted.entriesPerCommit();
  }

  /** The number of logs that were opened. */
  public long recoveries() {
    return counted.recoveries();
  }

  /** The total time for opening logs. */
  public long recoveryNanos() {
    return counted.recoveryNanos();
  }

  /** The bytes that were read and checked to open logs. */
  public long recoveryBytes() {
    return counted.recoveryBytes();
  }

  /** The number of segments of open logs. */
  public long segments() {
    return counted.segments();
  }

  /** The number of flushes. */
  public long flushes() {
    return counted.flush().count();
  }

  /** The total time of all flushes. */
  public long flushNanos() {
    return counted.flush().sumNanos();
  }

  /**
   * A percentile of the flushes' durations, at most an eighth too high.
   *
   * @param percentile above 0 and up to 100
   */
  public long flushPercentileNanos(double percentile) {
    return counted.flush().percentileNanos(percentile);
  }
}
