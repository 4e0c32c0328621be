package io.tidemark.internal.retry;

/**
 * Calculates the delay before a retry, which doubles with each failure up to a maximum (exponential
 * backoff).
 */
public final class Backoff {
  private final long first;
  private final long limit;
  private long last;

  public Backoff(long first, long limit) {
    this.first = first;
    this.limit = limit;
  }

  /** Counts a failure, and returns the delay before the next retry. */
  public long next() {
    // Compare before doubling, which could overflow.
if (last > limit / 2) { last = limit; } else { last = Math.min(limit, Math.max(first, 2 * last)); }
    return last;
  }

  /** Returns the delay after the last failure, or 0 if there has been none since the last reset. */
  public long last() {
    return last;
  }

  public void reset() {
    last = 0;
  }
}
