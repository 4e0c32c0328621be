package io.tidemark.internal.replication.throttle;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.HashMap;
import java.util.Map;

/**
 * Spaces out the fetch retries that a node's followers send to each other broker, to one per
 * millisecond. A few followers are hardly delayed, but thousands of them cannot flood a broker that
 * is already slow to respond.
 *
 * <p>All replicas of a node share one object. Callers pass the time of a common monotonic clock.
 * Not thread-safe: for actors, {@code replica.actor.ThreadSafeThrottle} adds the lock.
 */
public class FetchRetryPacer {
  static final long SPACING_NANOS = MILLISECONDS.toNanos(1);

  /**
   * The longest delay of a retry, which suffices for 10,000 followers. A longer backlog is assumed
   * to consist of abandoned retries, and is discarded.
   */
  private static final long MAX_DELAY_NANOS = SECONDS.toNanos(10);

  private final Map<Integer, Long> nextSlotByBroker = new HashMap<>();

  /**
   * Reserves and returns the time of one retry to that broker. Call it when the follower's own
   * pause has ended, because later retries queue behind this one.
   */
  public long reserve(int broker, long now) {
    long nextSlotNanos = nextSlotByBroker.getOrDefault(broker, now);
    long retryAtNanos =
        nextSlotNanos > now && nextSlotNanos - now <= MAX_DELAY_NANOS ? nextSlotNanos : now;
    nextSlotByBroker.put(broker, retryAtNanos + SPACING_NANOS);
    return retryAtNanos;
  }
}
