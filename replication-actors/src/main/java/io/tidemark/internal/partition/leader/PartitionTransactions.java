package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.producer.LogTransactions;
import io.tidemark.internal.log.producer.ProducerStates.Verdict;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.ProducerConnections;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.protocol.replica.WriteMarkerRequest;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.TransactionMarker;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.retry.RequestIdGenerator;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Checks transactional writes on a partition's leader, and appends the commit and abort markers
 * that end transactions.
 *
 * <p>A transaction that its coordinator does not know would never get a marker, and would block
 * read_committed consumers forever. A transaction's first batch therefore waits until the
 * coordinator confirms that this partition is part of it (KIP-890).
 *
 * <p>Invariant: a confirmation counts only if no marker for that producer was appended since it was
 * requested, because the transaction may otherwise have ended already.
 */
public final class PartitionTransactions {
  private static final int MAX_WAITING = 10_000;

  /**
   * How long a batch waits for the coordinator's confirmation. The broker retries the request
   * within this time. With a shorter timeout, every response of a coordinator with a slow disk
   * would come too late.
   */
  private static final long VERIFICATION_TIMEOUT_NANOS = SECONDS.toNanos(30);

  /**
   * A transaction that is open for this long is reported as hanging. It exceeds any transaction
   * timeout.
   */
  private static final long HANGING_NANOS = MINUTES.toNanos(20);

  private static final long HANGING_CHECK_NANOS = MINUTES.toNanos(1);

  /**
   * A pending request for the coordinator's confirmation, and the writes that wait for it, in
   * order.
   */
  private record Verification(
      long requestId,
      TransactionalProducer producer,
      long lastMarkerOffset,
      long deadlineNanos,
      List<ValidatedProduce> writes) {}

  private final PendingProduces produces;
  private final ReplicaSettings settings;
  private final Map<Long, Verification> verificationsByProducer = new LinkedHashMap<>();

  /**
   * The lowest sequence number attempted by each legacy producer that has no batch in the log yet,
   * on any connection.
   */
  private final Map<TransactionalProducer, Integer> firstAttemptedSequences = new LinkedHashMap<>();

  private final ProducerConnections connections = new ProducerConnections();
  private final RequestIdGenerator requestIds;
  private int waitingBatches;
  private long waitingBytes;
  private long oldestOpenOffset = -1;
  private long reportHangingAtNanos;
  private long checkHangingAtNanos;

  public PartitionTransactions(
      PendingProduces produces, ReplicaSettings settings, RequestIdGenerator requestIds) {
    this.produces = produces;
    this.settings = settings;
    this.requestIds = requestIds;
  }

  /**
   * Checks a batch against its producer's transaction, and passes it on to be appended. The first
   * batch of a transaction waits for the coordinator's confirmation.
   */
  public void handleProduce(ValidatedProduce write, ReplicaStep step) {
    RecordBatch batch = write.batch();
    TransactionalProducer producer = write.request().transaction();
    if (!batch.isTransactional() && logTransactions().isOpen(batch.producerId())) {
      reject(
          write,
          ErrorCode.INVALID_TXN_STATE,
          "the producer has an open transaction, so all of its batches must be transactional",
          step);
    } else if (!batch.isTransactional()) {
      produces.append(write, step);
    } else if (producer == null
        || producer.producerId() != batch.producerId()
        || producer.epoch() != batch.producerEpoch()
        || !batch.hasProducerId()
        || write.request().acks() != Acks.ALL) {
      reject(
          write,
          ErrorCode.INVALID_REQUEST,
          "a transactional batch needs a transactional id, a producer id and acks=all",
          step);
    } else {
      handleTransactionalBatch(write, false, step);
    }
  }

  /**
   * Appends or rejects a transactional batch, or lets it wait for the coordinator's confirmation.
   *
   * @param verified whether the coordinator has just confirmed this batch's transaction
   */
  private void handleTransactionalBatch(
      ValidatedProduce write, boolean verified, ReplicaStep step) {
    TransactionalProducer producer = producerOf(write.request());
    long producerId = producer.producerId();
    Verdict verdict = produces.producers().check(write.batch());
    if (verificationsByProducer.containsKey(producerId)) {
      // The batch must not overtake the producer's earlier batches, which are still waiting.
      awaitVerification(write, step);
    } else if (followsRejectedBatch(write, verdict)) {
      // After OUT_OF_ORDER_SEQUENCE_NUMBER, librdkafka would fail the transaction.
      rejectUntilRetry(write, step);
    } else if (!(verdict instanceof Verdict.Accept)) {
      // The batch is a duplicate or invalid, so this only responds to it.
      produces.append(write, step);
    } else if (logTransactions().openTransactionOf(producerId).producerEpoch()
        == producer.epoch()) {
      appendFromCurrentConnection(write, step);
    } else if (write.batch().baseSequence()
        != firstSequence(producer.onConnection(0), write.batch())) {
      reject(
          write,
          ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
          "an earlier batch of this transaction is missing",
          step);
    } else if (!verified) {
      awaitVerification(write, step);
    } else if (logTransactions().isOpen(producerId)) {
      reject(
          write,
          ErrorCode.TRANSACTION_ABORTABLE,
          "an unclean leader election lost the end of an earlier transaction; an abort ends both",
          step);
    } else {
      appendFromCurrentConnection(write, step);
    }
  }

