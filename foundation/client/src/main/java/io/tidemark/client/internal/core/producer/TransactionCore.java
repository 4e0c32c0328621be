package io.tidemark.client.internal.core.producer;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.client.internal.core.producer.TransactionEffect.Aborted;
import io.tidemark.client.internal.core.producer.TransactionEffect.Begun;
import io.tidemark.client.internal.core.producer.TransactionEffect.Committed;
import io.tidemark.client.internal.core.producer.TransactionEffect.RequestMetadata;
import io.tidemark.client.internal.core.producer.TransactionEffect.SendGroupRequest;
import io.tidemark.client.internal.core.producer.TransactionEffect.SendTransactionRequest;
import io.tidemark.client.internal.core.producer.TransactionEffect.Unknown;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.CoordinatorRequest;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.protocol.replica.TransactionRequest.EndTransaction;
import io.tidemark.internal.protocol.replica.TransactionRequest.InitProducer;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.retry.RequestIdGenerator;
import io.tidemark.internal.retry.RetryState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Implements a transactional producer's exchange with the transaction and group coordinators
 * (KIP-98, KIP-890). It obtains a producer ID and epoch, and then commits or aborts one transaction
 * at a time, while {@link ProducerCore} writes the records. It performs no I/O, and returns {@link
 * TransactionEffect}s for its actor to carry out.
 *
 * <p>Invariants: one request is outstanding at a time. A commit without a response may have
 * succeeded, so it is retried and never turned into an abort. Even if the caller has timed out, the
 * next transaction begins only after the coordinator has responded to that commit.
 */
public final class TransactionCore {
  private static final long METADATA_INTERVAL_NANOS = MILLISECONDS.toNanos(200);

  /** The operation whose result the caller is waiting for. */
  private enum Operation {
    NONE,
    BEGIN,
    END
  }

  private final ProducerCoreSettings settings;
  private final CoordinatorCache coordinators = new CoordinatorCache();

  /** The requests to send, in order. */
  private final Deque<Request<?>> requests = new ArrayDeque<>();

  private List<TransactionEffect> pendingEffects = new ArrayList<>();
  private TransactionalProducer producer;
  private Operation operation = Operation.NONE;
  private long deadlineNanos;

  /**
   * The outcome to report for the current commit or abort when no requests remain. It is null until
   * the first commit or abort.
   */
  private @Nullable TransactionEffect endResult;

  /** The error that has ended this producer; null while it works. */
  private @Nullable Aborted fatalError;

  /** The coordinator to which the current request was last sent. */
  private CoordinatorCache.@Nullable Leader targetCoordinator;

  private final RetryState retryState = new RetryState(new RequestIdGenerator(1));
  private int attempts;
  private long nextMetadataRequestAt;
  private String lastFailure = "";

  public TransactionCore(InitProducer init, ProducerCoreSettings settings) {
    this.settings = settings;
    this.producer = init.producer();
    requests.add(init);
  }

  /**
   * Begins a transaction once the producer has its ID and the previous transaction has ended. The
   * result is {@link Begun}, or {@link Aborted} after a fatal error or a timeout.
   */
  public List<TransactionEffect> begin(long now) {
    return startOperation(Operation.BEGIN, now);
  }

  /** Commits a transaction whose records are all acknowledged. It must have records or offsets. */
  public List<TransactionEffect> commit(List<GroupRequest.CommitOffsets> offsets, long now) {
    offsets.forEach(each -> requests.add(new GroupRequest.CommitInTransaction(each, producer)));
    requests.add(new EndTransaction(producer, true));
    endResult = new Committed();
    return startOperation(Operation.END, now);
  }

  public List<TransactionEffect> abort(long now) {
    queueAbort(new Aborted(ErrorCode.NONE, ""));
    return startOperation(Operation.END, now);
  }

  private List<TransactionEffect> startOperation(Operation newOperation, long now) {
    operation = newOperation;
    deadlineNanos = now + settings.deliveryTimeout().toNanos();
    lastFailure = "check that the brokers run and can be reached";
    return handleTimePassed(now);
  }

  /**
   * Replaces the queued requests with a request to abort, after which the given reason is reported.
   */
  private void queueAbort(Aborted reason) {
    requests.clear();
    requests.add(new EndTransaction(producer, false));
    endResult = reason;
    resetRetryState();
  }

  private void resetRetryState() {
    attempts = 0;
    retryState.complete(0);
  }

  /**
   * Updates the coordinators from an internal topic's metadata, and resends the outstanding request
   * if its coordinator has changed.
   *
   * @param topicId the topic's ID, or null if the broker does not know the topic and thus lists no
   *     partitions
   */
  public List<TransactionEffect> handleMetadata(
      String topic, @Nullable UUID topicId, List<PartitionState> partitions, long now) {
    if (topicId != null) {
      coordinators.update(topic, topicId, partitions);
    }
    if (retryState.isOpen()
        && !Objects.equals(targetCoordinator, coordinators.coordinatorFor(requests.peek()))) {
      retryState.complete(now);
    }
    return handleTimePassed(now);
  }

