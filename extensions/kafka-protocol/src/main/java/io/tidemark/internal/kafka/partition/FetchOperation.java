package io.tidemark.internal.kafka.partition;

import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.ClientMemoryLimiter;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Collects the records for one Fetch request of a Kafka consumer from the replicas on this node.
 *
 * <p>It reads the partitions one at a time, so that the response stays within its total size limit
 * (KIP-74). If they return less than {@code fetch.min.bytes}, it waits until a partition has new
 * records, and reads that partition again, until {@code fetch.max.wait.ms} (at most 30 seconds) has
 * passed. It responds without waiting if there is an error, or if a size limit has already cut a
 * partition's records short. When the memory for client buffers is scarce, it responds early with
 * fewer records.
 *
 * <p>Invariant: at most one read or wait is outstanding, so the fields need no locking, whichever
 * thread delivers the result.
 */
final class FetchOperation {
  /**
   * The node's size limit for a response. It overrides a higher limit of the client, because a
   * response may stay on the heap until it is sent.
   */
  private static final int MAX_RESPONSE_BYTES =
      (int) Math.min(16 << 20, Runtime.getRuntime().maxMemory() / 64);

  /**
   * The response size that is allowed even when memory is scarce, because a socket accepts it in
   * one write.
   */
  private static final int MIN_RESPONSE_BYTES = 64 << 10;

  private static final int MAX_WAIT_MS = 30_000;

  /**
   * Clients up to this Fetch version must not receive only empty batches, because kafka-python 2.0,
   * which uses this version, crashes on them.
   */
  private static final int LAST_VERSION_WITHOUT_EMPTY_BATCHES = 4;

  private final BrokerApi broker;
  private final Caller caller;
  private final FetchRequestData request;
  private final short version;
  private final IsolationLevel isolation;
  private final List<PartitionFetch> fetches;
  private final ClientMemoryLimiter memory;
  private final Runnable sendResponse;
  private final long deadlineNanos;

  /**
   * The number of pending steps. A callback can add a step while the previous one is still running.
   */
  private final AtomicInteger pendingSteps = new AtomicInteger();

  private Runnable nextStep = () -> {};
  private int nextFetchIndex;
  private int fetchedBytes;
  private int maxBytes;
  private int reservedBytes;
  private boolean mustRespondNow;

  FetchOperation(
      BrokerApi broker,
      Caller caller,
      org.apache.kafka.common.requests.FetchRequest request,
      List<PartitionFetch> fetches,
      ClientMemoryLimiter memory,
      Runnable sendResponse) {
    this.broker = broker;
    this.caller = caller;
    this.request = request.data();
    this.version = request.version();
    this.isolation = isolationOf(this.request.isolationLevel());
    this.fetches = fetches;
    this.memory = memory;
    this.sendResponse = sendResponse;
    this.maxBytes = Math.max(1, Math.min(request.maxBytes(), MAX_RESPONSE_BYTES));
    int waitMs = request.minBytes() <= 0 ? 0 : Math.min(request.maxWait(), MAX_WAIT_MS);
    this.deadlineNanos = System.nanoTime() + Duration.ofMillis(waitMs).toNanos();
  }

  /**
   * Starts reading the partitions. The response is sent once enough records are collected or the
   * wait is over.
   *
   * @param hasError whether a partition already has an error, in which case the fetch does not wait
   *     for more records
   */
  void start(boolean hasError) {
    limitToAvailableMemory();
    mustRespondNow = hasError;
    if (fetches.size() == 1 && !hasError) {
      // With a single partition, the replica can wait for the minimum number of bytes itself.
      nextFetchIndex = 1;
      runStep(
          () ->
              readPartition(fetches.get(0), remainingWaitMs(), request.minBytes(), this::complete));
    } else {
      runStep(this::readNextPartition);
    }
  }

