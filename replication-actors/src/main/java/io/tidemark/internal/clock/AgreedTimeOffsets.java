package io.tidemark.internal.clock;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

/**
 * Stores the cluster's {@link AgreedTime}, the median of the nodes' wall clocks, as a difference in
 * ms from this node's monotonic clock. The node can thus compute the agreed time at any moment,
 * even if its own wall clock jumps or the controller is unreachable.
 *
 * @param isSingleClock whether the median was computed from a single clock, as in a cluster of one
 *     node, so that no other clock confirms it
 */
public record AgreedTimeOffsets(
    long earliestMs, long latestMs, boolean isKnown, boolean isSingleClock) {
  public static final AgreedTimeOffsets UNKNOWN =
      new AgreedTimeOffsets(0, 0, /* isKnown= */ false, /* isSingleClock= */ false);

  /** Clocks agree if they differ by at most this time. It includes the delay of heartbeats. */
  static final long TOLERANCE_MS = 1_000;

  /** Times in messages that may have been delayed for longer than this are ignored. */
  static final long MAX_DELAY_NANOS = SECONDS.toNanos(5);

  /**
   * Returns the agreed time. If the local wall clock is within the tolerance, its reading is used
   * instead, because network delay does not affect it.
   */
  public AgreedTime timeAt(long nowNanos, long wallClockMs) {
    if (!isKnown) {
      return new AgreedTime(wallClockMs, wallClockMs, /* isKnown= */ false);
    }
    long nowMs = NANOSECONDS.toMillis(nowNanos);
    return new AgreedTime(
        preferWallClock(nowMs + earliestMs, wallClockMs),
        preferWallClock(nowMs + latestMs, wallClockMs),
        /* isKnown= */ true);
  }

  private static long preferWallClock(long agreedMs, long wallClockMs) {
    return Math.abs(wallClockMs - agreedMs) <= TOLERANCE_MS ? wallClockMs : agreedMs;
  }

  boolean isNear(AgreedTimeOffsets other) {
    return other.isKnown
        && Math.abs(earliestMs - other.earliestMs) <= TOLERANCE_MS
        && Math.abs(latestMs - other.latestMs) <= TOLERANCE_MS;
  }
}
