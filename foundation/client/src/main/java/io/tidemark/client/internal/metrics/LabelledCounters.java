package io.tidemark.client.internal.metrics;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Shares one set of counters among the running clients that have the same labels, such as a topic.
 * Applications choose their topics and groups freely, so the number of time series needs a bound.
 * This class is thread-safe.
 *
 * <p>Invariants: counters exist only while a client has a lease on them. At most {@link
 * #MAX_LABELS} labels have their own counters, and all further clients share one more set.
 *
 * @param <L> type of the labels
 * @param <C> type of the counters
 */
public final class LabelledCounters<L, C> {
  public static final int MAX_LABELS = 200;

  /** A client's use of counters. */
  public interface Lease<C> {
    C counters();

    /** Ends the lease. Calling it again has no effect, and counting afterwards is harmless. */
    void close();
  }

  private record Shared<C>(C counters, Set<Lease<C>> leases) {}

  private final L overflowLabels;
  private final Supplier<C> newCounters;
  private final Map<L, Shared<C>> byLabels = new HashMap<>();

  LabelledCounters(L overflowLabels, Supplier<C> newCounters) {
    this.overflowLabels = overflowLabels;
    this.newCounters = newCounters;
  }

  /** Returns a lease on the counters for these labels, which the client closes when it stops. */
  public synchronized Lease<C> open(L labels) {
    boolean hasRoom = byLabels.size() < MAX_LABELS || byLabels.containsKey(labels);
    L usedLabels = hasRoom ? labels : overflowLabels;
    Shared<C> shared =
        byLabels.computeIfAbsent(usedLabels, _ -> new Shared<>(newCounters.get(), new HashSet<>()));
    Lease<C> lease =
        new Lease<>() {
          @Override
          public C counters() {
            return shared.counters();
          }

          @Override
          public void close() {
            release(usedLabels, shared, this);
          }
        };
    shared.leases().add(lease);
    return lease;
  }

  private synchronized void release(L labels, Shared<C> shared, Lease<C> lease) {
    if (shared.leases().remove(lease) && shared.leases().isEmpty()) {
      byLabels.remove(labels);
    }
  }

  /** Returns the counters that are in use. */
  public synchronized Map<L, C> snapshot() {
    Map<L, C> counters = new HashMap<>();
    byLabels.forEach((labels, shared) -> counters.put(labels, shared.counters()));
    return counters;
  }
}
