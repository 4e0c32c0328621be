package io.tidemark.internal.coordinator;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.Coordinator.StoredRecord;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.NodeTag;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.UnexpectedServerError;
import io.tidemark.internal.protocol.replica.DeleteRecordsRequest;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Turns the log reads and writes of one consumer group or transaction {@link Coordinator}, which
 * performs no I/O itself, into fetch and produce requests for the partition that stores its state,
 * and feeds the results back. The requests go to the partition's leader on the same node, so they
 * cannot be lost.
 *
 * <p>If the coordinator throws or the outcome of a write is unknown, its memory may no longer match
 * its log. This class then stops the coordinator, and {@code CoordinatorSet} starts a replacement
 * that replays the log.
 */
final class CoordinatorPartition<Q, A, R extends CoordinatorRecord> {

  private static final int FETCH_BYTES = 1 << 20;

  /** An upper bound on the bytes that a record needs in a batch in addition to its value. */
  private static final int RECORD_OVERHEAD_BYTES = 32;

  private static final long RETRY_NANOS = MILLISECONDS.toNanos(100);
  private static final long UNREADABLE_RETRY_NANOS = SECONDS.toNanos(5);

  /**
   * The delay before a restart after an exception that no request caused, and that may therefore
   * recur at once.
   */
  private static final long FAULT_PAUSE_NANOS = SECONDS.toNanos(1);

  private final PartitionId id;
  private final CoordinatorRequestSender sender;
  private final CoordinatorKind<Q, A, R> kind;
  private final Coordinator<Q, A, R> core;
  private final Map<Long, Consumer<A>> responseHandlers = new HashMap<>();

  private long nextToken;

  private long readOffset;
  private long readRetryAtNanos = NEVER;
  private boolean unreadable;
  private boolean stopped;
  private long restartAtNanos = Long.MIN_VALUE;

  CoordinatorPartition(
      PartitionId id, int epoch, CoordinatorKind<Q, A, R> kind, CoordinatorRequestSender sender) {
    this.id = id;
    this.sender = sender;
    this.core = kind.create(id, epoch, sender.maxBatchBytes(id));
    this.kind = kind;
  }

  PartitionId id() {
    return id;
  }

  int epoch() {
    return core.epoch();
  }

  void handleRestoreChange() {
    core.handleRestoreChange(sender.image().backups().restoreStateOf(id.topicId()));
  }

  void handleNodesFenced(List<NodeTag> nodes) {
    if (!nodes.isEmpty()) {
      runCore(() -> core.handleNodesFenced(nodes));
    }
  }

  void start(MemoryBudget memory) {
    core.chargeMemoryTo(memory.open(MemoryCategory.COORDINATORS, kind.topic()));
    handleRestoreChange();
    runCore(() -> core.start());
  }

  boolean isDueForRestart() {
    return stopped && sender.nowNanos() >= restartAtNanos;
  }

  void stop() {
    stopped = true;
    execute(core.stop());
  }

  void handleTopicsChanged(Map<String, TopicIdAndPartitionCount> topics) {
    runCore(() -> core.handleTopicsChanged(topics));
  }

  void handleRequest(Q request, Consumer<A> callback) {
    long token = nextToken++;
    responseHandlers.put(token, callback);
    runCore(() -> core.on(token, request, sender.nowNanos()));
  }

  void handleTimePassed() {
    if (sender.nowNanos() >= readRetryAtNanos) {
      readRetryAtNanos = NEVER;
      read(readOffset);
    }
    runCore(
        () ->
            core.handleTimePassed(
                sender.nowNanos(),
                kind.trustsTime(sender.agreedTime()) ? sender.agreedTime().earliestMs() : -1));
  }

