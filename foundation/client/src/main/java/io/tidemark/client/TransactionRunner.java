package io.tidemark.client;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Props;
import io.tidemark.client.internal.core.producer.TransactionCore;
import io.tidemark.client.internal.core.producer.TransactionEffect;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.Uninterruptibly;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;

/**
 * Queues the transactions of one producer and runs them one at a time, because a transactional ID
 * can have only one open transaction. It begins each one, lets it write its records, and then
 * commits it, or aborts it if anything has failed. This class is thread-safe.
 */
final class TransactionRunner {
  private static final int MAX_QUEUED_TRANSACTIONS = 10_000;
  private static final TransactionEffect STOPPED =
      new TransactionEffect.Unknown(ErrorCode.CLIENT_CLOSED, "the actor system has terminated");

  private final String transactionalId;
  private final ClusterNodes nodes;
  private final ActorRef<TransactionActor.Command> actor;
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();
  private final AtomicInteger queuedCount = new AtomicInteger();
  private volatile CompletableFuture<TransactionEffect> pendingResult = new CompletableFuture<>();
  private CompletionStage<?> lastTransaction = CompletableFuture.completedFuture(null);
  private boolean closed;

  TransactionRunner(ProducerSettings<?, ?> settings) {
    this.transactionalId = settings.validated().transactionalId();
    this.nodes = settings.client().nodes();
    this.actor =
        settings
            .client()
            .system()
            .systemActorOf(
                ActorFailurePolicy.OWNER_DECIDES.supervise(
                    TransactionActor.create(settings, stopped)),
                "tidemark-transactions-" + UUID.randomUUID(),
                Props.empty());
    stopped.thenRun(() -> pendingResult.complete(STOPPED));
  }

  /**
   * Queues a transaction behind the earlier ones, and returns its outcome. The transaction is
   * aborted if the producer is closed or too many transactions are waiting.
   */
  synchronized CompletionStage<TransactionResult> run(Transaction<?, ?> transaction) {
    if (closed || queuedCount.get() >= MAX_QUEUED_TRANSACTIONS) {
      String reason =
          closed
              ? "the producer is closed"
              : MAX_QUEUED_TRANSACTIONS + " transactions are waiting; wait for their results";
      ErrorCode error = closed ? ErrorCode.CLIENT_CLOSED : ErrorCode.OVERLOADED;
      return writeAndEnd(transaction, new TransactionEffect.Aborted(error, reason));
    }
    queuedCount.incrementAndGet();
    CompletionStage<TransactionResult> result =
        lastTransaction
            .thenCompose(previous -> runOnActor(TransactionCore::begin))
            .thenCompose(begun -> writeAndEnd(transaction, begun));
    lastTransaction = result;
    return result.whenComplete((ended, failure) -> queuedCount.decrementAndGet());
  }

  /**
   * Writes a transaction's records, and then commits or aborts it. If the transaction could not
   * begin, its records fail instead of being sent.
   */
  private CompletionStage<TransactionResult> writeAndEnd(
      Transaction<?, ?> transaction, TransactionEffect beginResult) {
    TransactionalProducer producer =
        beginResult instanceof TransactionEffect.Begun begun ? begun.producer() : null;
    if (producer == null) {
      transaction.fail(failureOf(beginResult));
    }
    return transaction
        .write(producer)
        .thenCompose(written -> commitOrAbort(transaction))
        .thenApply(transaction::reportResult);
  }

  /**
   * Commits a transaction, or aborts it if anything has failed. The coordinator is not contacted if
   * no records were sent and there are no offsets to commit.
   */
  private CompletionStage<TransactionResult> commitOrAbort(Transaction<?, ?> transaction) {
    Throwable failure = transaction.findAbortReason();
    List<GroupRequest.CommitOffsets> commits =
        failure == null ? transaction.offsetCommits() : List.of();
    if (!transaction.hasRecords() && commits.isEmpty()) {
      return CompletableFuture.completedFuture(
          failure == null
              ? new TransactionResult.Committed()
              : new TransactionResult.Aborted(failure));
    }
    if (failure == null) {
      return runOnActor((core, now) -> core.commit(commits, now)).thenApply(this::resultOf);
    }
    // Prefer the coordinator's error to a record's, because it says more, such as who has fenced
    // this producer.
    return runOnActor(TransactionCore::abort)
        .thenApply(this::failureOf)
        .thenApply(
            coordinatorFailure ->
                new TransactionResult.Aborted(
                    coordinatorFailure.error() == ErrorCode.NONE ? failure : coordinatorFailure));
  }

  private TransactionResult resultOf(TransactionEffect effect) {
    if (effect instanceof TransactionEffect.Committed) {
      return new TransactionResult.Committed();
    } else if (effect instanceof TransactionEffect.Aborted) {
      return new TransactionResult.Aborted(failureOf(effect));
    } else if (effect instanceof TransactionEffect.Unknown) {
      return new TransactionResult.Unknown(failureOf(effect));
    }
    throw new IllegalArgumentException("unexpected result of a commit: " + effect);
  }

  private TransactionException failureOf(TransactionEffect effect) {
    TransactionEffect.Failure failure = (TransactionEffect.Failure) effect;
    return new TransactionException(
        failure.error(), transactionalId, nodes.explain(failure.error(), failure.reason()));
  }

  /**
   * Runs an operation of the core on the transaction actor, and returns the result. The result is
   * {@code Unknown} if the actor stops first.
   */
  private CompletionStage<TransactionEffect> runOnActor(
      BiFunction<TransactionCore, Long, List<TransactionEffect>> operation) {
    CompletableFuture<TransactionEffect> result = new CompletableFuture<>();
    pendingResult = result;
    Uninterruptibly.tell(actor, new TransactionActor.RunOperation(operation, result));
    if (stopped.isDone()) {
      result.complete(STOPPED);
    }
    return result;
  }

  /** Rejects further transactions, and completes when the earlier ones have ended. */
  synchronized CompletionStage<Void> close() {
    if (!closed) {
      closed = true;
      lastTransaction.thenRun(() -> Uninterruptibly.tell(actor, new TransactionActor.Close()));
    }
    return lastTransaction.thenRun(() -> {});
  }
}
