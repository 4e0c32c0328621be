package io.tidemark.internal.metrics;

import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;

/**
 * Records durations, such as those of disk flushes, for a {@link LatencyHistogram} in the node's
 * metrics. It is thread-safe, and cheap enough to call for every request.
 */
public final class LatencyRecorder {
  private final LongAdder[] counts = new LongAdder[LatencyHistogram.BUCKETS];
  private final LongAdder sumNanos = new LongAdder();
  private final LongAccumulator maxNanos = new LongAccumulator(Math::max, 0);

  public LatencyRecorder() {
    for (int i = 0; i < counts.length; i++) {
      counts[i] = new LongAdder();
    }
  }

  /**
   * Adds a duration, which must not be negative, to the histogram.
   *
   * @param nanos the duration, which must not be negative
   */
  public void record(long nanos) {
    counts[LatencyHistogram.bucketOf(nanos)].increment();
    sumNanos.add(nanos);
    maxNanos.accumulate(nanos);
  }

  public LatencyHistogram snapshot() {
    long[] sums = new long[counts.length];
    for (int i = 0; i < sums.length; i++) {
      sums[i] = counts[i].sum();
    }
    return new LatencyHistogram(sums, sumNanos.sum(), maxNanos.get());
  }
}
