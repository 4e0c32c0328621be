package io.tidemark.internal.coordinator.transaction;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.transaction.TransactionRecord.Owner;
import io.tidemark.internal.protocol.ProducerConnections;
import io.tidemark.internal.protocol.TransactionState;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.protocol.replica.TransactionRequest.AddPartitions;
import io.tidemark.internal.protocol.replica.TransactionRequest.EndTransaction;
import io.tidemark.internal.protocol.replica.TransactionRequest.InitProducer;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The state transitions with which the transaction coordinator initializes a producer, adds
 * partitions to a transaction, and commits or aborts it. The rules recognize retries and fence
 * replaced producers (KIP-98, KIP-360, KIP-890).
 *
 * <p>Invariants: a decision to commit or abort never changes. A transactional ID's next transaction
 * begins only when all commit or abort markers of the previous one are committed.
 */
final class TransactionRules {
  private static final int MAX_OWNER_LENGTH = 249;
  static final int MAX_IDS = 100_000;

  private final int epoch;
  private final TransactionStore store;
  private final TransactionMarkerSender markers;
  private final LongSupplier producerIds;
  private final int maxPartitions;
  private final ProducerConnections connections = new ProducerConnections();

  TransactionRules(
      int epoch,
      TransactionStore store,
      TransactionMarkerSender markers,
      LongSupplier producerIds,
      int maxPartitions) {
    this.maxPartitions = maxPartitions;
    this.epoch = epoch;
    this.store = store;
    this.markers = markers;
    this.producerIds = producerIds;
  }

  /**
   * Applies a request to initialize a producer, add partitions or end a transaction, and returns
   * the response.
   *
   * @param existing the state of the transactional ID, or null if the coordinator does not know the
   *     ID
   */
  TransactionResponse handleRequest(
      TransactionRequest request, @Nullable TransactionMetadata existing, long nowMs) {
    if (request instanceof InitProducer init) {
      TransactionResponse rejection = admitProducer(init, existing == null);
      if (rejection != null) {
        return rejection;
      }
      return handleInitProducer(init, existing, nowMs);
    } else if (existing == null) {
      return errorResponse(
          ErrorCode.INVALID_PRODUCER_ID_MAPPING,
          "the transactional id is unknown, or was not used for 7 days; create a new producer");
    } else if (request instanceof AddPartitions add) {
      return handleAddPartitions(add, existing, nowMs);
    } else if (request instanceof EndTransaction end) {
      return handleEndTransaction(end, existing, nowMs);
    }
    throw new IllegalArgumentException("unknown request " + request);
  }

  /**
   * Returns whether a request may be passed to {@link #handleRequest}, or must first be repeated
   * because it may come from a connection that its producer has abandoned (T16).
   */
  boolean admitConnection(TransactionRequest request, @Nullable TransactionMetadata existing) {
    TransactionalProducer producer = producerOf(request);
    if (request instanceof InitProducer) {
      // Only a Kafka client's first request has neither an epoch nor an instance ID that would
      // identify a delayed copy.
      return existing == null
          || producer.producerId() >= 0
          || producer.connection() == 0
          || existing.admitTakeover(producer.connection());
    }
    if (!producer.legacy() || existing == null || !existing.isCurrent(producer)) {
      return true;
    }
    if (existing.state() == TransactionState.EMPTY) {
      // This producer epoch has had no transaction from which the request could be left over.
      connections.confirm(producer);
      return true;
    }
    if (request instanceof AddPartitions add) {
      // A verification comes from a partition's leader, which checks its own connections.
      return add.verifyOnly()
          || connections.admit(producer, Set.copyOf(add.partitions()).hashCode());
    }
    return !(request instanceof EndTransaction end)
        || connections.admit(producer, Boolean.hashCode(end.commit()));
  }

  /**
   * Returns the producer that sent a request, which must be of a type that {@link #handleRequest}
   * handles.
   */
  static TransactionalProducer producerOf(TransactionRequest request) {
    if (request instanceof InitProducer init) {
      return init.producer();
    }
    return request instanceof AddPartitions add
        ? add.producer()
        : ((EndTransaction) request).producer();
  }