  /**
   * Continues an append after the leader's response to one of its batches. After an error, the
   * append is retried if that is safe, and otherwise the coordinator stops.
   */
  private void handleProduceResponse(
      ProduceResponse response, Deque<byte[]> remainingRecords, long firstOffset) {
    if (response.error() == ErrorCode.NONE) {
      long first = firstOffset < 0 ? response.baseOffset() : firstOffset;
      if (remainingRecords.isEmpty()) {
        runCore(() -> core.handleAppendCommitted(first));
      } else {
        append(remainingRecords, first);
      }
    } else if ((response.error() == ErrorCode.NOT_ENOUGH_REPLICAS && firstOffset < 0)
        || core.isStarting()) {
      // Retrying is safe: either nothing was written, or this is the coordinator's first record,
      // which changes no state.
      core.handleAppendRejected(sender.nowNanos());
    } else {
      if (response.error() == ErrorCode.MESSAGE_TOO_LARGE) {
        sender.warn(
            "Coordinator for %s-%s cannot write a record of more than %s bytes, and restarts; on all nodes, set"
                + " tidemark.max-frame-size to 2 MiB",
            kind.topic(), id.partition(), sender.maxBatchBytes(id));
      }
      stop();
    }
  }

  private void handleListOffsetsResponse(ListOffsetsResponse response) {
    if (response.error() == ErrorCode.NONE) {
      read(response.offset());
    } else {
      readRetryAtNanos = sender.nowNanos() + RETRY_NANOS;
    }
  }

  private void handleFetchResponse(FetchResponse response) {
    ErrorCode error = response.error();
    if (error == ErrorCode.NONE) {
      loadBatches(response.records(), response.highWatermark());
    } else if (error.isRetriable()) {
      readRetryAtNanos = sender.nowNanos() + RETRY_NANOS;
    } else if (error == ErrorCode.OFFSET_OUT_OF_RANGE) {
      stop();
    } else {
      retryUnreadableLog(error);
    }
  }

  /**
   * Schedules another attempt to read the log, and warns at the first failure. Unreadable records
   * are not skipped, because they may contain committed state. Only the requests for this partition
   * have to wait.
   */
  private void retryUnreadableLog(Object reason) {
    if (!unreadable) {
      sender.warn(
          "Coordinator for %s-%s cannot start in epoch %s, and retries every 5 s: its"
              + " log cannot be read: %s",
          kind.topic(), id.partition(), epoch(), reason);
    }
    unreadable = true;
    readRetryAtNanos = sender.nowNanos() + UNREADABLE_RETRY_NANOS;
  }

  /**
   * Validates and decodes the committed batches, and passes their records to the coordinator for
   * replay.
   */
  private void loadBatches(ByteBuffer batches, long highWatermark) {
    List<StoredRecord<R>> records = new ArrayList<>();
    long next = readOffset;
    try {
      for (RecordBatch batch : RecordBatches.parse(batches.duplicate())) {
        batch.validate();
        if (batch.baseOffset() > next) {
          throw new CorruptRecordException(
              "offset %s is missing; the next batch begins at offset %s"
                  .formatted(next, batch.baseOffset()));
        }
        if (batch.nextOffset() > highWatermark) {
          break;
        }
        for (Record record : batch.records()) {
          records.add(decodeRecord(record, batch.leaderEpoch()));
        }
        next = batch.nextOffset();
      }
    } catch (IllegalArgumentException | CorruptRecordException e) {
      retryUnreadableLog(e);
      return;
    }
    unreadable = false;
    long end = next;
    runCore(() -> core.replay(records, end, sender.nowNanos()));
  }

  private StoredRecord<R> decodeRecord(Record record, int batchEpoch) {
    if (record.value() == null) {
      throw new IllegalArgumentException("record without a value at offset " + record.offset());
    }
    byte[] bytes = new byte[record.value().remaining()];
    record.value().duplicate().get(bytes);
    return new StoredRecord<>(record.offset(), batchEpoch, kind.decode(bytes));
  }

