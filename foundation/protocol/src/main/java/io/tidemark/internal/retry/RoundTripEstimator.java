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

  private long least = Long.MAX_VALUE;
  private long leastBefore = Long.MAX_VALUE;
  private long periodEndsAt;
  private int samples;
  private long usual;

  /**
   * Records the duration of a round. The typical time falls fast and rises slowly, so that an
   * outage hardly distorts it.
   */
  void round(long nanos, long now) {
    roundTrip(nanos, now);
    if (usual == 0) {
      usual = nanos;
    } else if (nanos < usual) {
      usual = (usual + nanos) / 2;
    } else {
      usual += Math.min(nanos - usual, usual) / 8;
    }
  }

  /** Includes a round trip in the recent minimum, without changing the typical time. */
  void roundTrip(long nanos, long now) {
    if (++samples >= PERIOD_SAMPLES && now >= periodEndsAt) {
      leastBefore = least;
      least = Long.MAX_VALUE;
      periodEndsAt = now + PERIOD_NANOS;
      samples = 0;
    }
    least = Math.min(least, nanos);
  }

  /** Returns the recent minimum round-trip time, or 0 before the first round. */
  long least() {
    return Math.min(usual, Math.min(least, leastBefore));
  }

  /** Returns the typical round-trip time, or 0 before the first round. */
  long usual() {
    return usual;
  }
}