  /**
   * Checks the transaction timeout and, for a new transactional ID, reserves heap and checks the
   * limit on IDs. Returns a rejection, or null on success.
   */
  private @Nullable TransactionResponse admitProducer(InitProducer init, boolean isNew) {

    if (init.timeoutMs() <= 0 || init.timeoutMs() > InitProducer.MAX_TIMEOUT_MS) {
      return errorResponse(
          ErrorCode.INVALID_TRANSACTION_TIMEOUT,
          "invalid transaction timeout of %s ms; allowed: 1 to %s",
          init.timeoutMs(),
          InitProducer.MAX_TIMEOUT_MS);
    }
    if (!isNew) {
      return null;
    }
    String memoryProblem = store.reserveHeapForId();
    if (memoryProblem != null) {
      return errorResponse(ErrorCode.INVALID_REQUEST, "%s", memoryProblem);
    }
    if (store.principalLimits().hasRoom(init.principal(), MAX_IDS - store.all().size())) {
      return null;
    }
    return errorResponse(
        ErrorCode.INVALID_REQUEST,
        "the coordinator already has %s transactional ids of at most %s, and a principal gets half of the room that others leave; use the same ids after a restart",
        store.all().size(),
        MAX_IDS);
  }

  /**
   * Gives a producer a new epoch, which fences earlier producers with the same transactional ID. If
   * a transaction is open, it is aborted, and the request must be retried.
   */
  private TransactionResponse handleInitProducer(
      InitProducer init, @Nullable TransactionMetadata existing, long nowMs) {
    TransactionMetadata transaction =
        existing == null ? new TransactionMetadata(init.transactionalId()) : existing;
    boolean takesOver = existing == null || init.producer().producerId() < 0;
    if (transaction.state().isPrepared()) {
      return concurrentTransactionsError();
    }
    boolean isRetry =
        takesOver
            ? existing != null && existing.owner().instance().equals(init.instance())
            : transaction.isPrevious(init.producer());
    if (isRetry) {
      return acceptedResponse(transaction);
    }
    if (!takesOver && !transaction.isCurrent(init.producer())) {
      return transaction.fencedError(init.producer());
    }
    boolean aborts = transaction.state() == TransactionState.ONGOING;
    if (aborts) {
      prepareEnd(transaction, /* commit= */ false, /* legacy= */ false, nowMs);
    } else {
      transaction.bumpEpoch(producerIds);
      transaction.transitionTo(TransactionState.EMPTY);
    }
    transaction.changePrincipal(init.principal());
    if (takesOver) {
      String name = init.owner().substring(0, Math.min(init.owner().length(), MAX_OWNER_LENGTH));
      transaction.changeOwner(
          new Owner(init.instance(), name, nowMs, init.timeoutMs()), init.producer().connection());
    }
    store.update(transaction, nowMs);
    return aborts ? concurrentTransactionsError() : acceptedResponse(transaction);
  }

  /**
   * Adds partitions to the producer's transaction, which begins if necessary, or only verifies that
   * they belong to it if the request says so.
   */
  private TransactionResponse handleAddPartitions(
      AddPartitions add, TransactionMetadata transaction, long nowMs) {
    boolean ongoing = transaction.state() == TransactionState.ONGOING;
    if (!transaction.isCurrent(add.producer())) {
      return transaction.fencedError(add.producer());
    }
    if (ongoing && transaction.partitions.containsAll(add.partitions())) {
      return acceptedResponse(transaction);
    }
    if (add.verifyOnly() || add.partitions().isEmpty()) {
      return errorResponse(
          ErrorCode.INVALID_TXN_STATE,
          "the partition is not part of an open transaction of '%s'",
          transaction.id);
    }
    if (transaction.state().isPrepared()) {
      return concurrentTransactionsError();
    }
    if (!add.partitions().stream().allMatch(markers::exists)) {
      return errorResponse(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          "the transaction coordinator does not know the partition yet; try again");
    }
    if (transaction.partitions.size() + add.partitions().size() > maxPartitions) {
      return errorResponse(
          ErrorCode.INVALID_REQUEST,
          "a transaction can write to %s partitions; use smaller transactions, or raise tidemark.max-frame-size to 2 MiB",
          maxPartitions);
    }
    transaction.addPartitions(add.partitions(), nowMs);
    store.update(transaction, nowMs);
    return acceptedResponse(transaction);
  }

