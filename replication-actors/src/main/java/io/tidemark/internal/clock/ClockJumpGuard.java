package io.tidemark.internal.clock;

/**
 * Delays expiry when a single clock claims that much time has passed: at a start, or by a jump. The
 * node cannot tell that from a long outage, so NTP or an operator get an hour to correct it. A leap
 * of more than a day would delete too much, so only an operator or a second clock can confirm it.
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
