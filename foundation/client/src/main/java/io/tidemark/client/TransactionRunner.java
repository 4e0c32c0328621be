package io.tidemark.client;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Props;
import io.tidemark.client.internal.core.producer.TransactionCore;
import io.tidemark.client.internal.core.producer.TransactionEffect;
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
  private static final int MAX_WAITING = 10_000;
  private static final TransactionEffect STOPPED =
      new TransactionEffect.Unknown(ErrorCode.CLIENT_CLOSED, "the actor system has terminated");

  private final String id;
  private final ActorRef<TransactionActor.Command> actor;
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();
  private final AtomicInteger waiting = new AtomicInteger();
  private volatile CompletableFuture<TransactionEffect> call = new CompletableFuture<>();
  private CompletionStage<?> last = CompletableFuture.completedFuture(null);
  private boolean closed;

  TransactionRunner(ProducerSettings<?, ?> settings) {
    this.id = settings.transactionalId();
    this.actor =
        settings
            .client()
            .system()
            .systemActorOf(
                ActorFailurePolicy.OWNER_DECIDES.supervise(
                    TransactionActor.create(settings, stopped)),
                "tidemark-transactions-" + UUID.randomUUID(),
                Props.empty());
    stopped.thenRun(() -> call.complete(STOPPED));
  }

  /** Queues a transaction behind the earlier ones, and returns its outcome. The transaction is aborted if the producer is closed or too many transactions are waiting. */
  synchronized CompletionStage<TransactionResult> run(Transaction<?, ?> transaction) {
    if (closed || waiting.get() >= MAX_WAITING) {
      String reason =
          closed
              ? "the producer is closed"
              : MAX_WAITING + " transactions are waiting; wait for their results";
      ErrorCode error = closed ? ErrorCode.CLIENT_CLOSED : ErrorCode.OVERLOADED;
      return write(transaction, new TransactionEffect.Aborted(error, reason));
    }
    waiting.incrementAndGet();
    CompletionStage<TransactionResult> result =
        last.thenCompose(previous -> ask(TransactionCore::begin))
            .thenCompose(begun -> write(transaction, begun));
    last = result;
    return result.whenComplete((ended, failure) -> waiting.decrementAndGet());
  }

  /** Writes a transaction's records, and then commits or aborts it. If the transaction could not begin, its records fail instead of being sent. */
  private CompletionStage<TransactionResult> write(
      Transaction<?, ?> transaction, TransactionEffect begin) {
    TransactionalProducer producer =
        begin instanceof TransactionEffect.Begun begun ? begun.producer() : null;
    if (producer == null) {
      transaction.fail(failureOf(begin));
    }
    return transaction
        .write(producer)
        .thenCompose(written -> end(transaction))
        .thenApply(transaction::ended);
  }

  /** Commits a transaction, or aborts it if anything has failed. The coordinator is not contacted if no records were sent and there are no offsets to commit. */
  private CompletionStage<TransactionResult> end(Transaction<?, ?> transaction) {
    Throwable failure = transaction.failure();
    List<GroupRequest.CommitOffsets> commits = failure == null ? transaction.commits() : List.of();
    if (!transaction.hasRecords() && commits.isEmpty()) {
      return CompletableFuture.completedFuture(
          failure == null
              ? new TransactionResult.Committed()
              : new TransactionResult.Aborted(failure));
    }
    if (failure == null) {
      return ask((core, now) -> core.commit(commits, now)).thenApply(this::resultOf);
    }
    // Prefer the coordinator's error to a record's, because it says more, such as who has fenced
    // this producer.
    return ask(TransactionCore::abort)
        .thenApply(this::failureOf)
        .thenApply(
            own -> new TransactionResult.Aborted(own.error() == ErrorCode.NONE ? failure : own));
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
    return new TransactionException(failure.error(), id, failure.reason());
  }

  /** Runs an operation of the core on the transaction actor, and returns the result. The result is {@code Unknown} if the actor stops first. */
  private CompletionStage<TransactionEffect> ask(
      BiFunction<TransactionCore, Long, List<TransactionEffect>> input) {
    CompletableFuture<TransactionEffect> answer = new CompletableFuture<>();
    call = answer;
    Uninterruptibly.tell(actor, new TransactionActor.Call(input, answer));
    if (stopped.isDone()) {
      answer.complete(STOPPED);
    }
    return answer;
  }

  /** Rejects further transactions, and completes when the earlier ones have ended. */
  synchronized CompletionStage<Void> close() {
    if (!closed) {
      closed = true;
      last.thenRun(() -> Uninterruptibly.tell(actor, new TransactionActor.Close()));
    }
    return last.thenRun(() -> {});
  }
}
