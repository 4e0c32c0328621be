package io.tidemark.internal.replication.throttle;

import static java.util.concurrent.TimeUnit.SECONDS;

/**
 * Limits the bytes per second of throttled replication traffic, such as that of followers which are
 * catching up. It allows a burst of one second's worth. Bytes are counted after they are sent, so
 * the balance can be negative; further throttled transfers then wait until it is positive again.
 *
 * <p>Each instance is shared by the replicas of a node. Callers pass the time of a common monotonic
 * clock. Not thread-safe: for actors, {@code replica.actor.ThreadSafeThrottle} adds the lock.
 */
public class TokenBucket {

  private long bytesPerSecond;
  private double tokens;
  private long lastRefillNanos;
  private boolean everFilled;

  /**
   * Creates a bucket that starts with one second's worth of bytes.
   *
   * @param bytesPerSecond 0 for no limit
   */
  public TokenBucket(long bytesPerSecond) {
    this.bytesPerSecond = bytesPerSecond;
  }

  /** Changes the limit; 0 for none. A debt from the old limit is dropped. */
  public void setRate(long newBytesPerSecond) {
    if (newBytesPerSecond != bytesPerSecond) {
      bytesPerSecond = newBytesPerSecond;
      tokens = 0;
      everFilled = false;
    }
  }

  /** Counts bytes that have been sent. */
  public void consume(long bytes, long now) {
    if (bytesPerSecond > 0) {
      refill(now);
      tokens -= bytes;
    }
  }

  /**
   * Returns the earliest time at which further bytes may be sent, which is {@code now} if the
   * balance is positive.
   */
  public long availableAtNanos(long now) {
    if (bytesPerSecond == 0) {
      return now;
    }
    refill(now);
    return tokens > 0 ? now : now + 1 + (long) (-tokens / bytesPerSecond * SECONDS.toNanos(1));
  }

  /** Adds the tokens earned since the last refill, or none if the clock has gone back. */
  private void refill(long now) {
    double bytesPerNano = (double) bytesPerSecond / SECONDS.toNanos(1);
    double gained = everFilled ? (now - lastRefillNanos) * bytesPerNano : bytesPerSecond;
    if (gained > 0) {
      tokens = Math.min((double) bytesPerSecond, tokens + gained);
      lastRefillNanos = now;
      everFilled = true;
    }
  }
}
