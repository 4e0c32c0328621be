package io.tidemark.internal.clock;

/**
 * The current time according to the median of the nodes' wall clocks, in ms since the epoch. Timers
 * and retention use it so that one wrong clock cannot make them act early. The two bounds are
 * normally equal, and differ only while no majority agrees, as with two nodes whose clocks differ.
 *
 * @param earliestMs the lower bound: a majority of the clocks has reached this time
 * @param latestMs the upper bound: a majority of the clocks has not passed this time
 * @param isKnown false until the node has learned the median after its start. Both bounds then come
 *     from the node's own wall clock
 * @param isDoubted whether the time results from a large forward jump of the only available clock,
 *     so that it must not yet be used to delete data; see {@link ClockJumpGuard}
 */
public record AgreedTime(long earliestMs, long latestMs, boolean isKnown, boolean isDoubted) {

  public AgreedTime(long earliestMs, long latestMs, boolean isKnown) {
    this(earliestMs, latestMs, isKnown, false);
  }

  public static AgreedTime exactly(long timeMs) {
    return new AgreedTime(timeMs, timeMs, true);
  }

  /**
   * Returns the time to use for expiry, which a majority of the clocks has reached. It is 0 while
   * the time is unknown or doubted, so that nothing expires.
   */
  public long reachedMs() {
    return reachedMs(false);
  }

  /**
   * Returns the time to use for expiry like {@link #reachedMs()}, but an urgent caller also accepts
   * a doubted time, because a nearly full disk cannot wait until the jump is accepted.
   */
  public long reachedMs(boolean isUrgent) {
    return isKnown && (isUrgent || !isDoubted) ? earliestMs : 0;
  }
}
