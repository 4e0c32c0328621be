package io.tidemark.client;

import akka.Done;
import io.tidemark.client.internal.consumer.ActiveCommitterCount;
import io.tidemark.client.internal.metrics.ClientMetrics;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The reference that each committable offset carries to the consumer that read it. It lets a later
 * stream stage, or a transaction, commit the offset through that consumer's group membership.
 *
 * @param consumer accepts commit requests on behalf of the consumer
 * @param terminated completes when the consumer has stopped
 * @param membership identifies the consumer to its group's coordinator when a transaction commits
 *     offsets
 */
record ConsumerHandle(
    Receiver consumer,
    CompletableFuture<Done> terminated,
    ConsumerSettings<?, ?> settings,
    Membership membership) {

  /** The consumer that read the offsets. Any thread may call it. */
  interface Receiver {
    ActiveCommitterCount committers();

    void commit(List<CommittedOffset> offsets, CompletableFuture<Done> result);

    void rewind(BooleanSupplier isStopped, CommittedOffset offset, CompletableFuture<Done> result);

    /**
     * Tells the consumer the outcome of a transaction that contained these offsets.
     *
     * @param failure null when the transaction has committed the offsets
     */
    void reportTransactionResult(List<CommittedOffset> offsets, @Nullable Throwable failure);
  }

  /**
   * The group membership with which transactions commit this consumer's offsets.
   *
   * @param hasFailedTransaction whether a transaction with offsets of this consumer was aborted or
   *     has an unknown outcome. Committing later offsets could then skip that transaction's input
   *     records
   */
  record Membership(GroupRequest.CommitOffsets identity, AtomicBoolean hasFailedTransaction) {}

  /**
   * How much longer than the commit timeout a caller waits, so that the consumer can report its own
   * timeout first.
   */
  private static final long TIMEOUT_MARGIN_MS = 5_000;

  CompletionStage<Done> commit(List<CommittedOffset> offsets) {
    ClientMetrics metrics = settings.client().metrics();
    long startNanos = System.nanoTime();
    return sendToConsumer(
        result -> consumer.commit(offsets, result),
        (done, failure) -> {
          if (failure == null) {
            metrics.commitDurations().record(System.nanoTime() - startNanos);
          } else {
            metrics.consumerErrors().increment();
          }
        });
  }

  /**
   * Replaces the group's committed offset, even with a lower one, unless the partition is no longer
   * being read.
   */
  CompletionStage<Done> rewind(BooleanSupplier isStopped, CommittedOffset offset) {
    return sendToConsumer(
        result -> consumer.rewind(isStopped, offset, result), (done, failure) -> {});
  }

  /**
   * Sends a request to the consumer and returns its result. The stage fails if the consumer stops
   * or does not respond in time.
   */
  private CompletionStage<Done> sendToConsumer(
      java.util.function.Consumer<CompletableFuture<Done>> send,
      BiConsumer<Done, @Nullable Throwable> observer) {
    CompletableFuture<Done> result = new CompletableFuture<>();
    result.whenComplete(observer);
    if (!terminated.isDone()) {
      send.accept(result);
    }
    // The consumer may stop with the request still in its mailbox, and would then never respond.
    CompletableFuture.anyOf(result, terminated)
        .thenRun(
            () -> {
              if (!result.isDone()) {
                result.completeExceptionally(
                    new GroupException(
                        ErrorCode.CLIENT_CLOSED,
                        settings.validated().groupId(),
                        "the consumer has already stopped; commit offsets before it stops,"
                            + " and within restartOnFailures"));
              }
            });
    return settings
        .client()
        .pool()
        .deliver(
            result.orTimeout(
                settings.validated().commitTimeoutMs() + TIMEOUT_MARGIN_MS, TimeUnit.MILLISECONDS));
  }

  /**
   * Passes a transaction's outcome to the consumer. Unless the transaction was committed, all later
   * transactions with offsets of this consumer are aborted, because they could skip records.
   */
  void reportTransactionResult(List<CommittedOffset> offsets, TransactionResult result) {
    Throwable failure = failureOf(result);
    membership.hasFailedTransaction().compareAndSet(false, failure != null);
    consumer.reportTransactionResult(offsets, failure);
  }

  /**
   * Returns why the transaction was aborted or has an unknown outcome, or null if it was committed.
   */
  static @Nullable Throwable failureOf(TransactionResult result) {
    if (result instanceof TransactionResult.Aborted aborted) {
      return aborted.reason();
    }
    return result instanceof TransactionResult.Unknown unknown ? unknown.reason() : null;
  }
}
