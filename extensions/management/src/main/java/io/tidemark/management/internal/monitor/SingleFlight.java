package io.tidemark.management.internal.monitor;

import org.jspecify.annotations.Nullable;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Lets concurrent callers share one execution of an asynchronous operation, so that many dashboard
 * requests do not multiply the cost of monitoring. A new execution starts only when the previous
 * one has completed and a minimum interval has passed since it started. This class is thread-safe.
 */
final class SingleFlight<T> {
  private final long freshNanos;
  private final Supplier<CompletionStage<T>> work;
  private @Nullable CompletableFuture<T> last;
  private long startedAt;

  SingleFlight(Duration fresh, Supplier<CompletionStage<T>> work) {
    this.freshNanos = fresh.toNanos();
    this.work = work;
  }

  /** Returns the result of the running or recent execution, or starts a new one. Callers share the future, so they must not complete it. */
  synchronized CompletableFuture<T> get() {
    if (last == null || (last.isDone() && System.nanoTime() - startedAt >= freshNanos)) {
      startedAt = System.nanoTime();
      // Call the supplier within a stage, so that an exception becomes a failed future.
      last = CompletableFuture.completedFuture(work).thenCompose(Supplier::get);
    }
    return last;
  }
}
