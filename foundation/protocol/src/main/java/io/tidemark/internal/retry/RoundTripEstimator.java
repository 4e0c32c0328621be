package io.tidemark.internal.retry;

import static java.util.concurrent.TimeUnit.SECONDS;

/**
 * Estimates the typical and the minimum round-trip time of batched requests for {@link RoundPacer},
 * which decides from them when to send the next batch. The recent minimum approximates the network
 * latency, and any time above it is attributed to processing and queueing.
 */
final class RoundTripEstimator {
  /**
   * The minimum is taken over the current and the previous period. A period ends once it has lasted
   * this long and has enough samples.
   */
  private static final long PERIOD_NANOS = SECONDS.toNanos(5);

  private static final int PERIOD_SAMPLES = 64;

  private long currentMinNanos = Long.MAX_VALUE;
  private long previousMinNanos = Long.MAX_VALUE;
  private long periodEndsAt;
  private int samples;
  private long typicalNanos;

  /**
   * Records the duration of a round. The typical time falls fast and rises slowly, so that an
   * outage hardly distorts it.
   */
  void recordRound(long roundTripNanos, long now) {
    updateMinimum(roundTripNanos, now);
    if (typicalNanos == 0) {
      typicalNanos = roundTripNanos;
    } else if (roundTripNanos < typicalNanos) {
      typicalNanos = (typicalNanos + roundTripNanos) / 2;
    } else {
      typicalNanos += Math.min(roundTripNanos - typicalNanos, typicalNanos) / 8;
    }
  }

  /** Includes a round trip in the recent minimum, without changing the typical time. */
  void updateMinimum(long roundTripNanos, long now) {
    if (++samples >= PERIOD_SAMPLES && now >= periodEndsAt) {
      previousMinNanos = currentMinNanos;
      currentMinNanos = Long.MAX_VALUE;
      periodEndsAt = now + PERIOD_NANOS;
      samples = 0;
    }
    currentMinNanos = Math.min(currentMinNanos, roundTripNanos);
  }

  /** Returns the recent minimum round-trip time, or 0 before the first round. */
  long minNanos() {
    return Math.min(typicalNanos, Math.min(currentMinNanos, previousMinNanos));
  }

  /** Returns the typical round-trip time, or 0 before the first round. */
  long typicalNanos() {
    return typicalNanos;
  }
}
