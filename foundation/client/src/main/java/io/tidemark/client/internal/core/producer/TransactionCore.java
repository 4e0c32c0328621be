package io.tidemark.client.internal.core.producer;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import org.jspecify.annotations.Nullable;
import java.util.Objects;
import io.tidemark.client.internal.core.producer.TransactionEffect.Aborted;
import io.tidemark.client.internal.core.producer.TransactionEffect.AskCoordinator;
import io.tidemark.client.internal.core.producer.TransactionEffect.AskGroup;
import io.tidemark.client.internal.core.producer.TransactionEffect.AskTopic;
import io.tidemark.client.internal.core.producer.TransactionEffect.Begun;
import io.tidemark.client.internal.core.producer.TransactionEffect.Committed;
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
import java.util.UUID;

/**
 * Implements a transactional producer's exchange with the transaction and group coordinators
 * (KIP-98, KIP-890). It obtains a producer ID and epoch, and then commits or aborts one transaction
 * at a time, while {@link ProducerCore} writes the records. It performs no I/O, and returns {@link
 * TransactionEffect}s for its actor to carry out.
 *
 * <p>Invariants: one request is outstanding at a time. A commit without a response may have succeeded, so
 * it is retried and never turned into an abort. Even if the caller has timed out, the next
 * transaction begins only after the coordinator has responded to that commit.
 */
public final class TransactionCore {
  private static final long LOOKUP_NANOS = MILLISECONDS.toNanos(200);

  /** The operation whose result the caller is waiting for. */
  private enum Call {
    NONE,
    BEGIN,
    END
  }

  private final ProducerCoreSettings settings;
  private final CoordinatorCache leaders = new CoordinatorCache();

  /** The requests to send, in order. */
  private final Deque<Request<?>> requests = new ArrayDeque<>();

  private List<TransactionEffect> out = new ArrayList<>();
  private TransactionalProducer producer;
  private Call call = Call.NONE;
  private long expiresAt;

  /** The outcome to report for the current commit or abort when no requests remain. It is null until the first commit or abort. */
  private @Nullable TransactionEffect result;

  /** The error that has ended this producer; null while it works. */
  private @Nullable Aborted fatal;

  /** The coordinator to which the current request was last sent. */
  private CoordinatorCache.@Nullable Leader asked;

  private final RetryState current = new RetryState(new RequestIdGenerator(1));
  private int attempts;
  private long lookupAt;
  private String lastFailure = "";

  public TransactionCore(InitProducer init, ProducerCoreSettings settings) {
    this.settings = settings;
    this.producer = init.producer();
    requests.add(init);
  }

  /** Begins a transaction once the producer has its ID and the previous transaction has ended. The result is {@link Begun}, or {@link Aborted} after a fatal error or a timeout. */
  public List<TransactionEffect> begin(long now) {
    return start(Call.BEGIN, now);
  }

  /** Commits a transaction whose records are all acknowledged. It must have records or offsets. */
  public List<TransactionEffect> commit(List<GroupRequest.CommitOffsets> offsets, long now) {
    offsets.forEach(each -> requests.add(new GroupRequest.CommitInTransaction(each, producer)));
    requests.add(new EndTransaction(producer, true));
    result = new Committed();
    return start(Call.END, now);
  }

  public List<TransactionEffect> abort(long now) {
    abortBecause(new Aborted(ErrorCode.NONE, ""));
    return start(Call.END, now);
  }

  private List<TransactionEffect> start(Call started, long now) {
    call = started;
    expiresAt = now + settings.deliveryTimeout().toNanos();
    lastFailure = "check that the brokers run and can be reached";
    return timePassed(now);
  }

  /** Replaces the queued requests with a request to abort, after which the given reason is reported. */
  private void abortBecause(Aborted reason) {
    requests.clear();
    requests.add(new EndTransaction(producer, false));
    result = reason;
    nextRequest();
  }

  private void nextRequest() {
    attempts = 0;
    current.end(0);
  }