  /**
   * Appends a batch to its producer's transaction, unless the batch may be left over from an
   * aborted transaction on a connection that the producer has abandoned (T16).
   */
  private void appendFromCurrentConnection(ValidatedProduce write, ReplicaStep step) {
    if (connections.admit(producerOf(write.request()), write.batch().baseSequence())) {
      produces.append(write, step);
    } else {
      rejectUntilRetry(write, step);
    }
  }

  /** Returns whether a batch is out of order while its producer has yet to repeat a batch (T16). */
  private boolean followsRejectedBatch(ValidatedProduce write, Verdict verdict) {
    TransactionalProducer producer = producerOf(write.request());
    if (!producer.legacy() || !connections.awaitsRetry(producer.producerId())) {
      return false;
    }
    return verdict instanceof Verdict.OutOfOrder
        || (verdict instanceof Verdict.Accept
            && write.batch().baseSequence()
                != firstSequence(producer.onConnection(0), write.batch()));
  }

  private void rejectUntilRetry(ValidatedProduce write, ReplicaStep step) {
    // Every Kafka client retries after this error, and keeps its connection.
    reject(write, ErrorCode.NOT_ENOUGH_REPLICAS, ProducerConnections.RETRY_MESSAGE, step);
  }

  /**
   * Returns the sequence number with which a transaction must begin. A legacy producer, which keeps
   * its epoch across transactions, may begin at any number if the log does not know it, but must
   * not skip a batch that was rejected.
   */
  private int firstSequence(TransactionalProducer producer, RecordBatch batch) {
    if (!producer.legacy()) {
      return 0;
    }
    if (produces.producers().asMap().containsKey(producer.producerId())) {
      firstAttemptedSequences.remove(producer);
      return batch.baseSequence();
    }
    if (firstAttemptedSequences.size() >= MAX_WAITING
        && !firstAttemptedSequences.containsKey(producer)) {
      firstAttemptedSequences.remove(firstAttemptedSequences.keySet().iterator().next());
    }
    return firstAttemptedSequences.merge(producer, batch.baseSequence(), Math::min);
  }

  /**
   * Queues the batch until the coordinator confirms its transaction, or rejects it if too many
   * batches are waiting.
   */
  private void awaitVerification(ValidatedProduce write, ReplicaStep step) {
    if (waitingBatches >= MAX_WAITING || waitingBytes >= settings.pendingMaxBytes()) {
      reject(
          write,
          ErrorCode.REQUEST_TIMED_OUT,
          "too many batches wait for transaction coordinators; nothing was written",
          step);
      return;
    }
    waitingBatches++;
    waitingBytes += write.batch().sizeInBytes();
    verificationsByProducer
        .computeIfAbsent(
            write.batch().producerId(), id -> requestVerification(write.request(), step))
        .writes()
        .add(write);
  }

  /**
   * Requests the coordinator's confirmation that this partition is part of the producer's
   * transaction.
   */
  private Verification requestVerification(ProduceRequest request, ReplicaStep step) {
    TransactionalProducer producer = producerOf(request);
    long requestId = requestIds.next();
    step.add(
        new ReplicaEffect.VerifyTransaction(
            requestId,
            TransactionRequest.AddPartitions.forFirstWrite(producer, request.partition())));
    long deadlineNanos = step.now() + VERIFICATION_TIMEOUT_NANOS;
    return new Verification(
        requestId,
        producer,
        logTransactions().lastMarkerOf(producer.producerId()).offset(),
        deadlineNanos,
        new ArrayList<>());
  }

  /**
   * Handles the coordinator's response, and appends or rejects the batches that waited for it. If a
   * marker was appended in the meantime, the batches are checked again.
   */
  public void handleVerificationResponse(
      long requestId, TransactionResponse response, ReplicaStep step) {
    for (Verification verification : removeMatching(it -> it.requestId() == requestId)) {
      boolean noMarkerSince =
          logTransactions().lastMarkerOf(verification.producer().producerId()).offset()
              == verification.lastMarkerOffset();
      if (noMarkerSince
          && response instanceof TransactionResponse.Accepted accepted
          && !accepted.mayHaveAborted()) {
        // All batches of committed transactions are in the log, so their delayed copies are
        // recognized by their sequence numbers.
        connections.confirm(verification.producer());
      }
      for (ValidatedProduce write : verification.writes()) {
        boolean responseApplies =
            noMarkerSince && producerOf(write.request()).equals(verification.producer());
        if (responseApplies && response instanceof TransactionResponse.Failed failed) {
          reject(write, failed.toWriteError(ErrorCode.NOT_ENOUGH_REPLICAS), failed.message(), step);
        } else {
          handleTransactionalBatch(write, responseApplies, step);
        }
      }
    }
  }

