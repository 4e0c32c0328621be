package io.tidemark.entities.internal.handler;

import akka.Done;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * Invokes the event handler of an outbox for one event at a time, even though the events come from
 * several partitions that are read in parallel. This class is thread-safe.
 *
 * <p>A handler that never completes must not block all partitions. After a time limit, the
 * invocation is therefore reported as {@link Overdue}, and the next one starts while it is still
 * running.
 */
public final class SerialHandlerInvoker {
  /** Signals that an invocation has exceeded the time limit and is still running. */
  public static final class Overdue extends RuntimeException {
    Overdue(Duration limit) {
      super("its handler has not completed for %s s".formatted(limit.toSeconds()));
    }
  }

  /**
   * One invocation of the handler, which may still be queued or running.
   *
   * @param result completes with the handler's result, however long that takes
   * @param inTime completes like the result, but fails with {@link Overdue} at the time limit
   */
  public record Call<T>(CompletableFuture<T> result, CompletableFuture<T> inTime) {}

  private final Executor executor;
  private final Duration limit;
  private final AtomicReference<CompletableFuture<?>> last =
      new AtomicReference<>(CompletableFuture.completedFuture(null));

  private volatile boolean isStopped;

  public SerialHandlerInvoker(Executor executor, Duration limit) {
    this.executor = executor;
    this.limit = limit;
  }

  /**
   * Tells each {@link EventRetrier} to invoke the handler no more. The stage completes when the
   * current invocation has finished or has exceeded the time limit.
   */
  public CompletionStage<Done> stop() {
    isStopped = true;
    return run(() -> CompletableFuture.completedFuture(Done.done())).result();
  }

  boolean isStopped() {
    return isStopped;
  }

  /** Queues an invocation, which starts when the previous invocation has finished or has exceeded the time limit. */
  public <T> Call<T> run(Supplier<CompletionStage<T>> handler) {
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