  /**
   * Updates the coordinators from an internal topic's metadata, and resends the outstanding request if its coordinator has changed.
   *
   * @param id the topic's ID, or null if the broker does not know the topic and thus lists no partitions
   */
  public List<TransactionEffect> described(
      String topic, @Nullable UUID id, List<PartitionState> partitions, long now) {
    if (id != null) { leaders.described(topic, id, partitions); }
    if (current.isOpen() && !Objects.equals(asked, leaders.of(requests.peek()))) {
      current.end(now);
    }
    return timePassed(now);
  }

  /** Handles a coordinator's response, and continues with the next request after a success. Responses to superseded requests are ignored. */
  public List<TransactionEffect> answered(long answeredId, Response response, long now) {
    if (!current.awaits(answeredId)) {
      return List.of();
    }
    current.end(now);
    if (response.error() == ErrorCode.NONE) {
      if (response instanceof TransactionResponse.Accepted next) {
        producer =
            new TransactionalProducer(
                producer.transactionalId(),
                next.producerId(),
                next.producerEpoch(),
                producer.legacy());
      }
      requests.poll();
      nextRequest();
    } else {
      failed(
          response.error(),
          response instanceof GroupResponse.Failed refusal
              ? refusal.message()
              : ((TransactionResponse.Failed) response).message(),
          now);
    }
    return timePassed(now);
  }

  /** Handles an error response. Depending on the error, it retries the request, aborts the transaction, or fails the producer permanently. */
  private void failed(ErrorCode error, String reason, long now) {
    if (error.isRetriable()) {
      lastFailure = reason;
      current.retryAt(now + settings.retryBackoff().toNanos());
    } else if (requests.peek() instanceof GroupRequest
        || error == ErrorCode.TRANSACTION_ABORTABLE) {
      abortBecause(new Aborted(error, reason));
    } else {
      fatal = new Aborted(error, reason);
      // An earlier attempt, whose response was lost, may have committed the transaction.
result = isCommitting() && attempts > 1 ? new Unknown(error, reason) : fatal;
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
  public List<TransactionEffect> timePassed(long now) {
    if (requests.isEmpty() && call == Call.BEGIN) {
      finish(fatal == null ? new Begun(producer) : fatal);
    } else if (requests.isEmpty() && call == Call.END) {
      finish(requireEndResult());
    } else if (call != Call.NONE && now >= expiresAt) {
      failOnTimeout();
    }
    if (!requests.isEmpty()) {
      send(now);
    }
    List<TransactionEffect> effects = out;
    out = new ArrayList<>();
    return effects;
  }

  /** Reports a result to the caller when the delivery timeout has expired. The outcome of a pending commit is unknown, and its request continues to be retried. */
  private void failOnTimeout() {
    String reason =
        "no answer from the coordinator within the delivery timeout of %s ms: %s"
            .formatted(settings.deliveryTimeout().toMillis(), lastFailure);
    if (requests.peek() instanceof GroupRequest) {
      abortBecause(new Aborted(ErrorCode.REQUEST_TIMED_OUT, reason));
    }
    if (call == Call.BEGIN) {
      finish(new Aborted(ErrorCode.REQUEST_TIMED_OUT, reason));
    } else {
      finish(isCommitting() ? new Unknown(ErrorCode.REQUEST_TIMED_OUT, reason) : requireEndResult());
    }
  }

  private TransactionEffect requireEndResult() { if (result == null) { throw new IllegalStateException("a commit or abort sets its result when it starts"); } return result; }

private void finish(TransactionEffect effect) {
    call = Call.NONE;
    out.add(effect);
  }

  private void send(long now) {
    Request<?> request = requests.peek();
    CoordinatorCache.Leader leader = leaders.of(request);
    if ((leader == null || attempts > 0) && now >= lookupAt) {
      lookupAt = now + LOOKUP_NANOS;
      out.add(new AskTopic(CoordinatorCache.topicOf(request)));
    }
    if (leader == null || !current.isDue(now)) {
      return;
    }
    asked = leader;
    attempts++;
    long requestId = current.send(now + settings.requestTimeout().toNanos());
    if (request instanceof GroupRequest group) { out.add(new AskGroup(requestId, leader.broker(), group)); } else {
var coordinatorRequest = new CoordinatorRequest(leader.partition(), (TransactionRequest) request);
out.add(new AskCoordinator(requestId, leader.broker(), coordinatorRequest)); }
  }

  public boolean isIdle() {
    return requests.isEmpty();
  }
}
