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

  /** Counts a failure, and returns the wait after it. */
  public long next() {
    last = last > limit / 2 ? limit : Math.min(limit, Math.max(first, 2 * last));
    return last;
  }

  /** The wait after the last failure; 0 without one. */
  public long last() {
    return last;
  }

  public void reset() {
    last = 0;
  }
}