  /**
   * Appends a commit or abort marker, unless it is a retry or has an outdated coordinator or
   * producer epoch. A successful response waits until the marker is committed.
   */
  public void handleWriteMarker(
      ReplicaInput.RequestReceived received, WriteMarkerRequest request, ReplicaStep step) {
    TransactionMarker marker = request.marker();
    firstAttemptedSequences.keySet().removeIf(it -> it.producerId() == marker.producerId());
    if (!marker.commit()) {
      connections.handleAbort(marker.producerId());
    }
    LogTransactions.Marker last = logTransactions().lastMarkerOf(marker.producerId());
    if (marker.coordinatorEpoch() < last.coordinatorEpoch()) {
      produces.fail(
          received.token(),
          ErrorCode.TRANSACTION_COORDINATOR_FENCED,
          "a coordinator of epoch %s has written a marker".formatted(last.coordinatorEpoch()),
          step);
    } else if (marker.producerEpoch() == last.producerEpoch()
        && marker.isBefore(last.transaction() + 1)) {
      // This marker is a retry. Appending it again could end a later transaction of the same epoch.
      produces.awaitAcks(received.token(), Acks.ALL, last.offset(), last.offset() + 1, step);
    } else if (request.mayEndTransactionOf(produces.producers().epochOf(marker.producerId()))) {
      produces.appendMarker(received.token(), marker.toBatch(received.wallClockMs()), step);
    } else if (marker.producerEpoch() == last.producerEpoch()
        && !logTransactions().isOpen(marker.producerId())) {
      produces.awaitAcks(received.token(), Acks.ALL, last.offset(), last.offset() + 1, step);
    } else {
      produces.fail(
          received.token(),
          ErrorCode.INVALID_PRODUCER_EPOCH,
          "the producer has begun a later transaction",
          step);
    }
  }

  /** Rejects the batches whose confirmation has timed out, and reports hanging transactions. */
  public void handleTimePassed(ReplicaStep step) {
    rejectMatching(
        verification -> verification.deadlineNanos() <= step.now(),
        ErrorCode.REQUEST_TIMED_OUT,
        "the transaction coordinator does not answer; nothing was written",
        step);
    if (!logTransactions().open().isEmpty()) {
      reportHanging(step);
      checkHangingAtNanos = step.now() + HANGING_CHECK_NANOS;
    }
  }

  /** Warns every 20 minutes while the same transaction remains the oldest open one. */
  private void reportHanging(ReplicaStep step) {
    long oldest = logTransactions().firstOpenOffset();
    if (oldest == oldestOpenOffset && step.now() < reportHangingAtNanos) {
      return;
    }
    if (oldest == oldestOpenOffset) {
      step.add(
          ReplicaEffect.Report.warning(
              "the transaction at offset %s has been open for over 20 minutes and blocks read_committed; end it with: kafka-transactions abort --topic TOPIC --partition NUMBER --start-offset %s"
                  .formatted(oldest, oldest)));
    }
    oldestOpenOffset = oldest;
    reportHangingAtNanos = step.now() + HANGING_NANOS;
  }

  public long nextDeadline() {
    // An idle partition has no other timer that would notice a hanging transaction.
    long next = logTransactions().open().isEmpty() ? NEVER : checkHangingAtNanos;
    return verificationsByProducer.isEmpty()
        ? next
        : Math.min(next, verificationsByProducer.values().iterator().next().deadlineNanos());
  }

  /** Rejects all batches that wait for a coordinator, because the leadership has ended. */
  public void failAll(ErrorCode error, String reason, ReplicaStep step) {
    rejectMatching(it -> true, error, reason, step);
  }

  private void rejectMatching(
      Predicate<Verification> filter, ErrorCode error, String reason, ReplicaStep step) {
    removeMatching(filter)
        .forEach(
            verification ->
                verification.writes().forEach(write -> reject(write, error, reason, step)));
  }

  /** Removes and returns the pending verifications that match the filter. */
  private List<Verification> removeMatching(Predicate<Verification> filter) {
    if (verificationsByProducer.isEmpty()) {
      return List.of();
    }
    List<Verification> removed = verificationsByProducer.values().stream().filter(filter).toList();
    for (Verification verification : removed) {
      verificationsByProducer.remove(verification.producer().producerId());
      waitingBatches -= verification.writes().size();
      verification.writes().forEach(write -> waitingBytes -= write.batch().sizeInBytes());
    }
    return removed;
  }

  /**
   * Returns the log's open transactions and latest markers, including those of batches that are not
   * durable yet.
   */
  private LogTransactions logTransactions() {
    return produces.producers().transactions();
  }

  private void reject(ValidatedProduce write, ErrorCode error, String reason, ReplicaStep step) {
    produces.fail(write.received().token(), error, reason, step);
  }

  /**
   * Returns the producer of a request that {@link #handleProduce} has accepted as transactional.
   */
  private static TransactionalProducer producerOf(ProduceRequest request) {
    TransactionalProducer producer = request.transaction();
    if (producer == null) {
      throw new IllegalStateException("a transactional batch was accepted without its producer");
    }
    return producer;
  }
}
