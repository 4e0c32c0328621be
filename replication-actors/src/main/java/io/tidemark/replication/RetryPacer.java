package io.tidemark.replication;

import java.util.HashMap;
import java.util.Map;

/**
 * Spaces the retries of a node's followers, for each leader's node. A few followers retry as soon
 * as they want to. Thousands take turns, so the pause of each grows with their number. Otherwise a
 * slow leader would get more requests the slower it is.
 *
 * <p>All replicas of a node share one object. Callers pass the time of a common monotonic clock.
 * Not thread-safe: for actors, {@code replica.actor.SharedThrottle} adds the lock.
 */
public class RetryPacer {
  static final long SPACING_NANOS = 1_000_000;

  /** Enough for 10,000 followers. Only retries that were given up can fill more than this. */
  private static final long MAX_PAUSE_NANOS = 10_000_000_000L;

  private final Map<Integer, Long> nextFree = new HashMap<>();

  /** Reserves and returns the time of one retry to that broker, at {@code earliest} or later. */
  public long reserve(int broker, long earliest) {
    long free = nextFree.getOrDefault(broker, earliest);
    long at = free > earliest && free - earliest <= MAX_PAUSE_NANOS ? free : earliest;
    nextFree.put(broker, at + SPACING_NANOS);
    return at;
  }
}
