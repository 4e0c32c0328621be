package io.tidemark.client.internal;

import akka.Done;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Ends a client's producers, and its consumers that use a consumer group, when the client stops or
 * Akka's coordinated shutdown runs. This class is thread-safe.
 *
 * <p>The consumers first get up to 2.5 seconds to commit and leave their groups, because the
 * application may still need a producer to process the last consumed records. In a coordinated
 * shutdown, the producers then only flush their records. They are closed much later, because
 * sharded entities and singletons may send until they have stopped.
 */
public final class ClientShutdown {
  /**
   * How long consumers wait for their last commits. By default, the whole phase of the coordinated
   * shutdown times out after 5 s.
   */
  public static final int DRAIN_TIMEOUT_MS = 2_000;

  private static final int LEAVE_TIMEOUT_MS = 500;

  /** The operations with which a shutdown flushes and closes one producer. */
  public record OpenProducer(
      Supplier<CompletionStage<Done>> flush, Supplier<CompletionStage<Done>> close) {}

  private final Set<Supplier<CompletionStage<Done>>> consumers = ConcurrentHashMap.newKeySet();
  private final Set<OpenProducer> producers = ConcurrentHashMap.newKeySet();
  private volatile CompletableFuture<Done> flushed = CompletableFuture.completedFuture(Done.done());
  private volatile boolean hasBegun;
  private volatile boolean isStopped;

  /**
   * Registers a consumer until it terminates. If the shutdown has already begun, the consumer is
   * told to leave its group immediately.
   */
  public void addConsumer(Runnable leaveGroup, CompletionStage<Done> terminated) {
    Supplier<CompletionStage<Done>> close =
        () -> {
          leaveGroup.run();
          return terminated;
        };
    consumers.add(close);
    terminated.thenRun(() -> consumers.remove(close));
    // A stream that restarts during the shutdown must not be assigned partitions again.
    if (hasBegun) {
      leaveGroup.run();
    }
  }

  /** Registers a producer, and closes it immediately if the client has already been stopped. */
  public void addProducer(OpenProducer producer) {
    producers.add(producer);
    if (isStopped) {
      runAll(Stream.of(producer.close()));
    }
  }

  /** Returns whether the consumers have been told to end. */
  public boolean hasBegun() {
    return hasBegun;
  }

  public void removeProducer(OpenProducer producer) {
    producers.remove(producer);
  }

  /** Ends the consumers, and then closes all producers, including any that is created later. */
  public CompletionStage<Done> stop() {
    return closeConsumers()
        .thenCompose(
            left -> {
              isStopped = true;
              return runAll(producers.stream().map(OpenProducer::close));
            });
  }

  /** Ends the consumers, and then flushes the producers, which stay open. */
  public CompletionStage<Done> drain() {
    flushed =
        closeConsumers().thenCompose(left -> runAll(producers.stream().map(OpenProducer::flush)));
    return flushed;
  }

  /** Closes the producers at the end of a coordinated shutdown. */
  public CompletionStage<Done> closeProducers() {
    CompletionStage<Done> closed = runAll(producers.stream().map(OpenProducer::close));
    // If even the earlier flush has not finished, the cluster is unavailable, and a second wait
    // would only delay the shutdown.
    return flushed.isDone() ? closed : CompletableFuture.completedFuture(Done.done());
  }

  private CompletableFuture<Done> closeConsumers() {
    hasBegun = true;
    return runAll(consumers.stream())
        .completeOnTimeout(
            Done.getInstance(), DRAIN_TIMEOUT_MS + LEAVE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }

  private static CompletableFuture<Done> runAll(Stream<Supplier<CompletionStage<Done>>> tasks) {
    return CompletableFuture.allOf(
            tasks.map(task -> task.get().toCompletableFuture()).toArray(CompletableFuture[]::new))
        .thenApply(finished -> Done.getInstance());
  }
}
