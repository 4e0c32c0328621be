package io.tidemark.internal.coordinator.transaction;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.Coordinator;
import io.tidemark.internal.coordinator.CoordinatorLog;
import io.tidemark.internal.coordinator.CoordinatorSettings;
import io.tidemark.internal.coordinator.CoordinatorShard;
import io.tidemark.internal.coordinator.TopicIdAndPartitionCount;
import io.tidemark.internal.memory.CapacityLimit;
import io.tidemark.internal.metadata.TopicRestoreState;
import io.tidemark.internal.protocol.NodeTag;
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
      TransactionRequest request, Consumer<TransactionResponse> answer, long deadline) {}

  private final int epoch;
  private final CoordinatorLog<TransactionRecord> log;
  private final TransactionStore store;
  private final TransactionMarkerSender markers;
  private final TransactionRules rules;
  /** The retries of the requests that cannot be handled yet, by transactional ID. */
  private final Map<String, List<Runnable>> waiting = new TreeMap<>();

  /** The next new producer ID; −1 until the controller has given one. */
  private long spareId = -1;

  private boolean askedForId;
  private TopicRestoreState restore = TopicRestoreState.NONE;
  private long now;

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
            this::takeProducerId,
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
  public TransactionRecord started() {
    return new TransactionRecord.Confirmed(epoch);
  }

  @Override
  public void load(TransactionRecord record) {
    store.load(record);
  }

  @Override
  public void restoreChanged(TopicRestoreState newer) {
    restore = newer;
  }

  @Override
  public void lead(long firstOffset, long at) {
    now = at;
    store
        .all()
        .values()
        .forEach(
            metadata -> metadata.applyRestore(restore));
    store.busy().stream().filter(metadata -> metadata.state().isPrepared()).forEach(markers::send);
  }

  @Override
  public void on(TransactionRequest request, Consumer<TransactionResponse> answer, long at) {
    now = at;
    if (request instanceof ListTransactions) {
      answer.accept(described(store.all().values()));
    } else if (request instanceof DescribeTransaction) {
      TransactionMetadata known = store.all().get(request.transactionalId());
      answer.accept(
          known == null
              ? refused(ErrorCode.TRANSACTIONAL_ID_NOT_FOUND, "the transactional id is unknown")
              : described(List.of(known)));
    } else if (restore.fences(TransactionRules.producerOf(request).producerId())) {
      answer.accept(refused(ErrorCode.PRODUCER_FENCED, TopicRestoreState.FENCED));
    } else {
      decide(new PendingRequest(request, answer, now + MAX_WAIT_NANOS));
    }
  }

  private static TransactionResponse described(Collection<TransactionMetadata> all) {
    return new TransactionResponse.Described(
        ErrorCode.NONE, all.stream().map(TransactionMetadata::description).toList());
  }

  /** Applies a request and responds to it. After a retriable error, the request instead waits for another attempt, until its deadline. */
  private void decide(PendingRequest call) {
    String id = call.request().transactionalId();
    TransactionMetadata known = store.all().get(id);
    TransactionResponse response;
if (wallClockMs >= 0 && hasNextEpoch(known)) { response = rules.decide(call.request(), known, wallClockMs); } else {
response = refused(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, "the transaction coordinator waits for a producer id from the controller"); }
    if (response.error().isRetriable() && now < call.deadline()) {
      waiting
          .computeIfAbsent(id, key -> new ArrayList<>())
          .add(log.ofThisRequest(() -> decide(call)));
    } else {
      store.confirm();
      call.answer().accept(response);
    }
  }

  /**
   * Returns whether the producer epoch can be bumped now. If that needs a new producer ID and none is in reserve, requests one from the controller and returns false.
   *
   * @param known the state of the transactional ID, or null if the ID is new
   */
  private boolean hasNextEpoch(@Nullable TransactionMetadata known) {
    if (spareId >= 0 || (known != null && !known.isExhausted())) {
      return true;
    }
    if (!askedForId) {
      askedForId = true;
      log.ask(new ControllerRequest.InitProducerId(), this::producerIdGiven);
    }
    return false;
  }

  private void producerIdGiven(ControllerResponse response) {
    askedForId = false;
    if (response instanceof ControllerResponse.ProducerIdGiven given) {
      spareId = given.producerId();
      resumeAll();
    }
  }

  private long takeProducerId() {
    long taken = spareId;
    spareId = -1;
    return taken;
  }

  /** Completes a transaction whose markers are all written, and retries the requests that were waiting for it. */
  private void complete(TransactionMetadata transaction) {
    transaction.become(
        transaction.state().isDecided(true)
            ? TransactionState.COMPLETE_COMMIT
            : TransactionState.COMPLETE_ABORT);
    store.changed(transaction, transaction.updatedMs());
    resume(transaction.id);
  }

  private void resume(String id) {
    List<Runnable> calls = waiting.remove(id);
    if (calls != null) {
      calls.forEach(Runnable::run);
    }
  }

  private void resumeAll() {
    List.copyOf(waiting.keySet()).forEach(this::resume);
  }

  /**
   * Schedules the abort of transactions whose producers ran on the fenced node. Until their
   * timeout, they would block consumer groups and read_committed consumers.
   */
  @Override
  public void nodeFenced(NodeTag node) {
    store.all().values().stream()
        .filter(metadata -> NodeTag.in(metadata.owner().instance()).equals(node))
        .forEach(metadata -> metadata.abandon(now + LATE_WRITE_NANOS));
  }

  @Override
  public void topicsChanged(Map<String, TopicIdAndPartitionCount> topics) {
    markers.topicsChanged(topics.values());
  }

  @Override
  public void timePassed(long at, long atMs) {
    now = at;
    wallClockMs = atMs;
    markers.retry();
    for (TransactionMetadata each : store.busy()) {
      if ((each.isOverdue(wallClockMs) || each.isAbandoned(now)) && hasNextEpoch(each)) {
        rules.prepare(each, /* commit= */ false, /* legacy= */ false, wallClockMs);
      }
    }
    store.expire(wallClockMs);
    resumeAll();
  }

  @Override
  public TransactionResponse refused(ErrorCode error, String reason) {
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
        store.shares().usedRatio(store.all().size(), TransactionRules.MAX_IDS));
  }

  @Override
  public Collection<String> keys() {
    return store.all().keySet();
  }

  @Override
  public List<TransactionRecord> stateOf(String id) {
    return List.of(store.recordOf(id));
  }
}
