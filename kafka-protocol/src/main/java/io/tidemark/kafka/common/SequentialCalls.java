package io.tidemark.kafka.common;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * The parts of one administrative request. They run one after the other, so that a large request
 * cannot fill the queues that brokers need, too.
 */
public final class SequentialCalls {
  private final List<Supplier<CompletableFuture<?>>> steps = new ArrayList<>();

  public <T> void add(Supplier<CompletableFuture<T>> step, Consumer<T> result) {
    steps.add(() -> step.get().thenAccept(result));
  }

  /** Runs all steps, and then makes the response. */
  public CompletableFuture<AbstractResponse> then(Supplier<AbstractResponse> response) {
    CompletableFuture<?> all = CompletableFuture.completedFuture(null);
    for (Supplier<CompletableFuture<?>> step : steps) {
      all = all.thenCompose(before -> step.get());
    }
    return all.thenApply(done -> response.get());
  }
}
