package io.tidemark.entities.internal.projection;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import akka.persistence.query.Offset;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.extension.ExtensionIds;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Polls the stored offsets of projections for the callers that wait for them. All callers that wait
 * for the same instance share each read, so the load on the offset store does not grow with their
 * number. This class is thread-safe.
 */
public final class OffsetPoller implements Extension {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

  private static final ExtensionId<OffsetPoller> ID = ExtensionIds.typed(OffsetPoller::new);

  private final ActorSystem<?> system;

  /** The scheduled or running read of each instance's offset. */
  private final Map<Object, CompletableFuture<Optional<Offset>>> reads = new ConcurrentHashMap<>();

  private OffsetPoller(ActorSystem<?> system) {
    this.system = system;
  }

  public static OffsetPoller get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** Completes the result with true once the offset is reached, unless it completes otherwise. */
  public void pollUntil(
      Object instance,
      Supplier<CompletionStage<Optional<Offset>>> readOffset,
      Predicate<Offset> isReached,
      CompletableFuture<Boolean> result) {
    nextRead(instance, readOffset)
        .whenComplete(
            (offset, failure) -> {
              if (failure != null) {
                result.completeExceptionally(failure);
              } else if (offset.filter(isReached).isPresent()) {
                result.complete(true);
              } else if (!result.isDone()) {
                pollUntil(instance, readOffset, isReached, result);
              }
            });
  }

  private CompletionStage<Optional<Offset>> nextRead(
      Object instance, Supplier<CompletionStage<Optional<Offset>>> readOffset) {
    CompletableFuture<Optional<Offset>> read = new CompletableFuture<>();
    CompletableFuture<Optional<Offset>> shared = reads.putIfAbsent(instance, read);
    if (shared != null) {
      return shared;
    }
    // The time limit keeps a read that never completes from blocking all later callers.
    new CompletableFuture<Done>()
        .completeOnTimeout(Done.done(), POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)
        .thenComposeAsync(
            due -> ForeignStages.detach(readOffset.get()), ApplicationDispatcher.pool(system))
        .completeOnTimeout(Optional.empty(), READ_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .whenComplete(
            (offset, failure) -> {
              reads.remove(instance);
              if (failure == null) {
                read.complete(offset);
              } else {
                read.completeExceptionally(failure);
              }
            });
    return read;
  }
}
