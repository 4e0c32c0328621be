package io.tidemark.internal.coordinator.transaction;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.transaction.TransactionRecord.Identity;
import io.tidemark.internal.coordinator.transaction.TransactionRecord.Owner;
import io.tidemark.internal.protocol.TransactionState;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.protocol.replica.TransactionRequest.AddPartitions;
import io.tidemark.internal.protocol.replica.TransactionRequest.EndTransaction;
import io.tidemark.internal.protocol.replica.TransactionRequest.InitProducer;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import java.util.function.LongSupplier;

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
   * @param known null for an id that the coordinator does not know
   */
  TransactionResponse decide(TransactionRequest request, TransactionMetadata known, long nowMs) {
    if (request instanceof InitProducer init) {
      TransactionResponse invalid = validate(init, known == null);
      return invalid != null ? invalid : init(init, known, nowMs);
    } else if (known == null) {
      return failed(
          ErrorCode.INVALID_PRODUCER_ID_MAPPING,
          "the transactional id is unknown, or was not used for 7 days; create a new producer");
    } else if (request instanceof AddPartitions add) {
      return add(add, known, nowMs);
    } else if (request instanceof EndTransaction end) {
      return end(end, known, nowMs);
    }
    throw new IllegalArgumentException("unknown request " + request);
  }

  /** The sender of a request that {@link #decide} takes. */
  static TransactionalProducer producerOf(TransactionRequest request) {
    if (request instanceof InitProducer init) {
      return init.producer();
    }
    return request instanceof AddPartitions add
        ? add.producer()
        : ((EndTransaction) request).producer();
  }

  private TransactionResponse validate(InitProducer init, boolean isNew) {

    if (init.timeoutMs() <= 0 || init.timeoutMs() > InitProducer.MAX_TIMEOUT_MS) {
      return failed(
          ErrorCode.INVALID_TRANSACTION_TIMEOUT,
          "invalid transaction timeout of %s ms; allowed: 1 to %s",
          init.timeoutMs(),
          InitProducer.MAX_TIMEOUT_MS);
    }
    String full = isNew ? store.reserveId() : null;
    if (full != null) {
      return failed(ErrorCode.INVALID_REQUEST, "%s", full);
    }
    return isNew && !store.shares().hasRoom(init.principal(), MAX_IDS - store.all().size())
        ? failed(
            ErrorCode.INVALID_REQUEST,
            "the coordinator already has %s transactional ids of at most %s, and a principal gets half of the room that others leave; use the same ids after a restart",
            store.all().size(),
            MAX_IDS)
        : null;
  }

  private TransactionResponse init(InitProducer init, TransactionMetadata known, long nowMs) {
    TransactionMetadata transaction =
        known == null ? new TransactionMetadata(init.transactionalId()) : known;
    boolean takesOver = known == null || init.producer().producerId() < 0;
    if (transaction.state().isPrepared()) {
      return concurrent();
    }
    boolean repeats =
        takesOver
            ? known != null && known.owner.instance().equals(init.instance())
            : known.isLast(init.producer());
    if (repeats) {
      return accepted(transaction);
    }
    if (!takesOver && !transaction.isCurrent(init.producer())) {
      return transaction.fenced(init.producer());
    }
    boolean aborts = transaction.state() == TransactionState.ONGOING;
    if (aborts) {
      prepare(transaction, false, false, nowMs);
    } else {
      transaction.nextEpoch(producerIds);
      transaction.become(TransactionState.EMPTY);
    }
    transaction.handTo(init.principal());
    if (takesOver) {
      String name = init.owner().substring(0, Math.min(init.owner().length(), MAX_OWNER_LENGTH));
      transaction.owner = new Owner(init.instance(), name, nowMs, init.timeoutMs());
      // The earlier instance must not learn the new epoch by repeating a request.
      transaction.last = Identity.NONE;
    }
    store.changed(transaction, nowMs);
    return aborts ? concurrent() : accepted(transaction);
  }

  private TransactionResponse add(AddPartitions add, TransactionMetadata transaction, long nowMs) {
    boolean ongoing = transaction.state() == TransactionState.ONGOING;
    if (!transaction.isCurrent(add.producer())) {
      return transaction.fenced(add.producer());
    }
    if (ongoing && transaction.partitions.containsAll(add.partitions())) {
      return accepted(transaction);
    }
    if (add.verifyOnly() || add.partitions().isEmpty()) {
      return failed(
          ErrorCode.INVALID_TXN_STATE,
          "the partition is not part of an open transaction of '%s'",
          transaction.id);
    }
    if (transaction.state().isPrepared()) {
      return concurrent();
    }
    if (!add.partitions().stream().allMatch(markers::exists)) {
      return failed(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          "the transaction coordinator does not know the partition yet; try again");
    }
    if (transaction.partitions.size() + add.partitions().size() > maxPartitions) {
      return failed(
          ErrorCode.INVALID_REQUEST,
          "a transaction can write to %s partitions; use smaller transactions, or raise Akka's frame size to 2 MiB",
          maxPartitions);
    }
    if (!ongoing) {
      transaction.startedMs = nowMs;
      transaction.number++;
    }
    transaction.become(TransactionState.ONGOING);
    transaction.partitions.addAll(add.partitions());
    store.changed(transaction, nowMs);
    return accepted(transaction);
  }

  private TransactionResponse end(EndTransaction end, TransactionMetadata transaction, long nowMs) {
    TransactionalProducer producer = end.producer();
    TransactionState state = transaction.state();
    boolean isCurrent = transaction.isCurrent(producer);
    if (isCurrent && state == TransactionState.ONGOING) {
      prepare(transaction, end.commit(), producer.legacy(), nowMs);
      return accepted(transaction);
    }
    if (producer.legacy() ? isCurrent : transaction.isLast(producer)) {
      return repeated(end, transaction);
    }
    if (!isCurrent) {
      return transaction.fenced(producer);
    }
    if (state.isPrepared()) {
      return concurrent();
    }
    if (end.commit()) {
      return failed(
          ErrorCode.INVALID_TXN_STATE, "'%s' has no open transaction to commit", transaction.id);
    }
    prepare(transaction, false, false, nowMs);
    return accepted(transaction);
  }

  private TransactionResponse repeated(EndTransaction end, TransactionMetadata transaction) {
    TransactionState state = transaction.state();
    if (state.isDecided(end.commit())) {
      return accepted(transaction);
    }
    if (end.producer().legacy() || state.isDecided(true)) {
      return failed(
          ErrorCode.INVALID_TXN_STATE,
          "the transaction of '%s' is in the state %s",
          transaction.id,
          state);
    }
    return state.isDecided(false)
        ? failed(
            ErrorCode.TRANSACTION_ABORTABLE,
            "the transaction of '%s' was open for longer than its timeout of %s ms, or its node was fenced",
            transaction.id,
            transaction.owner.timeoutMs())
        : transaction.fenced(end.producer());
  }

  /**
   * Records the decision to commit or abort, and sends the markers. Unless {@code legacy} is set,
   * it also bumps the producer epoch to fence the transaction's delayed writes.
   */
  void prepare(TransactionMetadata transaction, boolean commit, boolean legacy, long nowMs) {
    transaction.become(commit ? TransactionState.PREPARE_COMMIT : TransactionState.PREPARE_ABORT);
    transaction.legacy = legacy;
    transaction.marker = legacy ? transaction.current : transaction.current.next();
    if (!legacy) {
      transaction.nextEpoch(producerIds);
    }
    store.changed(transaction, nowMs);
    markers.send(transaction);
  }

  private TransactionResponse accepted(TransactionMetadata transaction) {
    return new TransactionResponse.Accepted(
        ErrorCode.NONE,
        transaction.current.producerId(),
        transaction.current.epoch(),
        epoch,
        transaction.number);
  }

  private static TransactionResponse concurrent() {
    return failed(
        ErrorCode.CONCURRENT_TRANSACTIONS,
        "the previous transaction has not ended in all of its partitions; check that they have leaders and enough in-sync replicas");
  }

  private static TransactionResponse failed(ErrorCode error, String format, Object... values) {
    return new TransactionResponse.Failed(error, format.formatted(values));
  }
}
