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
  private final Map<String, CompletableFuture<?>> last = new ConcurrentHashMap<>();

  /** Starts the operation when all earlier operations for the persistence ID have completed, and returns its result. */
  public <T> CompletionStage<T> run(String persistenceId, Supplier<CompletionStage<T>> operation) {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    CompletableFuture<?> before = last.put(persistenceId, ended);
    return (before == null ? CompletableFuture.completedFuture(null) : before)
        .thenCompose(done -> operation.get())
        .whenComplete(
            (result, failure) -> {
              last.remove(persistenceId, ended);
              ended.complete(null);
            });
  }
}
