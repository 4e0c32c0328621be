package io.tidemark.internal.clock;

/**
 * Pauses time-based deletion when the only available wall clock, as in a cluster of one node, moves
 * ahead by more than an hour, either at run time or across a restart.
 *
 * <p>The node cannot tell a wrong clock from a long outage, and trusting a wrong clock would delete
 * records early. A jump of up to a day is therefore accepted only after an hour, in which NTP or an
 * operator can correct it. A larger jump must be confirmed by an operator or by another node's
 * clock.
 *
 * @param believedMs the time that is not in doubt, minus the monotonic clock
 * @param sinceMs when the doubt began, on the monotonic clock; −1 without one
 */
public record ClockJumpGuard(long believedMs, long sinceMs) {
  private static final long HOUR_MS = 3_600_000;
  private static final long DAY_MS = 24 * HOUR_MS;

  /** For a new directory, which has nothing to lose. */
  public static final ClockJumpGuard NONE = after(Long.MAX_VALUE / 2);

  /**
   * @param lastRunMs the last time that the node has believed, in ms since the epoch
   */
  public static ClockJumpGuard after(long lastRunMs) {
    return new ClockJumpGuard(lastRunMs, -1);
  }

  /** Returns whether a jump is currently waiting for confirmation. */
  public boolean exists() {
    return sinceMs >= 0;
  }

  public ClockJumpGuard with(AgreedTimeOffsets agreed, long nowMs) {
    if (!agreed.isKnown()) {
      return this;
    }
    boolean isBelieved =
        !agreed.isLone()
            || agreed.earliestMs() - believedMs <= HOUR_MS
            || exists() && nowMs - sinceMs >= HOUR_MS && agreed.earliestMs() - believedMs <= DAY_MS;
    return isBelieved
        ? after(agreed.earliestMs())
        : new ClockJumpGuard(believedMs, exists() ? sinceMs : nowMs);
  }
}
