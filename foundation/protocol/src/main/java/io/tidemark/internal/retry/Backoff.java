package io.tidemark.internal.retry;

/**
 * Calculates the delay before a retry, which doubles with each failure up to a maximum (exponential
 * backoff).
 */
public final class Backoff {
  private final long initialDelay;
  private final long maxDelay;
  private long lastDelay;

  public Backoff(long initialDelay, long maxDelay) {
    this.initialDelay = initialDelay;
    this.maxDelay = maxDelay;
  }

  /** Counts a failure, and returns the delay before the next retry. */
  public long nextDelay() {
    // Compare before doubling, which could overflow.
    if (lastDelay > maxDelay / 2) {
      lastDelay = maxDelay;
    } else {
      lastDelay = Math.min(maxDelay, Math.max(initialDelay, 2 * lastDelay));
    }
    return lastDelay;
  }

  /** Returns the delay after the last failure, or 0 if there has been none since the last reset. */
  public long lastDelay() {
    return lastDelay;
  }

  public void reset() {
    lastDelay = 0;
  }
}
