package io.tidemark.internal.kafka.common;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * The parts of one administrative request. They run one after the other, so that a large request
 * cannot fill the queues that brokers need, too.
 */
public final class SequentialRequests {
  private final Queue<Supplier<CompletableFuture<?>>> steps = new ArrayDeque<>();
  private final CompletableFuture<Void> all = new CompletableFuture<>();

  public <T> void add(Supplier<CompletableFuture<T>> step, Consumer<T> result) {
    steps.add(() -> step.get().thenAccept(result));
  }

  /** Runs all steps, and then makes the response. */
  public CompletableFuture<AbstractResponse> then(Supplier<AbstractResponse> response) {
    advance();
    return all.thenApply(done -> response.get());
  }

  /** A step gets its future when it is due, and is forgotten when it has run. */
  @SuppressWarnings("FutureReturnValueIgnored") // Each failure ends in all.
  private void advance() {
    try {
      while (!steps.isEmpty()) {
        CompletableFuture<?> step = steps.remove().get();
        if (!step.isDone()) {
          step.whenComplete(
              (done, failure) -> {
                if (failure == null) {
                  advance();
                } else {
                  all.completeExceptionally(failure);
                }
              });
          return;
        }
        step.join();
      }
      all.complete(null);
    } catch (RuntimeException e) {
      all.completeExceptionally(e);
    }
  }
}
