package io.tidemark.bench.workload;

import java.util.Arrays;

/**
 * Tracks the longest time for which any partition acknowledged no record. Under a steady load, that
 * gap is the outage that a failover causes for a producer. Times are in nanoseconds. This class is
 * thread-safe.
 */
public final class AckGapTracker {
  private final long[] last;
  private final long[] longest;

  public AckGapTracker(int partitions, long now) {
    this.last = new long[partitions];
    this.longest = new long[partitions];
    Arrays.fill(last, now);
  }

  public synchronized void acknowledged(int partition, long now) {
    longest[partition] = Math.max(longest[partition], now - last[partition]);
    last[partition] = now;
  }

  /** Starts a new measurement. A gap that is still open keeps its original start time. */
  public synchronized void begin() {
    Arrays.fill(longest, 0);
  }

  /** The longest of any partition since {@link #begin}, one that is still open included. */
  public synchronized long longest(long now) {
    return Math.max(Arrays.stream(longest).max().orElse(0), open(now));
  }

  /** Returns the longest time that any partition has currently gone without an acknowledgement. */
  public synchronized long open(long now) {
    return now - Arrays.stream(last).min().orElse(now);
  }
}
