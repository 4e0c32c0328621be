package io.tidemark.internal.partition.actor;

import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.replication.ReadableRange;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Publishes a replica's {@link ReadableRange} to other threads, and notifies the callers that wait
 * for it to change. A Kafka consumer can read hundreds of partitions, most of them idle, so it
 * waits here instead of sending each replica a fetch. This class is thread-safe.
 *
 * <p>Invariant: no change is missed, because a caller is added before the range is compared, and a
 * range is published before the callers are visited.
 */
final class ReadableRangeWatch {
  /** One wait. Equal waits are different callers, so this is not a record. */
  private static final class Waiter {
    private final ReadableRange seen;
    private final IsolationLevel isolation;
    private final Runnable onChange;

    Waiter(ReadableRange seen, IsolationLevel isolation, Runnable onChange) {
      this.seen = seen;
      this.isolation = isolation;
      this.onChange = onChange;
    }
  }

  private final Set<Waiter> waiters = ConcurrentHashMap.newKeySet();
  private volatile @Nullable ReadableRange current;

  /** Returns the range, or null while the log is recovering and after the replica has stopped. */
  @Nullable ReadableRange current() {
    return current;
  }

  /** Sets the range, and notifies the waiting callers if it has changed. */
  void publish(@Nullable ReadableRange range) {
    if (!Objects.equals(range, current)) {
      current = range;
      if (!waiters.isEmpty()) {
        waiters.forEach(this::notifyIfChanged);
      }
    }
  }

  /**
   * Runs the callback once, as soon as the range differs from the one that the caller has seen.
   *
   * @return the action that cancels the wait
   */
  Runnable awaitChange(ReadableRange seen, IsolationLevel isolation, Runnable onChange) {
    Waiter waiter = new Waiter(seen, isolation, onChange);
    waiters.add(waiter);
    notifyIfChanged(waiter);
    return () -> waiters.remove(waiter);
  }

  private void notifyIfChanged(Waiter waiter) {
    if (!waiter.seen.offersSameAs(current, waiter.isolation) && waiters.remove(waiter)) {
      waiter.onChange.run();
    }
  }
}
