package io.tidemark.client.internal;

import akka.Done;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Closes a client's producers, and its consumers that use a consumer group, when the client stops
 * or Akka's coordinated shutdown runs. The consumers first get up to 2.5 seconds to commit and
 * leave their groups, because the application may still need a producer to process the last
 * consumed records. The producers then flush their buffered records and close. This class is
 * thread-safe.
 */
public final class ClientShutdown {
  /**
   * How long consumers wait for their last commits. By default, the whole phase of the coordinated
   * shutdown times out after 5 s.
   */
  public static final int DRAIN_MS = 2_000;

  private static final int LEAVE_MS = 500;

  private final Set<Supplier<CompletionStage<Done>>> consumers = ConcurrentHashMap.newKeySet();
  private final Set<Supplier<CompletionStage<Done>>> producers = ConcurrentHashMap.newKeySet();
  private volatile boolean hasBegun;
  private volatile boolean isStopped;

  public void addConsumer(Runnable leave, CompletionStage<Done> ended) {
    Supplier<CompletionStage<Done>> close =
        () -> {
          leave.run();
          return ended;
        };
    consumers.add(close);
    ended.thenRun(() -> consumers.remove(close));
    // A stream that restarts during the shutdown must not be assigned partitions again.
    if (hasBegun) {
      leave.run();
    }
  }

  public void addProducer(Supplier<CompletionStage<Done>> close) {
    producers.add(close);
    if (isStopped) {
      closeAll(Set.of(close));
    }
  }

  public void removeProducer(Supplier<CompletionStage<Done>> close) {
    producers.remove(close);
  }

  /** Like {@link #run}, but also closes every producer that is created afterwards. */
  public CompletionStage<Done> stop() {
    return run()
        .thenCompose(
            done -> {
              isStopped = true;
              return closeAll(producers);
            });
  }

  public CompletionStage<Done> run() {
    hasBegun = true;
    return closeAll(consumers)
        .completeOnTimeout(Done.getInstance(), DRAIN_MS + LEAVE_MS, TimeUnit.MILLISECONDS)
        .thenCompose(left -> closeAll(producers));
  }

  private static CompletableFuture<Done> closeAll(Set<Supplier<CompletionStage<Done>>> open) {
    return CompletableFuture.allOf(
            open.stream()
                .map(close -> close.get().toCompletableFuture())
                .toArray(CompletableFuture[]::new))
        .thenApply(closed -> Done.getInstance());
  }
}
