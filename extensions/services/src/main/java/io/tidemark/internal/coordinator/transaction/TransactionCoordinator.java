package io.tidemark.internal.coordinator.transaction;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.Coordinator;
import io.tidemark.internal.coordinator.CoordinatorLog;
import io.tidemark.internal.coordinator.CoordinatorSettings;
import io.tidemark.internal.coordinator.CoordinatorShard;
import io.tidemark.internal.coordinator.TopicIdAndPartitionCount;
import io.tidemark.internal.memory.CapacityLimit;
import io.tidemark.internal.metadata.TopicRestoreState;
import io.tidemark.internal.protocol.NodeTag;
import io.tidemark.internal.protocol.ProducerConnections;
import io.tidemark.internal.protocol.TransactionState;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.protocol.replica.TransactionRequest.DescribeTransaction;
import io.tidemark.internal.protocol.replica.TransactionRequest.ListTransactions;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates Kafka-style transactions for the transactional IDs that map to one partition of the
 * internal transactions topic. It passes requests to {@link TransactionRules}, which has the state
 * transitions, and aborts transactions that time out or whose producer ran on a node that has been
 * fenced. After a failover, it completes the transactions whose commit or abort was already
 * decided.
 *
 * <p>A producer's next transaction cannot begin until the commit or abort markers of the previous
 * one are written. A request that arrives too early waits here for up to about half a second before
 * it is rejected, which usually saves the client a backoff and a retry.
 */
