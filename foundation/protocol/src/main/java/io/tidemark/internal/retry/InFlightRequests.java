package io.tidemark.internal.retry;

import static io.tidemark.internal.time.Deadlines.NEVER;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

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
  private final Map<Long, Entry<T>> requests = new LinkedHashMap<>();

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
    Entry<T> request = new Entry<>(state.beginAttempt(NEVER), value, state, deadline);
    requests.put(request.id(), request);
    return request;
  }

  /** Returns the request with this ID, or null if it has already completed. */
  public @Nullable Entry<T> get(long id) {
    return requests.get(id);
  }

  /** Removes and returns the request with this ID, or returns null if it has already completed. */
  public @Nullable Entry<T> remove(long id) {
    return requests.remove(id);
  }

  /**
   * Removes the requests that have timed out and passes them to {@code onTimeout}. Requests that
   * are due for a retry are passed to {@code onRetry}.
   */
  public void retryOrExpire(long now, Consumer<Entry<T>> onRetry, Consumer<T> onTimeout) {
    forEach(
        request -> {
          if (now >= request.deadline()) {
            requests.remove(request.id());
            onTimeout.accept(request.value());
          } else if (request.state().isDue(now)) {
            onRetry.accept(request);
          }
        });
  }

  /**
   * Runs an action for each request. The action may add and remove requests, which this iteration
   * then skips.
   */
  public void forEach(Consumer<Entry<T>> action) {
    for (Entry<T> request : List.copyOf(requests.values())) {
      if (requests.containsKey(request.id())) {
        action.accept(request);
      }
    }
  }

  public int size() {
    return requests.size();
  }

  public boolean isEmpty() {
    return requests.isEmpty();
  }
}
