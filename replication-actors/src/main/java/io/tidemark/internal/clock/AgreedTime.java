package io.tidemark.internal.clock;

/**
 * The time by the clocks of most nodes, in ms since the epoch. It is a range only while no majority
 * agrees, as with two nodes whose clocks differ.
 *
 * @param earliestMs most clocks have reached this time
 * @param latestMs most clocks have not passed this time
 * @param isKnown false for a moment after the node's start; both times are then its own clock's
 * @param isDoubted see {@link ClockJumpGuard}
 */
public record AgreedTime(long earliestMs, long latestMs, boolean isKnown, boolean isDoubted) {

  public AgreedTime(long earliestMs, long latestMs, boolean isKnown) {
    this(earliestMs, latestMs, isKnown, false);
  }

  public static AgreedTime exactly(long ms) {
    return new AgreedTime(ms, ms, true);
  }

  /** The time for expiry: it has surely come. 0 while the time is unknown or doubted. */
  public long reachedMs() {
    return reachedMs(false);
  }

  /** A disk that is nearly full cannot wait for the end of a doubt. */
  public long reachedMs(boolean isUrgent) {
    return isKnown && (isUrgent || !isDoubted) ? earliestMs : 0;
  }
}
