package io.tidemark.internal.retry;

import static io.tidemark.internal.time.Deadlines.NEVER;
import org.jspecify.annotations.Nullable;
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
   * A request that is waiting for its response.
   *
   * @param value what the owner needs in order to retry the request and to report its result
   */
  public record Entry<T>(long id, T value, RetryState state, long deadline) {}

  private final RequestIdGenerator ids;
  private final int capacity;
  private final Map<Long, Entry<T>> calls = new LinkedHashMap<>();

  public InFlightRequests(RequestIdGenerator ids, int capacity) {
    this.ids = ids;
    this.capacity = capacity;
  }

  /**
   * Adds a request, which is not retried until the owner sets a retry time in its state. Throws if
   * the capacity is reached.
   */
  public Entry<T> add(T value, long deadline) {
    if (size() >= capacity) {
      throw new IllegalStateException(capacity + " requests are already in flight");
    }
    RetryState state = new RetryState(ids);
    Entry<T> call = new Entry<>(state.send(NEVER), value, state, deadline);
    calls.put(call.id(), call);
    return call;
  }

  /** Returns the request with this ID, or null if it has already completed. */
  public @Nullable Entry<T> get(long id) {
    return calls.get(id);
  }

  /** Removes and returns the request with this ID, or returns null if it has already completed. */
  public @Nullable Entry<T> remove(long id) {
    return calls.remove(id);
  }

  /**
   * Removes the requests that have timed out and passes them to {@code expired}. Requests that are
   * due for a retry are passed to {@code repeat}.
   */
  public void timePassed(long now, Consumer<Entry<T>> repeat, Consumer<T> expired) {
    forEach(
        call -> {
          if (now >= call.deadline()) {
            calls.remove(call.id());
expired.accept(call.value());
          } else if (call.state().isDue(now)) {
            repeat.accept(call);
          }
        });
  }

  /**
   * Runs an action for each request. The action may add and remove requests, which this iteration
   * then skips.
   */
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
