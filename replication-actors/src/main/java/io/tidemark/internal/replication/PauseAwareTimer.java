package io.tidemark.internal.replication;

/**
 * Measures how long a replica has waited for a peer or a disk, while discounting pauses of its own
 * process, such as garbage collections. After a pause, the awaited message may already be in the
 * mailbox, and an ordinary timeout would blame a healthy peer.
 *
 * <p>The owner polls the timer four times per timeout. A much longer gap between two polls
 * indicates a pause, so no gap counts for more than three eighths of the timeout.
 */
public final class PauseAwareTimer {
  private static final int POLLS_PER_TIMEOUT = 4;

  /**
   * After the other replicas have finished, a replica may take this multiple of their duration
   * before it counts as slow.
   */
  private static final int SLOWNESS_FACTOR = 2;

  private long lastTimeoutNanos;
  private long waitedNanos;
  private long lastPollNanos;

  /**
   * Returns how long to wait for one replica after the other replicas have finished in {@code
   * othersNanos}.
   */
  public static long timeoutNanosAfter(long minTimeoutNanos, long othersNanos) {
    return Math.max(minTimeoutNanos, SLOWNESS_FACTOR * othersNanos);
  }

  /** Starts measuring a new wait. */
  public void start(long now) {
    waitedNanos = 0;
    lastPollNanos = now;
  }

  /**
   * Polls the timer, and returns whether the wait has reached the timeout, which may differ from
   * one call to the next.
   */
  public boolean hasExpired(long timeoutNanos, long now) {
    lastTimeoutNanos = timeoutNanos;
    waitedNanos = waitedNanos(now);
    lastPollNanos = now;
    return waitedNanos >= timeoutNanos;
  }

  /** Returns the time since the timer was started, without the pauses of this process. */
  public long waitedNanos(long now) {
    return waitedNanos
        + Math.max(0, Math.min(now - lastPollNanos, lastTimeoutNanos / POLLS_PER_TIMEOUT * 3 / 2));
  }

  /** Returns when {@link #hasExpired} must be called again. */
  public long nextPollNanos() {
    return lastPollNanos
        + Math.min(lastTimeoutNanos / POLLS_PER_TIMEOUT, lastTimeoutNanos - waitedNanos);
  }
}
