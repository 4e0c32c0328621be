package io.tidemark.internal.replication;

/**
 * Measures how long a replica has waited for something, without the pauses of its own process.
 * After a pause, the awaited message may be just behind the timer's in the mailbox.
 *
 * <p>The owner looks four times within the limit. A longer gap between two looks was a pause, and
 * counts as little more than a quarter.
 */
public final class PauseAwareTimer {
  private static final int LOOKS = 4;

  /** A replica is slow if it needs this many times longer than the others, on top of their time. */
  private static final int SLOWER = 2;

  private long limitNanos;
  private long waitedNanos;
  private long lookedAt;

  /** The time to wait for one replica after the others needed {@code othersNanos}. */
  public static long limit(long leastNanos, long othersNanos) {
    return Math.max(leastNanos, SLOWER * othersNanos);
  }

  public void start(long now) {
    waitedNanos = 0;
    lookedAt = now;
  }

  /** Returns whether the wait has reached the limit, which may differ from look to look. */
  public boolean isOver(long limit, long now) {
    limitNanos = limit;
    waitedNanos = waitedNanos(now);
    lookedAt = now;
    return waitedNanos >= limit;
  }

  public long waitedNanos(long now) {
    return waitedNanos + Math.max(0, Math.min(now - lookedAt, limitNanos / LOOKS * 3 / 2));
  }

  /** When {@link #isOver} must be called again. */
  public long nextLook() {
    return lookedAt + Math.min(limitNanos / LOOKS, limitNanos - waitedNanos);
  }
}
