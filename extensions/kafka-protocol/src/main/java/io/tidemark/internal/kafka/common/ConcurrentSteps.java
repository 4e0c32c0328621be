package io.tidemark.internal.kafka.common;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Runs the independent steps of a Kafka request concurrently, such as one request to the controller
 * for each topic. The controller commits the changes that reach it together with one flush, whereas
 * {@link SequentialRequests} would wait for a commit after each topic.
 *
 * <p>Invariant: a request always runs one step, and all requests together run at most {@value
 * #MAX_EXTRA_STEPS} more. Large requests therefore neither block others nor fill the controller's
 * queues.
 */
public final class ConcurrentSteps {
  /**
   * Each change first needs a ticket, for which the controller confirms its leadership. The limit
   * stays well below the 1,000 such checks that can wait, because the nodes' leases need them too.
   */
  static final int MAX_EXTRA_STEPS = 250;

  private final Semaphore extraSteps = new Semaphore(MAX_EXTRA_STEPS);

  /**
   * Runs a step for each item, and returns the results in the order of the items. The future fails
   * if a step has failed, once no step is running.
   */
  public <T, R> CompletableFuture<List<R>> run(
      Collection<T> items, Function<T, CompletableFuture<R>> step) {
    int extra = 0;
    while (extra < items.size() - 1 && extraSteps.tryAcquire()) {
      extra++;
    }
    List<SequentialRequests> queues =
        Stream.generate(SequentialRequests::new).limit(extra + 1L).toList();
    List<CompletableFuture<R>> results = new ArrayList<>();
    for (T item : items) {
      CompletableFuture<R> result = new CompletableFuture<>();
      queues.get(results.size() % queues.size()).add(() -> step.apply(item), result::complete);
      results.add(result);
    }
    return CompletableFuture.allOf(
            queues.stream().map(SequentialRequests::run).toArray(CompletableFuture<?>[]::new))
        .whenComplete((_, _) -> extraSteps.release(queues.size() - 1))
        .thenApply(_ -> results.stream().map(CompletableFuture::join).toList());
  }
}
