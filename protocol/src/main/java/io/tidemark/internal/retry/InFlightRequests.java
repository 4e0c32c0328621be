package io.tidemark.internal.retry;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Tracks a bounded number of unanswered requests, and tells its owner which of them are due for a
 * retry or have timed out. All attempts of a request have the same request ID, so a late response
 * to an earlier attempt still counts (see {@link RetryState}).
 *
 * <p>Invariant: each request is completed exactly once, either by {@link #remove} or at its
 * deadline.
 */
public final class InFlightRequests<T> {
  /**
   * @param value what the owner needs to repeat and to answer the call
   */
  public record Entry<T>(long id, T value, RetryState state, long deadline) {}

  private final RequestIdGenerator ids;
  private final int capacity;
  private final Map<Long, Entry<T>> calls = new LinkedHashMap<>();

  public InFlightRequests(RequestIdGenerator ids, int capacity) {
    this.ids = ids;
    this.capacity = capacity;
  }

  /** The call is not repeated until its state says when. The table must not be full. */
  public Entry<T> add(T value, long deadline) {
    if (size() >= capacity) {
      throw new IllegalStateException(capacity + " requests are already in flight");
    }
    RetryState state = new RetryState(ids);
    Entry<T> call = new Entry<>(state.send(RetryState.NEVER), value, state, deadline);
    calls.put(call.id(), call);
    return call;
  }

  /** Null when the call has ended. */
  public Entry<T> get(long id) {
    return calls.get(id);
  }

  /** Ends the call. Null when it has ended before. */
  public Entry<T> remove(long id) {
    return calls.remove(id);
  }

  /** Ends the calls whose time is up, and passes on those to repeat. */
  public void timePassed(long now, Consumer<Entry<T>> repeat, Consumer<T> expired) {
    forEach(
        call -> {
          if (now >= call.deadline()) {
            expired.accept(remove(call.id()).value());
          } else if (call.state().isDue(now)) {
            repeat.accept(call);
          }
        });
  }

  /** The action may add and remove calls. It gets neither of these. */
  public void forEach(Consumer<Entry<T>> action) {
    for (Entry<T> call : List.copyOf(calls.values())) {
      if (calls.containsKey(call.id())) {
        action.accept(call);
      }
    }
  }

  public int size() {
    return calls.size();
  }

  public boolean isEmpty() {
    return calls.isEmpty();
  }
}
