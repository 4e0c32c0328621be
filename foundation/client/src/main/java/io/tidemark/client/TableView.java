package io.tidemark.client;

import akka.Done;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Holds the contents of a {@code Table}, the in-memory map of each key's latest value in a topic.
 * The table's actor updates this object, and application threads read it without involving the
 * actor. This class also serves the streams from {@code Table.changes()}, and the callers that wait
 * for the table to catch up with its topic.
 *
 * <p>Invariant: a read never reports a stored key as absent. It fails before the first load, and if
 * its result would include a {@link KeyFailure}.
 *
 * <p>This class is thread-safe. It completes futures while holding its lock, so callers must move
 * to another thread before they run application code.
 */
final class TableView<K, V> {
  private static final int MAX_CATCH_UP_WAITERS = 10_000;
  private static final int MAX_CHANGES_PER_BATCH = 256;

  /**
   * One stream of changes. Invariant: each pending key is in the table, or was emitted with a
   * value. This bounds the memory of a stream that stands still while keys come and go.
   */
  static final class Subscriber<K, V> {
    /**
     * The keys that are still to be emitted, each with whether the stream has already received a
     * value for it, and so must be told of a deletion.
     */
    private final SequencedMap<Object, Boolean> pendingKeys = new LinkedHashMap<>();

    private @Nullable CompletableFuture<Optional<List<TableChange<K, V>>>> demand;
  }

  /** Completes when the table's actor has stopped, or has failed to start. */
  final CompletableFuture<Done> actorStopped = new CompletableFuture<>();

  private final String topic;

  /**
   * The application's keys and values, or the placeholders of {@link KeyFailure}. A wrapper type
   * would cost memory for every key.
   */
  private final Map<Object, Object> values = new ConcurrentHashMap<>();

  private final Set<Subscriber<K, V>> subscribers = new HashSet<>();
  private final Deque<CompletableFuture<Done>> catchUpWaiters = new ArrayDeque<>();
  private long completedCatchUps;
  private volatile @Nullable Throwable failure;
  private volatile boolean isLoaded;
  private volatile boolean isClosed;

  TableView(String topic) {
    this.topic = topic;
  }

  @SuppressWarnings("unchecked") // Every other value comes from the application's deserializer.
  Optional<V> get(K key) {
    requireLoaded();
    Object value = values.get(key);
    // Check after the read, because stopping the table clears the values, which would make the key
    // look absent.
    requireOpen();
    requireReadable(value);
    return Optional.ofNullable((V) value);
  }

  @SuppressWarnings("unchecked") // An unreadable key always has an unreadable value.
  synchronized Map<K, V> snapshot() {
    requireLoaded();
    values.values().forEach(this::requireReadable);
    return Collections.unmodifiableMap(new HashMap<>((Map<K, V>) values));
  }

  private void requireLoaded() {
    requireOpen();
    if (!isLoaded) {
      throw new IllegalStateException(
          "the table of topic '%s' has not loaded its records yet; wait for caughtUp() before the first read"
              .formatted(topic));
    }
  }

  private void requireOpen() {
    if (isClosed) {
      throw closedException();
    }
  }

  private void requireReadable(@Nullable Object value) {
    if (value instanceof KeyFailure keyFailure) {
      throw keyFailure.toReadFailure(topic);
    }
  }

  private IllegalStateException closedException() {
    Throwable cause = failure;
    String state = cause == null ? "is closed" : "has failed: " + cause.getMessage();
    return new IllegalStateException("the table of topic '%s' %s".formatted(topic, state), cause);
  }

  /**
   * Registers a caller that waits for the table to catch up. Returns the sequence number of the
   * latest registered caller, starting at 1.
   */
  synchronized long addCatchUpWaiter(CompletableFuture<Done> waiter) {
    if (isClosed) {
      waiter.completeExceptionally(closedException());
    } else if (catchUpWaiters.size() == MAX_CATCH_UP_WAITERS) {
      waiter.completeExceptionally(
          new IllegalStateException(
              "%s requests are already waiting for the table of topic '%s'; check the topic's leaders"
                  .formatted(MAX_CATCH_UP_WAITERS, topic)));
    } else {
      catchUpWaiters.add(waiter);
    }
    return completedCatchUps + catchUpWaiters.size();
  }

  /**
   * Completes the futures of the waiting callers, up to and including the one with this sequence
   * number.
   */
  synchronized void completeCatchUps(long sequenceNumber) {
    for (; completedCatchUps < sequenceNumber && !catchUpWaiters.isEmpty(); completedCatchUps++) {
      catchUpWaiters.remove().complete(Done.getInstance());
    }
  }

