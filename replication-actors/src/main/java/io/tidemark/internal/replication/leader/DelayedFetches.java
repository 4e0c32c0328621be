package io.tidemark.internal.replication.leader;

import org.jspecify.annotations.Nullable;
import static io.tidemark.internal.time.Deadlines.NEVER;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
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
  /** The maximum number of waiting consumers. Further consumers get an immediate response. */
  static final int MAX_READERS = 1_000;

  /**
   * A fetch that waits for records.
   *
   * @param fetcher the request's sender
   * @param <F> the kind of sender
   * @param bytesAtStart total bytes that the log had received when the fetch began to wait
   */
  public record DelayedFetch<F extends Fetcher>(
      long token, FetchRequest request, F fetcher, long deadlineNanos, long bytesAtStart) {
    public boolean isExpired(long now) {
      return deadlineNanos - now <= 0;
    }

    /**
     * Returns whether enough bytes were appended while the fetch waited. Records that were already
     * in the log are sent whatever their size.
     */
    public boolean hasMinBytes(LogState log) {
      long appended = log.bytes() - bytesAtStart;
      return appended == 0 || appended >= request.minBytes();
    }
  }

  private final Map<Integer, DelayedFetch<Fetcher.Follower>> replicas = new LinkedHashMap<>();
  private final Map<Long, DelayedFetch<Fetcher.Consumer>> readers = new LinkedHashMap<>();

  void addFollower(DelayedFetch<Fetcher.Follower> delayed) {
    replicas.put(delayed.fetcher().replicaId(), delayed);
  }

  /** Adds a consumer's fetch, or returns false if too many consumers are waiting already. */
  public boolean addConsumer(DelayedFetch<Fetcher.Consumer> delayed) {
    if (readers.size() >= MAX_READERS) {
      return false;
    }
    readers.put(delayed.token(), delayed);
    return true;
  }

  /** Removes and returns the follower's waiting fetch, or returns null if it has none. */
  @Nullable DelayedFetch<Fetcher.Follower> takeOlder(int replicaId) {
    return replicas.remove(replicaId);
  }

  /** Returns the follower's waiting fetch, or null if it has none. */
  @Nullable DelayedFetch<Fetcher.Follower> fetchOf(int replicaId) {
    return replicas.get(replicaId);
  }

  /** Removes and returns the followers' fetches that are ready. */
  List<DelayedFetch<Fetcher.Follower>> takeFollowers(
      Predicate<DelayedFetch<Fetcher.Follower>> ready) {
    return take(replicas, ready);
  }

  /** Removes and returns the consumers' fetches that are ready. */
  public List<DelayedFetch<Fetcher.Consumer>> takeConsumers(
      Predicate<DelayedFetch<Fetcher.Consumer>> ready) {
    return take(readers, ready);
  }

  private static <T> List<T> take(Map<?, T> waiting, Predicate<T> ready) {
    List<T> taken = new ArrayList<>();
    for (Iterator<T> all = waiting.values().iterator(); all.hasNext(); ) {
      T delayed = all.next();
      if (ready.test(delayed)) {
        all.remove();
        taken.add(delayed);
      }
    }
    return taken;
  }

  public boolean hasConsumers() {
    return !readers.isEmpty();
  }

  /** Returns whether a consumer waits for the very next record, and not for a larger batch. */
  public boolean hasConsumerOfNextRecord() {
    for (DelayedFetch<?> delayed : readers.values()) {
      if (delayed.request().minBytes() <= 1) {
        return true;
      }
    }
    return false;
  }

  Iterable<DelayedFetch<Fetcher.Follower>> ofReplicas() {
    return replicas.values();
  }

  /** Returns when the first of the waiting fetches expires. */
  public long nextDeadline() {
    long next = NEVER;
    for (DelayedFetch<?> delayed : replicas.values()) {
      next = Math.min(next, delayed.deadlineNanos());
    }
    for (DelayedFetch<?> delayed : readers.values()) {
      next = Math.min(next, delayed.deadlineNanos());
    }
    return next;
  }
}
