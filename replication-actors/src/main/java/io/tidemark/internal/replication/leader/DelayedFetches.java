package io.tidemark.internal.replication.leader;

import io.tidemark.internal.protocol.replica.FetchRequest;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Holds long-polling fetches at a replica until records arrive or their maximum wait has passed.
 * Its size is bounded: a follower's new fetch replaces its previous one, and the number of waiting
 * consumers is limited.
 */
public final class DelayedFetches {
  /** Maximum number of waiting readers; further ones get an immediate answer. */
  static final int MAX_READERS = 1_000;

  /**
   * @param bytesAtStart total bytes that the log had received when the fetch began to wait
   */
  public record DelayedFetch(
      long token, FetchRequest request, long deadlineNanos, long bytesAtStart) {}

  private final Map<Integer, DelayedFetch> replicas = new LinkedHashMap<>();
  private final Map<Long, DelayedFetch> readers = new LinkedHashMap<>();

  /** Adds a waiting fetch, or returns false if too many consumers are waiting already. */
  public boolean add(DelayedFetch delayed) {
    if (delayed.request().isFromReplica()) {
      replicas.put(delayed.request().replicaId(), delayed);
      return true;
    }
    if (readers.size() >= MAX_READERS) {
      return false;
    }
    readers.put(delayed.token(), delayed);
    return true;
  }

  /**
   * Removes and returns the older fetch of a replica that sends a new one; null when there is none.
   */
  DelayedFetch takeOlder(int replicaId) {
    return replicas.remove(replicaId);
  }

  /** Returns the follower's waiting fetch, or null if it has none. */
  DelayedFetch fetchOf(int replicaId) {
    return replicas.get(replicaId);
  }

  /** Removes and returns the fetches that are ready. */
  public List<DelayedFetch> take(Predicate<DelayedFetch> ready) {
    List<DelayedFetch> taken = new ArrayList<>();
    drain(replicas.values().iterator(), ready, taken);
    drain(readers.values().iterator(), ready, taken);
    return taken;
  }

  private static void drain(
      Iterator<DelayedFetch> all, Predicate<DelayedFetch> ready, List<DelayedFetch> taken) {
    while (all.hasNext()) {
      DelayedFetch delayed = all.next();
      if (ready.test(delayed)) {
        all.remove();
        taken.add(delayed);
      }
    }
  }

  Iterable<DelayedFetch> ofReplicas() {
    return replicas.values();
  }

  public long nextDeadline() {
    long next = Long.MAX_VALUE;
    for (DelayedFetch delayed : replicas.values()) {
      next = Math.min(next, delayed.deadlineNanos());
    }
    for (DelayedFetch delayed : readers.values()) {
      next = Math.min(next, delayed.deadlineNanos());
    }
    return next;
  }
}
