package io.tidemark.internal.metrics;

import java.util.function.LongConsumer;

/**
 * A histogram of durations, from which the node's metrics report latency percentiles. Each range
 * between two powers of two is divided into eight buckets, so a reported percentile is at most one
 * eighth above the true value.
 */
public final class LatencyHistogram {
  private static final int SUB_BUCKET_BITS = 3;
  private static final int SUB_BUCKETS = 1 << SUB_BUCKET_BITS;

  /** The number of buckets. Values below 8 ns are exact. */
  static final int BUCKETS = (Long.SIZE - SUB_BUCKET_BITS) * SUB_BUCKETS;

  public static final LatencyHistogram EMPTY = new LatencyHistogram(new long[BUCKETS], 0, 0);

  private final long[] counts;
  private final long sumNanos;
  private final long maxNanos;
  private final long count;

  LatencyHistogram(long[] counts, long sumNanos, long maxNanos) {
    this.counts = counts;
    this.sumNanos = sumNanos;
    this.maxNanos = maxNanos;
    long total = 0;
    for (long bucketCount : counts) {
      total += bucketCount;
    }
    this.count = total;
  }

  static int bucketOf(long nanos) {
    if (nanos < SUB_BUCKETS) {
      return (int) Math.max(0, nanos);
    }
    int exponent = Long.SIZE - 1 - Long.numberOfLeadingZeros(nanos) - SUB_BUCKET_BITS;
    return (exponent << SUB_BUCKET_BITS) + (int) (nanos >>> exponent);
  }

  /** Returns the longest duration that falls into the bucket, in nanoseconds. */
  static long upperBound(int bucket) {
    if (bucket < SUB_BUCKETS) {
      return bucket;
    }
    int exponent = (bucket >>> SUB_BUCKET_BITS) - 1;
    long subBucket = (long) (bucket & (SUB_BUCKETS - 1)) + SUB_BUCKETS;
    return ((subBucket + 1) << exponent) - 1;
  }

  /** Returns the number of recorded durations. */
  public long count() {
    return count;
  }

  /**
   * Passes each duration that was recorded after an earlier snapshot to the action. A duration is
   * rounded to the middle of its bucket, so it never moves past a power of 2.
   */
  public void forEachSince(LatencyHistogram earlier, LongConsumer action) {
    long lowerBound = 0;
    for (int bucket = 0; bucket < counts.length; bucket++) {
      long middle = lowerBound + (upperBound(bucket) - lowerBound) / 2;
      for (long i = earlier.counts[bucket]; i < counts[bucket]; i++) {
        action.accept(middle);
      }
      lowerBound = upperBound(bucket) + 1;
    }
  }

  public long sumNanos() {
    return sumNanos;
  }

  /** Returns the longest recorded duration, or 0 if nothing was recorded. */
  public long maxNanos() {
    return maxNanos;
  }

  /**
   * Returns the duration that the given percentage of the recorded durations does not exceed, or 0
   * if nothing was recorded.
   *
   * @param percentile above 0 and up to 100
   */
  public long percentileNanos(double percentile) {
    if (!(percentile > 0 && percentile <= 100)) {
      throw new IllegalArgumentException("percentile " + percentile + "; allowed: above 0 to 100");
    }
    long rank = (long) Math.ceil(count * percentile / 100);
    long cumulativeCount = 0;
    for (int bucket = 0; bucket < counts.length; bucket++) {
      cumulativeCount += counts[bucket];
      if (cumulativeCount >= rank && cumulativeCount > 0) {
        return Math.min(upperBound(bucket), maxNanos);
      }
    }
    return 0;
  }
}