  /**
   * Passes an input to the coordinator and executes the effects. An exception stops the
   * coordinator.
   */
  private void runCore(Supplier<List<CoordinatorEffect<A, R>>> input) {
    try {
      execute(input.get());
    } catch (RuntimeException e) {
      handleException(e);
    }
  }

  /**
   * Stops the coordinator after an exception without writing anything more, because its state may
   * be partly updated. The request that caused the exception fails, and all others get a retriable
   * error.
   */
  private void handleException(RuntimeException cause) {
    sender.reportFault(kind.topic(), cause);
    stopped = true;
    core.stop();
    Consumer<A> failedCallback = responseHandlers.remove(core.failedToken());
    if (failedCallback == null) {
      restartAtNanos = sender.nowNanos() + FAULT_PAUSE_NANOS;
    } else {
      failedCallback.accept(
          kind.errorResponse(UnexpectedServerError.ERROR, UnexpectedServerError.reasonOf(cause)));
    }
    A retry = kind.errorResponse(ErrorCode.NOT_COORDINATOR, "the coordinator restarts; try again");
    responseHandlers.values().forEach(handler -> handler.accept(retry));
    responseHandlers.clear();
  }

  private void execute(List<CoordinatorEffect<A, R>> effects) {
    for (CoordinatorEffect<A, R> effect : effects) {
      switch (effect) {
        case CoordinatorEffect.Append<A, R> append ->
            append(core.encodeAndVerify(append.records(), kind::encode, kind::decode), -1);
        case CoordinatorEffect.Read<A, R> read -> read(read.offset());
        case CoordinatorEffect.Reply<A, R> reply ->
            requireNonNull(
                    responseHandlers.remove(reply.token()),
                    "each request gets exactly one response")
                .accept(reply.response());
        case CoordinatorEffect.DeleteBefore<A, R> delete ->
            sendToLocalReplica(
                new DeleteRecordsRequest(id, core.epoch(), delete.offset()), deleted -> {});
        case CoordinatorEffect.SendRequest<A, R> send ->
            sender.sendWithRetries(
                send.request(),
                response -> runCore(() -> core.handleResponse(send.requestId(), response)));
        case CoordinatorEffect.Warn<A, R> warn -> sender.warn("%s", warn.message());
      }
    }
  }

  /**
   * Writes the records in as many batches as the transport needs, one after the other.
   *
   * @param firstOffset the offset of the first of these batches, or −1 before it is written
   */
  private void append(Deque<byte[]> records, long firstOffset) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 1_024);
    int maxBytes = sender.maxBatchBytes(id) - RECORD_OVERHEAD_BYTES;
    do {
      batch.append(
          sender.agreedTime().earliestMs(), null, ByteBuffer.wrap(records.remove()), List.of());
    } while (!records.isEmpty() && batch.estimatedBytes() + records.peek().length <= maxBytes);
    sendToLocalReplica(
        new ProduceRequest(id, core.epoch(), Acks.ALL, batch.build(0, -1)),
        response -> handleProduceResponse(response, records, firstOffset));
  }

  /**
   * Fetches records from this offset on. For a negative offset, it first looks up the log start
   * offset.
   */
  private void read(long offset) {
    readOffset = offset;
    if (offset < 0) {
      sendToLocalReplica(
          new ListOffsetsRequest(id, epoch(), ListOffsetsRequest.Position.EARLIEST, -1),
          this::handleListOffsetsResponse);
    } else {
      sendToLocalReplica(
          FetchRequest.forConsumer(id, epoch(), offset, 0, FETCH_BYTES), this::handleFetchResponse);
    }
  }

  /**
   * Sends a request to the local replica, and ignores the response if the coordinator has stopped
   * by then.
   */
  private <T extends ReplicaResponse> void sendToLocalReplica(
      ReplicaRequest<T> request, Consumer<T> callback) {
    sender.sendToLocalReplica(
        request,
        response -> {
          if (!stopped) {
            callback.accept(response);
          }
        });
  }
}
