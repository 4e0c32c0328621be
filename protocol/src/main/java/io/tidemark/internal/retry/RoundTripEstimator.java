package io.tidemark.internal.retry;

/**
 * Estimates the typical and the minimum round-trip time of batched requests for {@link RoundPacer},
 * which decides from them when to send the next batch. The recent minimum approximates the network
 * latency, and any time above it is attributed to processing and queueing.
 */
final class RoundTripEstimator {
  /**
   * The shortest time counts for one to two periods. A period has both this time and this count.
   */
  private static final long PERIOD_NANOS = 5_000_000_000L;

  private static final int PERIOD_SAMPLES = 64;

  private long least = Long.MAX_VALUE;
  private long leastBefore = Long.MAX_VALUE;
  private long periodEndsAt;
  private int samples;
  private long usual;

  /** The usual time falls fast and rises slowly, so that an outage hardly counts. */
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

  void roundTrip(long nanos, long now) {
    if (++samples >= PERIOD_SAMPLES && now >= periodEndsAt) {
      leastBefore = least;
      least = Long.MAX_VALUE;
      periodEndsAt = now + PERIOD_NANOS;
      samples = 0;
    }
    least = Math.min(least, nanos);
  }

  /** 0 before the first round. */
  long least() {
    return Math.min(usual, Math.min(least, leastBefore));
  }

  /** 0 before the first round. */
  long usual() {
    return usual;
  }
}
