package io.tidemark.internal.replication.leader;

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
import org.jspecify.annotations.Nullable;

/**
 * Holds long-polling fetches at a replica until records arrive or their maximum wait has passed.
 * Its size is bounded: a follower's new fetch replaces its previous one, and the number of waiting
 * consumers is limited.
 */
public final class DelayedFetches {
  /** The maximum number of waiting consumers. Further consumers get an immediate response. */
  static final int MAX_CONSUMERS = 1_000;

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
      long appended = log.appendedBytes() - bytesAtStart;
      return appended == 0 || appended >= request.minBytes();
    }
  }

  private final Map<Integer, DelayedFetch<Fetcher.Follower>> followers = new LinkedHashMap<>();
  private final Map<Long, DelayedFetch<Fetcher.Consumer>> consumers = new LinkedHashMap<>();

  void addFollower(DelayedFetch<Fetcher.Follower> delayed) {
    followers.put(delayed.fetcher().replicaId(), delayed);
  }

  /** Adds a consumer's fetch, or returns false if too many consumers are waiting already. */
  public boolean addConsumer(DelayedFetch<Fetcher.Consumer> delayed) {
    if (consumers.size() >= MAX_CONSUMERS) {
      return false;
    }
    consumers.put(delayed.token(), delayed);
    return true;
  }

  /** Removes and returns the follower's waiting fetch, or returns null if it has none. */
  @Nullable DelayedFetch<Fetcher.Follower> removeFetchOf(int replicaId) {
    return followers.remove(replicaId);
  }

  /** Returns the follower's waiting fetch, or null if it has none. */
  @Nullable DelayedFetch<Fetcher.Follower> fetchOf(int replicaId) {
    return followers.get(replicaId);
  }

  /** Removes and returns the followers' fetches that are ready. */
  List<DelayedFetch<Fetcher.Follower>> removeFollowers(
      Predicate<DelayedFetch<Fetcher.Follower>> ready) {
    return removeReady(followers, ready);
  }

  /** Removes and returns the consumers' fetches that are ready. */
  public List<DelayedFetch<Fetcher.Consumer>> removeConsumers(
      Predicate<DelayedFetch<Fetcher.Consumer>> ready) {
    return removeReady(consumers, ready);
  }

  private static <T> List<T> removeReady(Map<?, T> waiting, Predicate<T> ready) {
    List<T> removed = new ArrayList<>();
    for (Iterator<T> iterator = waiting.values().iterator(); iterator.hasNext(); ) {
      T delayed = iterator.next();
      if (ready.test(delayed)) {
        iterator.remove();
        removed.add(delayed);
      }
    }
    return removed;
  }

  public boolean hasConsumers() {
    return !consumers.isEmpty();
  }

  /** Returns whether a consumer waits for the very next record, and not for a larger batch. */
  public boolean hasConsumerOfNextRecord() {
    for (DelayedFetch<?> delayed : consumers.values()) {
      if (delayed.request().minBytes() <= 1) {
        return true;
      }
    }
    return false;
  }

  Iterable<DelayedFetch<Fetcher.Follower>> followerFetches() {
    return followers.values();
  }

  /** Returns when the first of the waiting fetches expires. */
  public long nextDeadline() {
    long next = NEVER;
    for (DelayedFetch<?> delayed : followers.values()) {
      next = Math.min(next, delayed.deadlineNanos());
    }
    for (DelayedFetch<?> delayed : consumers.values()) {
      next = Math.min(next, delayed.deadlineNanos());
    }
    return next;
  }
}