  /**
   * Runs the step now, or after the running step has returned. This prevents a stack overflow when
   * many reads complete synchronously.
   */
  private void runStep(Runnable step) {
    nextStep = step;
    if (pendingSteps.getAndIncrement() == 0) {
      do {
        nextStep.run();
      } while (pendingSteps.decrementAndGet() != 0);
    }
  }

  /** Releases the reserved memory, and sends the response. */
  private void complete() {
    setReservedBytes(0);
    sendResponse.run();
  }

  private int remainingWaitMs() {
    return (int) Math.max(0, Duration.ofNanos(deadlineNanos - System.nanoTime()).toMillis());
  }

  private void setReservedBytes(int bytes) {
    memory.addPendingResponseBytes(bytes - reservedBytes);
    reservedBytes = bytes;
  }

  /**
   * Lowers the response's size limit to the available memory. If none is left, a fetch that already
   * has records does not wait for more.
   */
  private void limitToAvailableMemory() {
    long availableBytes = memory.availableResponseBytes();
    maxBytes = (int) Math.min(maxBytes, Math.max(MIN_RESPONSE_BYTES, availableBytes));
    mustRespondNow |= fetchedBytes > 0 && availableBytes <= 0;
  }

  /**
   * Reads the next partition. When all have been read or the response is full, responds or waits
   * for more records.
   */
  private void readNextPartition() {
    limitToAvailableMemory();
    if (nextFetchIndex < fetches.size() && fetchedBytes < maxBytes) {
      PartitionFetch fetch = fetches.get(nextFetchIndex++);
      readPartition(
          fetch, /* maxWaitMs= */ 0, /* minBytes= */ 0, () -> runStep(this::readNextPartition));
    } else if (mustRespondNow
        || fetchedBytes >= request.minBytes()
        || fetchedBytes >= maxBytes
        || remainingWaitMs() == 0) {
      complete();
    } else {
      awaitNewRecords();
    }
  }

  /** Waits until a partition has new records and reads it again, or responds at the deadline. */
  private void awaitNewRecords() {
    Map<PartitionId, Long> awaitedOffsets = new HashMap<>();
    for (PartitionFetch fetch : fetches) {
      long readableEndOffset =
          isolation == IsolationLevel.READ_COMMITTED
              ? fetch.response().lastStableOffset()
              : fetch.response().highWatermark();
      awaitedOffsets.put(fetch.id(), Math.max(fetch.request().fetchOffset(), readableEndOffset));
    }
    broker.awaitRecords(
        awaitedOffsets,
        isolation,
        Duration.ofMillis(remainingWaitMs()),
        readyPartition ->
            runStep(
                () -> {
                  if (readyPartition.isEmpty()) {
                    complete();
                  } else {
                    readAgain(readyPartition.get());
                  }
                }));
  }

  /**
   * Reads a partition again from the requested offset, replacing the records of the earlier read.
   */
  private void readAgain(PartitionId readyPartition) {
    for (PartitionFetch fetch : fetches) {
      if (fetch.id().equals(readyPartition)) {
        fetchedBytes -= fetch.response().records().sizeInBytes();
        readPartition(
            fetch, /* maxWaitMs= */ 0, /* minBytes= */ 0, () -> runStep(this::readNextPartition));
        return;
      }
    }
  }

  private void readPartition(
      PartitionFetch fetch, int maxWaitMs, int minBytes, Runnable onComplete) {
    readPartition(fetch, fetch.request().fetchOffset(), maxWaitMs, minBytes, onComplete);
  }

