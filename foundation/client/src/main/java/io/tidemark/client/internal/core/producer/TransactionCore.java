package io.tidemark.client.internal.core.producer;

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
 * <p>Invariants: one request is outstanding at a time. An unanswered commit may have succeeded, so
 * it is retried and never turned into an abort. Even if the caller has timed out, the next
 * transaction begins only after the coordinator has answered that commit.
 */
public final class TransactionCore {
  private static final long LOOKUP_NANOS = 200_000_000;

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

  /** The result once all requests have succeeded. */
  private TransactionEffect result;

  /** The error that has ended this producer; null while it works. */
  private Aborted fatal;

  /** The coordinator to which the current request was last sent. */
  private CoordinatorCache.Leader asked;

  private final RetryState current = new RetryState(new RequestIdGenerator(1));
  private int attempts;
  private long lookupAt;
  private String lastFailure = "";

  public TransactionCore(InitProducer init, ProducerCoreSettings settings) {
    this.settings = settings;
    this.producer = init.producer();
    requests.add(init);
  }

  /** Leads to {@link Begun} or {@link Aborted}. */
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

  public List<TransactionEffect> described(
      String topic, UUID id, List<PartitionState> partitions, long now) {
    leaders.described(topic, id, partitions);
    if (current.isOpen() && !asked.equals(leaders.of(requests.peek()))) {
      current.end(now);
    }
    return timePassed(now);
  }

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

  private void failed(ErrorCode error, String reason, long now) {
    if (error.isRetriable()) {
      lastFailure = reason;
      current.retryAt(now + settings.retryBackoff().toNanos());
    } else if (requests.peek() instanceof GroupRequest
        || error == ErrorCode.TRANSACTION_ABORTABLE) {
      abortBecause(new Aborted(error, reason));
    } else {
      fatal = new Aborted(error, reason);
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
      finish(result);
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
      finish(isCommitting() ? new Unknown(ErrorCode.REQUEST_TIMED_OUT, reason) : result);
    }
  }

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
    out.add(
        request instanceof GroupRequest group
            ? new AskGroup(requestId, leader.broker(), group)
            : new AskCoordinator(
                requestId,
                leader.broker(),
                new CoordinatorRequest(leader.partition(), (TransactionRequest) request)));
  }

  public boolean isIdle() {
    return requests.isEmpty();
  }
}
