package io.tidemark.entities.internal.outbox;

import akka.Done;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * Invokes the event handler of an outbox for one event at a time, even though the events come from
 * several partitions that are read in parallel. This class is thread-safe.
 *
 * <p>A handler that never completes must not block all partitions. After a time limit, the
 * invocation is therefore reported as failing, and the next one starts while it is still running.
 */
public final class SerialHandlerInvoker {
  /** How long an invocation of a handler may run before it is reported as failing. */
  public static final Duration HANDLER_TIME_LIMIT = Duration.ofSeconds(30);

  /**
   * One invocation of the handler, which may still be queued or running.
   *
   * @param result completes with the handler's result, however long that takes
   * @param timeLimitedResult completes like the result, but fails with a timeout at the time limit
   */
  public record Invocation<T>(
      CompletableFuture<T> result, CompletableFuture<T> timeLimitedResult) {}

  private final Executor executor;
  private final Duration timeLimit;
  private final AtomicReference<CompletableFuture<?>> lastInvocationEnded =
      new AtomicReference<>(CompletableFuture.completedFuture(null));

  private volatile boolean isStopped;

  public SerialHandlerInvoker(Executor executor, Duration timeLimit) {
    this.executor = executor;
    this.timeLimit = timeLimit;
  }

  /**
   * Tells each {@link EventRetrier} to invoke the handler no more. The stage completes when the
   * current invocation has finished or has exceeded the time limit.
   */
  public CompletionStage<Done> stop() {
    isStopped = true;
    return invoke(() -> CompletableFuture.completedFuture(Done.done())).result();
  }

  boolean isStopped() {
    return isStopped;
  }

  /**
   * Queues an invocation, which starts when the previous invocation has finished or has exceeded
   * the time limit.
   */
  public <T> Invocation<T> invoke(Supplier<CompletionStage<T>> handler) {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    CompletableFuture<T> result =
        lastInvocationEnded
            .getAndSet(ended)
            .thenComposeAsync(
                previousEnded -> {
                  ended.completeOnTimeout(null, timeLimit.toMillis(), TimeUnit.MILLISECONDS);
                  return handler.get();
                },
                executor);
    result.whenComplete((value, failure) -> ended.complete(null));
    return new Invocation<>(
        result, ended.thenCompose(done -> result.isDone() ? result : failAsOverdue()));
  }

  private <T> CompletableFuture<T> failAsOverdue() {
    return CompletableFuture.failedFuture(
        new TimeoutException(
            "its handler has not completed for %s s".formatted(timeLimit.toSeconds())));
  }
}