  /**
   * Reads one partition from its local replica, adds the records to the response if they fit, and
   * then runs the callback.
   */
  private void readPartition(
      PartitionFetch fetch, long fetchOffset, int maxWaitMs, int minBytes, Runnable onComplete) {
    int partitionLimitBytes =
        Math.min(maxBytes - fetchedBytes, fetch.request().partitionMaxBytes());
    // A read that may wait reserves no memory, so that idle consumers cannot starve busy ones.
    setReservedBytes(fetchedBytes + (maxWaitMs == 0 ? Math.max(0, partitionLimitBytes) : 0));
    broker.sendToReplica(
        caller,
        new FetchRequest(
            new Fetcher.Consumer(
                request.rackId(),
                isolation,
                /* zeroCopy= */ !mustInspectBatches()
                    && version > LAST_VERSION_WITHOUT_EMPTY_BATCHES,
                /* untilRecord= */ true),
            fetch.id(),
            fetch.request().currentLeaderEpoch(),
            fetchOffset,
            fetch.request().lastFetchedEpoch(),
            maxWaitMs,
            minBytes,
            Math.max(1, partitionLimitBytes)),
        fetched -> {
          long nextOffset =
              version > LAST_VERSION_WITHOUT_EMPTY_BATCHES
                  ? fetchOffset
                  : offsetAfterEmptyBatches(fetched, fetchOffset);
          if (nextOffset > fetchOffset) {
            runStep(
                () ->
                    readPartition(
                        fetch,
                        nextOffset,
                        Math.min(maxWaitMs, remainingWaitMs()),
                        minBytes,
                        onComplete));
            return;
          }
          // Only the first batch of a response may exceed the limits.
          boolean fits = fetchedBytes == 0 || fetched.sizeInBytes() <= partitionLimitBytes;
          FetchResponse accepted =
              fits ? fetched : fetched.withRecords(ByteBuffer.allocate(0), List.of());
          fetch.fillResponse(accepted, version);
          if (fetchedBytes > 0
              && fetchedBytes + fetched.sizeInBytes() > maxBytes
              && maxBytes < request.maxBytes()) {
            // The node's own size limit is reached. Stop here, instead of reading further
            // partitions only to discard their records.
            maxBytes = fetchedBytes;
          }
          fetchedBytes += accepted.sizeInBytes();
          setReservedBytes(fetchedBytes);
          mustRespondNow |= isUrgent(fetch.response()) || !fits || hasUnreadRecords(fetched);
          onComplete.run();
        });
  }

  /**
   * Returns the offset after the fetched batches if compaction has emptied them all, and otherwise
   * {@code fetchOffset}.
   */
  private static long offsetAfterEmptyBatches(FetchResponse fetched, long fetchOffset) {
    List<RecordBatch> batches = RecordBatches.parse(fetched.records());
    if (batches.isEmpty() || batches.stream().anyMatch(it -> it.recordCount() > 0)) {
      return fetchOffset;
    }
    return batches.get(batches.size() - 1).nextOffset();
  }

  /**
   * Returns whether the batches must be read into memory. {@link #hasUnreadRecords} needs their
   * last offset, which a zero-copy transfer does not reveal.
   */
  private boolean mustInspectBatches() {
    return request.minBytes() > 1 && fetches.size() > 1;
  }

  /**
   * Returns whether a size limit has cut the partition's records short, so that waiting for new
   * records would add nothing.
   */
  private boolean hasUnreadRecords(FetchResponse fetched) {
    if (!mustInspectBatches() || !fetched.records().hasRemaining()) {
      return false;
    }
    List<RecordBatch> batches = RecordBatches.parse(fetched.records());
    long readableEndOffset =
        isolation == IsolationLevel.READ_COMMITTED
            ? fetched.lastStableOffset()
            : fetched.highWatermark();
    return batches.get(batches.size() - 1).nextOffset() < readableEndOffset;
  }

  /** Returns whether the client needs this response immediately, even without records. */
  private static boolean isUrgent(PartitionData response) {
    return response.errorCode() != Errors.NONE.code()
        || response.preferredReadReplica() >= 0
        || response.divergingEpoch().epoch() >= 0;
  }

  static IsolationLevel isolationOf(byte level) {
    return level == 0 ? IsolationLevel.READ_UNCOMMITTED : IsolationLevel.READ_COMMITTED;
  }
}
