package io.tidemark.client;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.pattern.Patterns;
import io.tidemark.client.internal.core.consumer.HandlerRetryPolicy;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.text.Redaction;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Calls an application's handler for the records of one stream until it succeeds, or writes a dead
 * letter after the last attempt. This class is thread-safe.
 *
 * <p>The original bytes are read from the log again. If every record carried its bytes instead, all
 * streams would keep whole fetch responses in memory for the sake of a rare failure.
 */
final class RetryingHandler<K, V, R> {
  private final ConsumerSettings<K, V> settings;
  private final TidemarkClient client;
  private final HandlerRetryPolicy policy;
  private final Function<ConsumerRecord<K, V>, CompletionStage<R>> handler;
  private final BadRecordHandler badRecords;
  private volatile boolean isClosed;

  RetryingHandler(
      ConsumerSettings<K, V> settings,
      HandlerRetryPolicy policy,
      Function<ConsumerRecord<K, V>, CompletionStage<R>> handler) {
    this.settings = settings;
    this.client = settings.client();
    this.policy = policy;
    this.handler = handler;
    this.badRecords = new BadRecordHandler(settings);
  }

  /** Completes with the handler's result, or with none when the dead letter is stored. */
  CompletionStage<Optional<R>> handle(ConsumerRecord<K, V> record) {
    CompletableFuture<Optional<R>> result = new CompletableFuture<>();
    attempt(record, 1, result);
    return result;
  }

  private void attempt(
      ConsumerRecord<K, V> record, int attempt, CompletableFuture<Optional<R>> result) {
    CompletableFuture.completedFuture(record)
        .thenCompose(it -> ForeignStages.detachInline(handler.apply(it)))
        .thenAccept(value -> result.complete(Optional.ofNullable(value)))
        .exceptionallyCompose(
            thrown -> handleFailure(record, attempt, FailureCauses.unwrap(thrown), result))
        .whenComplete((done, failure) -> failIfPresent(result, failure));
  }

  private static void failIfPresent(CompletableFuture<?> result, @Nullable Throwable failure) {
    if (failure != null) {
      result.completeExceptionally(FailureCauses.unwrap(failure));
    }
  }

  /** Starts the next attempt or stores the dead letter. The stage fails if the stream must fail. */
  private CompletionStage<Void> handleFailure(
      ConsumerRecord<K, V> record,
      int attempt,
      Throwable failure,
      CompletableFuture<Optional<R>> result) {
    if (isShuttingDown() || !HandlerRetryPolicy.mayBeCausedByRecord(failure)) {
      return CompletableFuture.failedFuture(failure);
    }
    if (attempt == policy.attempts()) {
      return storeDeadLetter(record, failure).thenRun(() -> result.complete(Optional.empty()));
    }
    CompletionStage<Done> pause =
        Patterns.after(
            policy.backoffAfter(attempt),
            client.system(),
            () -> CompletableFuture.completedFuture(Done.getInstance()));
    return ForeignStages.detachInline(pause)
        .thenRunAsync(
            () -> {
              if (isShuttingDown()) {
                result.completeExceptionally(failure);
              } else {
                attempt(record, attempt + 1, result);
              }
            },
            client.pool());
  }

  /** A shutdown closes what handlers use, which makes them fail for good records, too. */
  private boolean isShuttingDown() {
    return isClosed
        || client.shutdownHooks().hasBegun()
        || CoordinatedShutdown.get(client.system()).getShutdownReason().isPresent();
  }

  private CompletionStage<?> storeDeadLetter(ConsumerRecord<K, V> record, Throwable failure) {
    String reason =
        "the handler has failed in attempt %s at offset %s of %s-%s: %s"
            .formatted(
                policy.attempts(),
                record.offset(),
                record.topic(),
                record.partition(),
                Redaction.describe(failure));
    if (!badRecords.needsDeadLetter(record)) {
      badRecords.skip(record, reason);
      return CompletableFuture.completedFuture(Done.getInstance());
    }
    return readOriginal(record)
        .thenApply(original -> original.orElseThrow(() -> missingOriginal(reason, failure)))
        .thenCompose(original -> badRecords.sendToDeadLetterTopic(original, reason));
  }

  /** Reads a record's bytes, unless the log has lost the record or has another one in its place. */
  private CompletionStage<Optional<ConsumerRecord<ByteBuffer, ByteBuffer>>> readOriginal(
      ConsumerRecord<K, V> record) {
    return client
        .reader(record.topic(), record.partition(), settings.validated().isolation())
        .thenCompose(
            reader ->
                reader.readRecord(record.offset()).whenComplete((found, failure) -> reader.stop()))
        .thenApply(
            found ->
                found.filter(
                    it ->
                        it.leaderEpoch() == record.leaderEpoch()
                            && Objects.equals(it.topicId(), record.topicId())));
  }

  private static IllegalStateException missingOriginal(String reason, Throwable failure) {
    return new IllegalStateException(
        reason + ". No dead letter was written, because the record is no longer in its topic",
        failure);
  }

  /** Ends the retries, and closes the producer of the dead letters. */
  void close() {
    isClosed = true;
    badRecords.close();
  }
}
