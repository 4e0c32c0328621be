package io.tidemark.entities.query;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * Calls an application's handler for one event at a time. A call that takes too long is reported,
 * and no longer holds up the events of other partitions. Thread-safe.
 */
final class HandlerCalls {
  /** A call that still runs. */
  static final class Overdue extends RuntimeException {
    Overdue(Duration limit) {
      super("its handler has not completed for %s s".formatted(limit.toSeconds()));
    }
  }

  /**
   * @param inTime like the result, but fails with {@link Overdue} at the time limit
   */
  record Call<T>(CompletableFuture<T> result, CompletableFuture<T> inTime) {}

  private final Executor executor;
  private final Duration limit;
  private final AtomicReference<CompletableFuture<?>> last =
      new AtomicReference<>(CompletableFuture.completedFuture(null));

  HandlerCalls(Executor executor, Duration limit) {
    this.executor = executor;
    this.limit = limit;
  }

  <T> Call<T> run(Supplier<CompletionStage<T>> handler) {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    CompletableFuture<T> result =
        last.getAndSet(ended)
            .thenComposeAsync(
                turn -> {
                  ended.completeOnTimeout(null, limit.toMillis(), TimeUnit.MILLISECONDS);
                  return handler.get();
                },
                executor);
    result.whenComplete((value, failure) -> ended.complete(null));
    return new Call<>(
        result,
        ended.thenCompose(
            done -> result.isDone() ? result : CompletableFuture.failedFuture(new Overdue(limit))));
  }
}