  /** Fails the pending request, because no node can run the coordinator that it needs. */
  public List<TransactionEffect> handleMissingCoordinators(
      ErrorCode error, String reason, long now) {
    if (!requests.isEmpty()) {
      // Count the lookup as an attempt, so that a commit that was sent before is reported as
      // unknown.
      attempts++;
      retryState.complete(now);
      handleError(error, reason, now);
    }
    return handleTimePassed(now);
  }

  /**
   * Handles a coordinator's response, and continues with the next request after a success.
   * Responses to superseded requests are ignored.
   */
  public List<TransactionEffect> handleResponse(long requestId, Response response, long now) {
    if (!retryState.awaitsResponse(requestId)) {
      return List.of();
    }
    retryState.complete(now);
    if (response.error() == ErrorCode.NONE) {
      if (response instanceof TransactionResponse.Accepted accepted) {
        producer =
            new TransactionalProducer(
                producer.transactionalId(),
                accepted.producerId(),
                accepted.producerEpoch(),
                producer.legacy());
      }
      requests.poll();
      resetRetryState();
    } else {
      handleError(
          response.error(),
          response instanceof GroupResponse.Failed rejection
              ? rejection.message()
              : ((TransactionResponse.Failed) response).message(),
          now);
    }
    return handleTimePassed(now);
  }

  /**
   * Handles an error response. Depending on the error, it retries the request, aborts the
   * transaction, or fails the producer permanently.
   */
  private void handleError(ErrorCode error, String reason, long now) {
    if (error.isRetriable()) {
      lastFailure = reason;
      retryState.retryAt(now + settings.retryBackoff().toNanos());
    } else if (requests.peek() instanceof GroupRequest
        || error == ErrorCode.TRANSACTION_ABORTABLE) {
      queueAbort(new Aborted(error, reason));
    } else {
      fatalError = new Aborted(error, reason);
      // An earlier attempt, whose response was lost, may have committed the transaction.
      endResult = isCommitting() && attempts > 1 ? new Unknown(error, reason) : fatalError;
      requests.clear();
    }
  }

  private boolean isCommitting() {
    return requests.peek() instanceof EndTransaction end && end.commit();
  }

  /**
   * Sends due requests, and reports a result or a timeout. Call this method regularly unless the
   * core is idle.
   */
  public List<TransactionEffect> handleTimePassed(long now) {
    if (requests.isEmpty() && operation == Operation.BEGIN) {
      completeOperation(fatalError == null ? new Begun(producer) : fatalError);
    } else if (requests.isEmpty() && operation == Operation.END) {
      completeOperation(requireEndResult());
    } else if (operation != Operation.NONE && now >= deadlineNanos) {
      handleTimeout();
    }
    if (!requests.isEmpty()) {
      maybeSendRequest(now);
    }
    List<TransactionEffect> effects = pendingEffects;
    pendingEffects = new ArrayList<>();
    return effects;
  }

  /**
   * Reports a result to the caller when the delivery timeout has expired. The outcome of a pending
   * commit is unknown, and its request continues to be retried.
   */
  private void handleTimeout() {
    String reason =
        "no answer from the coordinator within the delivery timeout of %s ms: %s"
            .formatted(settings.deliveryTimeout().toMillis(), lastFailure);
    if (requests.peek() instanceof GroupRequest) {
      queueAbort(new Aborted(ErrorCode.REQUEST_TIMED_OUT, reason));
    }
    if (operation == Operation.BEGIN) {
      completeOperation(new Aborted(ErrorCode.REQUEST_TIMED_OUT, reason));
    } else {
      completeOperation(
          isCommitting() ? new Unknown(ErrorCode.REQUEST_TIMED_OUT, reason) : requireEndResult());
    }
  }

  private TransactionEffect requireEndResult() {
    if (endResult == null) {
      throw new IllegalStateException("a commit or abort sets its result when it starts");
    }
    return endResult;
  }

  private void completeOperation(TransactionEffect effect) {
    operation = Operation.NONE;
    pendingEffects.add(effect);
  }

  private void maybeSendRequest(long now) {
    Request<?> request = requests.peek();
    CoordinatorCache.Leader leader = coordinators.coordinatorFor(request);
    if ((leader == null || attempts > 0) && now >= nextMetadataRequestAt) {
      nextMetadataRequestAt = now + METADATA_INTERVAL_NANOS;
      pendingEffects.add(new RequestMetadata(CoordinatorCache.topicOf(request)));
    }
    if (leader == null || !retryState.isDue(now)) {
      return;
    }
    targetCoordinator = leader;
    attempts++;
    long requestId = retryState.beginAttempt(now + settings.requestTimeout().toNanos());
    if (request instanceof GroupRequest group) {
      pendingEffects.add(new SendGroupRequest(requestId, leader.broker(), group));
    } else {
      var coordinatorRequest =
          new CoordinatorRequest(leader.partition(), (TransactionRequest) request);
      pendingEffects.add(
          new SendTransactionRequest(requestId, leader.broker(), coordinatorRequest));
    }
  }

  public boolean isIdle() {
    return requests.isEmpty();
  }
}
