package io.tidemark.management.internal.monitor;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets concurrent callers share one execution of an asynchronous operation, so that many HTTP
 * requests do not multiply the cost of monitoring. A new execution starts only when the previous
 * one has completed and a minimum interval has passed since it started. This class is thread-safe.
 */
public final class SingleFlight<T> {
  private final long minIntervalNanos;
  private final Supplier<CompletionStage<T>> operation;
  private @Nullable CompletableFuture<T> lastExecution;
  private long startedAtNanos;

  public SingleFlight(Duration minInterval, Supplier<CompletionStage<T>> operation) {
    this.minIntervalNanos = minInterval.toNanos();
    this.operation = operation;
  }

  /**
   * Returns the result of the running or recent execution, or starts a new one. Callers share the
   * future, so they must not complete it.
   */
  public synchronized CompletableFuture<T> get() {
    if (lastExecution == null
        || (lastExecution.isDone() && System.nanoTime() - startedAtNanos >= minIntervalNanos)) {
      startedAtNanos = System.nanoTime();
      // Call the supplier within a stage, so that an exception becomes a failed future.
      lastExecution = CompletableFuture.completedFuture(operation).thenCompose(Supplier::get);
    }
    return lastExecution;
  }
}
