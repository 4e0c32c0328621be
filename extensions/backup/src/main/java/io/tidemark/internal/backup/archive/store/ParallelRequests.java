package io.tidemark.internal.backup.archive.store;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Runs independent, blocking work on an object store in parallel. A request to S3 takes up to 200
 * ms, so visiting 10,000 partitions one after the other would take over half an hour.
 *
 * <p>Invariant: one call runs at most {@link #MAX_IN_FLIGHT} items at once, and none is still
 * running when the call returns or throws.
 */
public interface ParallelRequests {
  /** At 200 ms for each request, this gives 640 requests a second, well below Amazon's limits. */
  int MAX_IN_FLIGHT = 128;

  /** Runs the work in order on the caller's thread, as the deterministic simulator must. */
  ParallelRequests SEQUENTIAL = on(Runnable::run);

  /**
   * Applies the work to each item, and returns the results in the order of the items. After a
   * failure, it starts no further item, and throws that failure.
   */
  <T, R> List<R> map(List<T> items, Function<T, R> work);

  /** Like {@link #map}, for work without a result. */
  default <T> void forEach(List<T> items, Consumer<T> work) {
    map(
        items,
        item -> {
          work.accept(item);
          return item;
        });
  }

  /**
   * Returns an instance that works on the caller's thread and on helper threads.
   *
   * @param helpers must run each task, and should do so at once
   */
  static ParallelRequests on(Executor helpers) {
    return new ParallelRequests() {
      @Override
      public <T, R> List<R> map(List<T> items, Function<T, R> work) {
        AtomicReferenceArray<R> results = new AtomicReferenceArray<>(items.size());
        AtomicInteger next = new AtomicInteger();
        Runnable worker =
            () -> {
              try {
                for (int i = next.getAndIncrement(); i < items.size(); i = next.getAndIncrement()) {
                  results.set(i, work.apply(items.get(i)));
                }
              } finally {
                // After a failure, this keeps the other workers from starting further items.
                next.set(items.size());
              }
            };
        List<CompletableFuture<Void>> workers = new ArrayList<>();
        while (workers.size() + 1 < Math.min(items.size(), MAX_IN_FLIGHT)
            && next.get() < items.size()) {
          workers.add(CompletableFuture.runAsync(worker, helpers));
        }
        workers.add(CompletableFuture.runAsync(worker, Runnable::run));
        try {
          CompletableFuture.allOf(workers.toArray(CompletableFuture<?>[]::new)).join();
        } catch (CompletionException e) {
          if (e.getCause() instanceof Error error) {
            throw error;
          }
          throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
        return IntStream.range(0, items.size()).mapToObj(results::get).toList();
      }
    };
  }
}
