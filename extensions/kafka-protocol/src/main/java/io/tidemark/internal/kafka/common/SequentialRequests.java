package io.tidemark.internal.kafka.common;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * Sends the internal requests into which a handler has split one Kafka request, one at a time, and
 * then builds the response. For example, DeleteGroups needs one request to a coordinator per group.
 * Each of these is called a step. If all steps were started at once, a large request could fill the
 * controller's or a coordinator's queue and crowd out the cluster's own traffic.
 */
public final class SequentialRequests {
  private final Queue<Supplier<CompletableFuture<?>>> steps = new ArrayDeque<>();
  private final CompletableFuture<Void> completion = new CompletableFuture<>();

  /**
   * Queues a step, and the callback that receives its result. Nothing is sent before {@link
   * #runAll} is called.
   */
  public <T> void add(Supplier<CompletableFuture<T>> step, Consumer<T> onResult) {
    steps.add(() -> step.get().thenAccept(onResult));
  }

  /**
   * Runs all steps in order, and then builds the response. If a step fails, the rest are skipped
   * and the future fails.
   */
  public CompletableFuture<AbstractResponse> runAll(Supplier<AbstractResponse> buildResponse) {
    return run().thenApply(done -> buildResponse.get());
  }

  /** Runs all steps like {@link #runAll}, but builds no response. */
  CompletableFuture<Void> run() {
    advance();
    return completion;
  }

  /**
   * Starts steps until one has to wait. Completed steps are handled in a loop, because recursion
   * could overflow the stack.
   */
  @SuppressWarnings("FutureReturnValueIgnored") // Every failure completes the future "completion".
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
                  completion.completeExceptionally(failure);
                }
              });
          return;
        }
        step.join();
      }
      completion.complete(null);
    } catch (RuntimeException e) {
      completion.completeExceptionally(e);
    }
  }
}