  /**
   * Replaces the contents after a load. Subscribers are told only of the keys whose values differ.
   */
  synchronized void replace(Map<?, ?> loaded) {
    Map<Object, @Nullable Object> changes = new HashMap<>(loaded);
    values.forEach(
        (key, old) -> {
          if (Objects.deepEquals(old, loaded.get(key))) {
            changes.remove(key);
          } else {
            changes.put(key, loaded.get(key));
          }
        });
    if (!isClosed) {
      changes.forEach(this::applyChange);
      // Set this before the streams get their changes, because their handlers may call get.
      isLoaded = true;
      subscribers.forEach(this::deliver);
    }
  }

  /** Applies changes and notifies the subscribers. A null value deletes its key. */
  synchronized void applyChanges(Map<?, ? extends @Nullable Object> changes) {
    if (!isClosed) {
      changes.forEach(this::applyChange);
      subscribers.forEach(this::deliver);
    }
  }

  private void applyChange(Object key, @Nullable Object value) {
    Object old;
    if (value == null) {
      old = values.remove(key);
    } else {
      old = values.put(key, value);
    }
    for (Subscriber<K, V> subscriber : subscribers) {
      boolean hasSeenKey = subscriber.pendingKeys.computeIfAbsent(key, it -> old != null);
      if (value == null && !hasSeenKey) {
        // The stream never saw this key. Keeping its deletion would let a stalled stream fill the
        // heap.
        subscriber.pendingKeys.remove(key);
      }
    }
  }

  /** Registers a stream of changes, which first receives the current value of every key. */
  synchronized Subscriber<K, V> subscribe() {
    Subscriber<K, V> subscriber = new Subscriber<>();
    values.keySet().forEach(key -> subscriber.pendingKeys.put(key, false));
    subscribers.add(subscriber);
    return subscriber;
  }

  synchronized Done unsubscribe(Subscriber<K, V> subscriber) {
    subscribers.remove(subscriber);
    return Done.getInstance();
  }

  /**
   * Returns the subscriber's next changes as soon as there are any, or an empty result once the
   * table is closed.
   */
  synchronized CompletionStage<Optional<List<TableChange<K, V>>>> nextChanges(
      Subscriber<K, V> subscriber) {
    var demand = new CompletableFuture<Optional<List<TableChange<K, V>>>>();
    subscriber.demand = demand;
    deliver(subscriber);
    return demand;
  }

  /**
   * Completes a subscriber's outstanding request if there are changes for it, or if the table has
   * ended.
   */
  private void deliver(Subscriber<K, V> subscriber) {
    var demand = subscriber.demand;
    if (demand == null || (subscriber.pendingKeys.isEmpty() && !isClosed)) {
      return;
    }
    subscriber.demand = null;
    if (failure != null) {
      demand.completeExceptionally(closedException());
    } else if (isClosed) {
      demand.complete(Optional.empty());
    } else if (values.get(subscriber.pendingKeys.firstEntry().getKey())
        instanceof KeyFailure keyFailure) {
      demand.completeExceptionally(keyFailure.toReadFailure(topic));
    } else {
      demand.complete(Optional.of(pollChanges(subscriber)));
    }
  }

  /** Takes the subscriber's next changes, up to the first unreadable record. */
  @SuppressWarnings("unchecked") // An unreadable key is pending only while it has a record.
  private List<TableChange<K, V>> pollChanges(Subscriber<K, V> subscriber) {
    List<TableChange<K, V>> changes = new ArrayList<>();
    Iterator<Object> keys = subscriber.pendingKeys.keySet().iterator();
    while (keys.hasNext() && changes.size() < MAX_CHANGES_PER_BATCH) {
      Object key = keys.next();
      Object value = values.get(key);
      if (value instanceof KeyFailure) {
        break;
      }
      keys.remove();
      changes.add(new TableChange<>((K) key, (V) value));
    }
    return changes;
  }

  /**
   * Clears the table, fails the waiting callers and ends the streams of changes. Further calls have
   * no effect.
   *
   * @param cause the table's failure, or null if the application has closed the table
   */
  synchronized void close(@Nullable Throwable cause) {
    if (!isClosed) {
      failure = cause;
      isClosed = true;
      values.clear();
      catchUpWaiters.forEach(waiter -> waiter.completeExceptionally(closedException()));
      catchUpWaiters.clear();
      subscribers.forEach(this::deliver);
    }
  }
}
