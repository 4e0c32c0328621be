package io.tidemark.internal.dispatch;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Runs asynchronous operations for the same persistence ID one after the other, while different IDs
 * proceed concurrently. The persistence plugins use it so that, for example, a recovery cannot
 * overtake a write that is still being serialized. A failed operation does not prevent the next
 * one.
 */
public final class PerEntitySequencer {
  private final Map<String, CompletableFuture<?>> lastOperations = new ConcurrentHashMap<>();

  /**
   * Starts the operation when all earlier operations for the persistence ID have completed, and
   * returns its result.
   */
  public <T> CompletionStage<T> run(String persistenceId, Supplier<CompletionStage<T>> operation) {
    CompletableFuture<Void> completion = new CompletableFuture<>();
    CompletableFuture<?> previous = lastOperations.put(persistenceId, completion);
    return (previous == null ? CompletableFuture.completedFuture(null) : previous)
        .thenCompose(done -> operation.get())
        .whenComplete(
            (result, failure) -> {
              lastOperations.remove(persistenceId, completion);
              completion.complete(null);
            });
  }
}
