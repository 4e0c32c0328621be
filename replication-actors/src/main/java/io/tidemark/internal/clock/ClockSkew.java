package io.tidemark.internal.clock;

/**
 * How far a node's wall clock is from the median of all nodes' clocks. It is used to warn operators
 * about clocks that are not synchronized.
 *
 * @param aheadMs how far the clock is ahead. It is negative if the clock is behind, and 0 for a
 *     difference that is not worth a warning
 * @param disputed whether no majority agrees, so that the other clocks may be the wrong ones
 */
public record ClockSkew(long aheadMs, boolean disputed) {
  public static final ClockSkew NONE = new ClockSkew(0, false);

  static final long WARNING_THRESHOLD_MS = 10_000;

  public static ClockSkew of(long wallClockMs, AgreedTime agreed) {
    long ahead = wallClockMs - agreed.earliestMs();
    long behind = agreed.latestMs() - wallClockMs;
    if (Math.max(ahead, behind) <= WARNING_THRESHOLD_MS) {
      return NONE;
    }
    return new ClockSkew(ahead > behind ? ahead : -behind, ahead + behind > WARNING_THRESHOLD_MS);
  }
}
