package io.tidemark.storage;

import io.tidemark.internal.storage.metrics.StorageCounters;

/**
 * An immutable snapshot of how much the local journal has written, flushed and recovered since this
 * node opened its storage directory. An entry is one persisted event, and a commit is a group of
 * entries that are written to disk together. A commit that coincides with the snapshot may be
 * included in only some of the counters.
 */
public final class StorageStatistics {
  private final StorageCounters.Snapshot counters;

  StorageStatistics(StorageCounters.Snapshot counters) {
    this.counters = counters;
  }

  /** Returns the number of group commits, each of which writes one or more entries. */
  public long commits() {
    return counters.commits();
  }

  /** Returns the number of entries in all commits. */
  public long entries() {
    return counters.entries();
  }

  /** Returns the total size of all committed entries in bytes. */
  public long bytes() {
    return counters.bytes();
  }

  /** Returns the average number of entries per commit, or 0 before the first commit. */
  public double entriesPerCommit() {
    return counters.entriesPerCommit();
  }

  /** Returns how many times a log was opened. */
  public long recoveries() {
    return counters.recoveries();
  }

  /** Returns the total time spent opening logs, in nanoseconds. */
  public long recoveryNanos() {
    return counters.recoveryNanos();
  }

  /** Returns the number of bytes that were read and checked while opening logs. */
  public long recoveryBytes() {
    return counters.recoveryBytes();
  }

  /** Returns the current number of segments in open logs. */
  public long segments() {
    return counters.segments();
  }

  /**
   * Returns the number of commits that waited for a flush to disk. Background flushes, such as
   * those of the flush policy {@code os}, are not counted.
   */
  public long flushes() {
    return counters.flush().count();
  }

  /** Returns the total duration of the {@link #flushes} in nanoseconds. */
  public long flushNanos() {
    return counters.flush().sumNanos();
  }

  /**
   * Returns a percentile of the flush durations in nanoseconds, overestimated by at most 12.5%.
   *
   * @param percentile above 0 and up to 100, for example 99.9
   */
  public long flushPercentileNanos(double percentile) {
    return counters.flush().percentileNanos(percentile);
  }
}