public final class TransactionCoordinator
    implements CoordinatorShard<TransactionRequest, TransactionResponse, TransactionRecord> {
  private static final long MAX_WAIT_NANOS = MILLISECONDS.toNanos(500);

  /**
   * For this long after a node is fenced, a write that was already in flight may still open a
   * transaction, which is then aborted too.
   */
  private static final long LATE_WRITE_NANOS = SECONDS.toNanos(2);

  private record PendingRequest(
      TransactionRequest request, Consumer<TransactionResponse> respond, long deadlineNanos) {}

  private final int epoch;
  private final CoordinatorLog<TransactionRecord> log;
  private final TransactionStore store;
  private final TransactionMarkerSender markers;
  private final TransactionRules rules;

  /** The retries of the requests that cannot be handled yet, by transactional ID. */
  private final Map<String, List<Runnable>> waitingRequests = new TreeMap<>();

  /** The next new producer ID; −1 until the controller has given one. */
  private long spareProducerId = -1;

  private boolean isProducerIdRequested;
  private TopicRestoreState restore = TopicRestoreState.NONE;
  private long nowNanos;

  /** The wall-clock time at the last tick, in ms since 1970; −1 while it is unknown. */
  private long wallClockMs = -1;

  private TransactionCoordinator(
      int epoch, CoordinatorSettings settings, CoordinatorLog<TransactionRecord> log) {
    this.epoch = epoch;
    this.log = log;
    this.store = new TransactionStore(epoch, log);
    this.markers = new TransactionMarkerSender(epoch, log, this::complete);
    this.rules =
        new TransactionRules(
            epoch,
            store,
            markers,
            this::consumeSpareProducerId,
            settings.maxRecordBytes() / TransactionRecord.PARTITION_BYTES);
  }

  /**
   * Creates the coordinator for one partition of the transactions topic.
   *
   * @param epoch the partition's leader epoch
   */
  public static Coordinator<TransactionRequest, TransactionResponse, TransactionRecord> create(
      int epoch, CoordinatorSettings settings) {
    return new Coordinator<>(
        epoch, settings, log -> new TransactionCoordinator(epoch, settings, log));
  }

  @Override
  public TransactionRecord startRecord() {
    return new TransactionRecord.Confirmed(epoch);
  }

  @Override
  public void load(TransactionRecord record) {
    store.load(record);
  }

  @Override
  public void handleRestoreChange(TopicRestoreState newRestore) {
    restore = newRestore;
  }

  @Override
  public void activate(long firstOffset, long timeNanos) {
    nowNanos = timeNanos;
    store.all().values().forEach(metadata -> metadata.applyRestore(restore));
    store.activeTransactions().stream()
        .filter(metadata -> metadata.state().isPrepared())
        .forEach(markers::sendMarkers);
  }

  @Override
  public void on(
      TransactionRequest request, Consumer<TransactionResponse> respond, long timeNanos) {
    nowNanos = timeNanos;
    if (request instanceof ListTransactions) {
      respond.accept(describe(store.all().values()));
    } else if (request instanceof DescribeTransaction) {
      TransactionMetadata metadata = store.all().get(request.transactionalId());
      if (metadata == null) {
        respond.accept(
            errorResponse(ErrorCode.TRANSACTIONAL_ID_NOT_FOUND, "the transactional id is unknown"));
      } else {
        respond.accept(describe(List.of(metadata)));
      }
    } else if (restore.fences(TransactionRules.producerOf(request).producerId())) {
      respond.accept(errorResponse(ErrorCode.PRODUCER_FENCED, TopicRestoreState.FENCED_MESSAGE));
    } else {
      processRequest(new PendingRequest(request, respond, nowNanos + MAX_WAIT_NANOS));
    }
  }

  private static TransactionResponse describe(Collection<TransactionMetadata> all) {
    return new TransactionResponse.Described(
        ErrorCode.NONE, all.stream().map(TransactionMetadata::description).toList());
  }

  /**
   * Applies a request and responds to it. After a retriable error, the request instead waits for
   * another attempt, until its deadline.
   */
  private void processRequest(PendingRequest pending) {
    String transactionalId = pending.request().transactionalId();
    TransactionMetadata metadata = store.all().get(transactionalId);
    if (!rules.admitConnection(pending.request(), metadata)) {
      // This request must not wait for another attempt, which would pass for the client's retry.
      pending
          .respond()
          .accept(
              errorResponse(
                  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, ProducerConnections.RETRY_MESSAGE));
      return;
    }
    TransactionResponse response;
    if (wallClockMs >= 0 && ensureNextEpochAvailable(metadata)) {
      response = rules.handleRequest(pending.request(), metadata, wallClockMs);
    } else {
      response =
          errorResponse(
              ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
              "the transaction coordinator waits for a producer id from the controller");
    }
    if (response.error().isRetriable() && nowNanos < pending.deadlineNanos()) {
      waitingRequests
          .computeIfAbsent(transactionalId, key -> new ArrayList<>())
          .add(log.bindToCurrentRequest(() -> processRequest(pending)));
    } else {
      store.confirmLeadership();
      pending.respond().accept(response);
    }
  }

  /**
   * Returns whether the producer epoch can be bumped now. If that needs a new producer ID and none
   * is in reserve, requests one from the controller and returns false.
   *
   * @param metadata the state of the transactional ID, or null if the ID is new
   */
  private boolean ensureNextEpochAvailable(@Nullable TransactionMetadata metadata) {
    if (spareProducerId >= 0 || (metadata != null && !metadata.needsNewProducerId())) {
      return true;
    }
    if (!isProducerIdRequested) {
      isProducerIdRequested = true;
      log.sendAfterCommit(new ControllerRequest.InitProducerId(), this::handleProducerIdResponse);
    }
    return false;
  }

  private void handleProducerIdResponse(ControllerResponse response) {
    isProducerIdRequested = false;
    if (response instanceof ControllerResponse.ProducerIdGiven given) {
      spareProducerId = given.producerId();
      retryAllWaitingRequests();
    }
  }

  private long consumeSpareProducerId() {
    long producerId = spareProducerId;
    spareProducerId = -1;
    return producerId;
  }

  /**
   * Completes a transaction whose markers are all written, and retries the requests that were
   * waiting for it.
   */
  private void complete(TransactionMetadata transaction) {
    transaction.transitionTo(
        transaction.state().isDecided(true)
            ? TransactionState.COMPLETE_COMMIT
            : TransactionState.COMPLETE_ABORT);
    store.update(transaction, transaction.updatedMs());
    retryWaitingRequests(transaction.id);
  }

  private void retryWaitingRequests(String transactionalId) {
    List<Runnable> retries = waitingRequests.remove(transactionalId);
    if (retries != null) {
      retries.forEach(Runnable::run);
    }
  }

  private void retryAllWaitingRequests() {
    List.copyOf(waitingRequests.keySet()).forEach(this::retryWaitingRequests);
  }

  /**
   * Schedules the abort of transactions whose producers ran on the fenced node. Until their
   * timeout, they would block consumer groups and read_committed consumers.
   */
  @Override
  public void handleNodeFenced(NodeTag node) {
    store.all().values().stream()
        .filter(metadata -> NodeTag.extractFrom(metadata.owner().instance()).equals(node))
        .forEach(metadata -> metadata.abandon(nowNanos + LATE_WRITE_NANOS));
  }

  @Override
  public void handleTopicsChanged(Map<String, TopicIdAndPartitionCount> topics) {
    markers.handleTopicsChanged(topics.values());
  }

  @Override
  public void handleTimePassed(long timeNanos, long newWallClockMs) {
    nowNanos = timeNanos;
    wallClockMs = newWallClockMs;
    markers.retry();
    for (TransactionMetadata each : store.activeTransactions()) {
      if ((each.isOverdue(wallClockMs) || each.isAbandoned(nowNanos))
          && ensureNextEpochAvailable(each)) {
        rules.prepareEnd(each, /* commit= */ false, /* legacy= */ false, wallClockMs);
      }
    }
    store.expire(wallClockMs);
    retryAllWaitingRequests();
  }

  @Override
  public TransactionResponse errorResponse(ErrorCode error, String reason) {
    return new TransactionResponse.Failed(error, reason);
  }

  @Override
  public long heapBytes() {
    return store.heapBytes();
  }

  @Override
  public Map<CapacityLimit, Double> usedRatios() {
    return Map.of(
        CapacityLimit.TRANSACTIONAL_IDS,
        store.principalLimits().usedRatio(store.all().size(), TransactionRules.MAX_IDS));
  }

  @Override
  public Collection<String> keys() {
    return store.all().keySet();
  }

  @Override
  public List<TransactionRecord> stateOf(String transactionalId) {
    return List.of(store.recordOf(transactionalId));
  }
}
