package io.tidemark.internal.dispatch;

import akka.stream.javadsl.Sink;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Detaches the completion stages of Akka and of the application from the common {@code
 * ForkJoinPool}.
 *
 * <p>A stage that wraps a Scala future, such as the result of an ask or of a stream, runs even
 * {@code thenApply} and {@code whenComplete} on the common pool, which the application may have
 * blocked. Pass such a stage through this class before adding a callback or returning it. The
 * result is an ordinary stage with the same value or exception.
 */
public final class ForeignStages {
  /**
   * The pool for callbacks. It is static because sinks are built without an actor system, and needs
   * no shutdown because idle threads exit.
   */
  private static final Executor CALLBACKS =
      new ElasticThreadPool(
          2,
          thread -> {
            thread.setName("tidemark-stage-callbacks-" + thread.getName());
            thread.setContextClassLoader(ForeignStages.class.getClassLoader());
          });

  private ForeignStages() {}

  /**
   * Returns an equivalent stage whose callbacks do not use the common pool. Callbacks that would
   * have run there run in a pool in which they may block.
   */
  public static <T> CompletionStage<T> detach(CompletionStage<T> stage) {
    return relay(stage, CALLBACKS);
  }

  /** Applies {@link #detach} to the stage that a sink materializes. */
  public static <I, T> Sink<I, CompletionStage<T>> detachSink(Sink<I, CompletionStage<T>> sink) {
    return sink.mapMaterializedValue(ForeignStages::detach);
  }

  /**
   * Returns an equivalent stage whose callbacks run on the thread that completes it, and so must
   * not block.
   */
  public static <T> CompletionStage<T> detachInline(CompletionStage<T> stage) {
    return relay(stage, Runnable::run);
  }

  private static <T> CompletionStage<T> relay(CompletionStage<T> stage, Executor executor) {
    // The JDK's own stages do not move callbacks to the common pool. Relaying them would take their
    // callbacks off the simulator's only thread.
    if (stage.getClass().getNestHost() == CompletableFuture.class) {
      return stage;
    }
    CompletableFuture<T> result = new CompletableFuture<>();
    stage.whenCompleteAsync(
        (value, failure) -> {
          if (failure == null) {
            result.complete(value);
          } else {
            result.completeExceptionally(failure);
          }
        },
        executor);
    return result;
  }
}
