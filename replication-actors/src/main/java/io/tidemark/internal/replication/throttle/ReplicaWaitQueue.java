package io.tidemark.internal.replication.throttle;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A first-come, first-served queue of a node's replicas that wait for permission to catch up or to
 * restore. Thousands of replicas may poll for their position, so only the first 64 positions are
 * counted exactly and the rest are estimated, which keeps the cost of a poll constant.
 */
final class ReplicaWaitQueue {
  /** The number of positions at the front of the queue that are counted exactly. */
  static final int EXACT_POSITIONS = 64;

  private static final class Waiter {
    private final long ticket;
    private long lastPollNanos;

    Waiter(long ticket) {
      this.ticket = ticket;
    }
  }

  private final Map<Object, Waiter> queue = new LinkedHashMap<>();
  private long nextTicket;

  /**
   * Adds the replica to the queue, or renews its place.
   *
   * @return the number of replicas ahead of it. From {@link #EXACT_POSITIONS} on, this may include
   *     replicas that have left
   */
  int pollPosition(Object replica, long now) {
    Waiter waiter = queue.computeIfAbsent(replica, it -> new Waiter(nextTicket++));
    waiter.lastPollNanos = now;
    Iterator<Waiter> ahead = queue.values().iterator();
    Waiter other = ahead.next();
    int position = 0;
    for (; other != waiter && position < EXACT_POSITIONS; position++) {
      other = ahead.next();
    }
    return (int) Math.min(queue.size() - 1, position + waiter.ticket - other.ticket);
  }

  /** Removes the replicas near the front of the queue that have not polled since the given time. */
  void removeInactive(long sinceNanos) {
    Iterator<Waiter> iterator = queue.values().iterator();
    for (int kept = 0; iterator.hasNext() && kept < EXACT_POSITIONS; ) {
      if (iterator.next().lastPollNanos - sinceNanos < 0) {
        iterator.remove();
      } else {
        kept++;
      }
    }
  }

  void remove(Object replica) {
    queue.remove(replica);
  }

  boolean isEmpty() {
    return queue.isEmpty();
  }
}