  /**
   * Commits or aborts the producer's open transaction, or recognizes the request as a retry. An
   * abort without an open transaction still bumps the epoch, except for clients from before
   * KIP-890.
   */
  private TransactionResponse handleEndTransaction(
      EndTransaction end, TransactionMetadata transaction, long nowMs) {
    TransactionalProducer producer = end.producer();
    TransactionState state = transaction.state();
    boolean isCurrent = transaction.isCurrent(producer);
    if (isCurrent && state == TransactionState.ONGOING) {
      prepareEnd(transaction, end.commit(), producer.legacy(), nowMs);
      return acceptedResponse(transaction);
    }
    if (producer.legacy() ? isCurrent : transaction.isPrevious(producer)) {
      return handleRepeatedEnd(end, transaction);
    }
    if (!isCurrent) {
      return transaction.fencedError(producer);
    }
    if (state.isPrepared()) {
      return concurrentTransactionsError();
    }
    if (end.commit()) {
      return errorResponse(
          ErrorCode.INVALID_TXN_STATE, "'%s' has no open transaction to commit", transaction.id);
    }
    prepareEnd(transaction, /* commit= */ false, /* legacy= */ false, nowMs);
    return acceptedResponse(transaction);
  }

  /**
   * Responds to a request to end a transaction that is no longer open. The request succeeds only if
   * it asks for the outcome that was decided.
   */
  private TransactionResponse handleRepeatedEnd(
      EndTransaction end, TransactionMetadata transaction) {
    TransactionState state = transaction.state();
    if (state.isDecided(end.commit())) {
      return acceptedResponse(transaction);
    }
    if (end.producer().legacy() || state.isDecided(true)) {
      return errorResponse(
          ErrorCode.INVALID_TXN_STATE,
          "the transaction of '%s' is in the state %s",
          transaction.id,
          state);
    }
    if (state.isDecided(false)) {
      return errorResponse(
          ErrorCode.TRANSACTION_ABORTABLE,
          "the transaction of '%s' was open for longer than its timeout of %s ms, or its node was fenced",
          transaction.id,
          transaction.owner().timeoutMs());
    }
    return transaction.fencedError(end.producer());
  }

  /**
   * Records the decision to commit or abort, and sends the markers. Unless {@code legacy} is set,
   * it also bumps the producer epoch to fence the transaction's delayed writes.
   */
  void prepareEnd(TransactionMetadata transaction, boolean commit, boolean legacy, long nowMs) {
    transaction.prepareEnd(commit, legacy);
    if (!legacy) {
      transaction.bumpEpoch(producerIds);
    }
    store.update(transaction, nowMs);
    markers.sendMarkers(transaction);
  }

  private TransactionResponse acceptedResponse(TransactionMetadata transaction) {
    return new TransactionResponse.Accepted(
        ErrorCode.NONE,
        transaction.current().producerId(),
        transaction.current().epoch(),
        epoch,
        transaction.sequenceNumber(),
        transaction.mayHaveAborted());
  }

  private static TransactionResponse concurrentTransactionsError() {
    return errorResponse(
        ErrorCode.CONCURRENT_TRANSACTIONS,
        "the previous transaction has not ended in all of its partitions; check that they have leaders and enough in-sync replicas");
  }

  private static TransactionResponse errorResponse(
      ErrorCode error, String format, Object... values) {
    return new TransactionResponse.Failed(error, format.formatted(values));
  }
}
