package io.tidemark.internal.replication.throttle;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The replicas that wait for a turn, in the order of their first requests. They ask again and
 * again, so the cost of a request must not depend on the length of the line.
 */
final class ReplicaWaitQueue {
  /** So many places are counted. The others are estimated. */
  static final int COUNTED_PLACES = 64;

  private static final class Waiting {
    private final long ticket;
    private long askedAt;

    Waiting(long ticket) {
      this.ticket = ticket;
    }
  }

  private final Map<Object, Waiting> line = new LinkedHashMap<>();
  private long nextTicket;

  /**
   * Joins the line, or keeps the place in it.
   *
   * @return how many are ahead. From {@link #COUNTED_PLACES} on, this may include some that left
   */
  int ask(Object who, long now) {
    Waiting own = line.computeIfAbsent(who, it -> new Waiting(nextTicket++));
    own.askedAt = now;
    Iterator<Waiting> ahead = line.values().iterator();
    Waiting other = ahead.next();
    int place = 0;
    for (; other != own && place < COUNTED_PLACES; place++) {
      other = ahead.next();
    }
    return (int) Math.min(line.size() - 1, place + own.ticket - other.ticket);
  }

  /** Removes those at the counted places that have not asked since that time. */
  void dropSilent(long since) {
    Iterator<Waiting> all = line.values().iterator();
    for (int kept = 0; all.hasNext() && kept < COUNTED_PLACES; ) {
      if (all.next().askedAt - since < 0) {
        all.remove();
      } else {
        kept++;
      }
    }
  }

  void leave(Object who) {
    line.remove(who);
  }

  boolean isEmpty() {
    return line.isEmpty();
  }
}
