package io.tidemark.management.internal.monitor;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Work whose result all callers share while it runs, and for a short time after its start. */
final class SingleFlight<T> {
  private final long freshNanos;
  private final Supplier<CompletionStage<T>> work;
  private CompletableFuture<T> last;
  private long startedAt;

  SingleFlight(Duration fresh, Supplier<CompletionStage<T>> work) {
    this.freshNanos = fresh.toNanos();
    this.work = work;
  }

  synchronized CompletableFuture<T> get() {
    if (last == null || last.isDone() && System.nanoTime() - startedAt >= freshNanos) {
      startedAt = System.nanoTime();
      // An exception fails only this result.
      last = CompletableFuture.completedFuture(work).thenCompose(Supplier::get);
    }
    return last;
  }
}
