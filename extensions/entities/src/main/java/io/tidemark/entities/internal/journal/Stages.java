package io.tidemark.entities.internal.journal;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Runs an asynchronous operation for each element of a list, such as the journals of a cluster. */
final class Stages {
  private static final int MAX_CONCURRENT = 16;

  private Stages() {}

  /**
   * Runs the operation for each element, and returns the results in the order of the list. Up to 16
   * operations run at a time. After a failure, the stage waits for the running operations, and
   * starts no others.
   */
  static <T, R> CompletionStage<List<R>> traverse(
      List<T> elements, Function<T, CompletionStage<R>> operation) {
    List<R> results = new ArrayList<>();
    CompletionStage<Void> previous = CompletableFuture.completedFuture(null);
    for (int from = 0; from < elements.size(); from += MAX_CONCURRENT) {
      List<T> group = elements.subList(from, Math.min(elements.size(), from + MAX_CONCURRENT));
      previous =
          previous.thenCompose(
              done -> {
                List<CompletableFuture<R>> running =
                    group.stream().map(it -> operation.apply(it).toCompletableFuture()).toList();
                return CompletableFuture.allOf(running.toArray(CompletableFuture<?>[]::new))
                    .thenRun(() -> running.forEach(it -> results.add(it.join())));
              });
    }
    return previous.thenApply(done -> results);
  }
}
