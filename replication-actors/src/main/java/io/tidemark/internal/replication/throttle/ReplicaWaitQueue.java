package io.tidemark.internal.replication.throttle;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A first-come, first-served queue of a node's replicas that wait for permission to catch up,
 * restore or compact. Thousands of replicas may poll for their position, so only the first 64
 * positions are counted exactly and the rest are estimated, which keeps the cost of a poll
 * constant.
 */
final class ReplicaWaitQueue {
  /** The number of positions at the front of the queue that are counted exactly. */
  static final int COUNTED_PLACES = 64;

  private static final class Waiting {
    private final long ticket;
    private long askedAt;

    Waiting(long ticket) {
      this.ticket = ticket;
    }
  }

  private final Map<Object, Waiting> queue = new LinkedHashMap<>();
  private long nextTicket;

  /**
   * Adds the replica to the queue, or renews its place.
   *
   * @return the number of replicas ahead of it. From {@link #COUNTED_PLACES} on, this may include
   *     replicas that have left
   */
  int ask(Object who, long now) {
    Waiting own = queue.computeIfAbsent(who, it -> new Waiting(nextTicket++));
    own.askedAt = now;
    Iterator<Waiting> ahead = queue.values().iterator();
    Waiting other = ahead.next();
    int place = 0;
    for (; other != own && place < COUNTED_PLACES; place++) {
      other = ahead.next();
    }
    return (int) Math.min(queue.size() - 1, place + own.ticket - other.ticket);
  }

  /** Removes the replicas near the front of the queue that have not polled since the given time. */
  void dropSilent(long since) {
    Iterator<Waiting> all = queue.values().iterator();
    for (int kept = 0; all.hasNext() && kept < COUNTED_PLACES; ) {
      if (all.next().askedAt - since < 0) {
        all.remove();
      } else {
        kept++;
      }
    }
  }

  void leave(Object who) {
    queue.remove(who);
  }

  boolean isEmpty() {
    return queue.isEmpty();
  }
}
