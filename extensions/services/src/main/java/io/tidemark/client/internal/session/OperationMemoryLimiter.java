package io.tidemark.client.internal.session;

import io.tidemark.client.internal.core.session.SessionOperation;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.protocol.OperationKind;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory of the commands and queries that wait in one {@link SessionClient} (the client
 * of a state machine type or of the replicated journal), from their submission until their
 * callbacks start. This class is thread-safe.
 *
 * <p>The commands and the queries of each partition count as separate queues, although partitions
 * share queues in a topic with more than 64 partitions. When memory runs short, new requests for
 * the largest queue are rejected first. An unavailable partition, or a flood of queries, therefore
 * leaves room for the others.
 */
final class OperationMemoryLimiter {
  private static final long MAX_BYTES = 144 << 20;

  /**
   * The memory that a client may always use, so that one state machine type cannot starve the
   * others.
   */
  private static final long GUARANTEED_BYTES = 1 << 20;

  /** The memory that is charged for each operation in addition to its body. */
  private static final int OPERATION_OVERHEAD_BYTES = 256;

  /**
   * One queue may use at most this multiple of the memory that is still free, which leaves room for
   * the other queues.
   */
  private static final int MAX_MULTIPLE_OF_FREE = 8;

  /**
   * One queue for commands and one for queries, for each of 64 partitions. Further partitions share
   * these queues.
   */
  private static final int QUEUE_COUNT = 128;

  private static final int NO_QUEUE = -1;

  private final AtomicLong totalBytes = new AtomicLong();
  private final AtomicLongArray bytesByQueue = new AtomicLongArray(QUEUE_COUNT);
  private final MemoryAccount memory;
  private final boolean isJournal;

  /**
   * Creates a limiter that charges the waiting operations to the given account.
   *
   * @param isJournal whether the client may exceed its share of the node's memory budget, because a
   *     rejected journal write would stop an entity
   */
  OperationMemoryLimiter(MemoryAccount memory, boolean isJournal) {
    this.memory = memory;
    this.isJournal = isJournal;
  }

  static int sizeOf(SessionOperation operation) {
    return OPERATION_OVERHEAD_BYTES + operation.body().remaining();
  }

  /**
   * Returns the queue to charge for an operation. While little memory is in use, no queue is
   * charged, which saves computing the partition.
   *
   * @param partitionCount the topic's number of partitions, or 0 while it is unknown
   */
  int queueOf(SessionOperation operation, int partitionCount) {
    if (totalBytes.get() < GUARANTEED_BYTES) {
      return NO_QUEUE;
    }
    int partition = partitionCount == 0 ? 0 : operation.partitionOf().applyAsInt(partitionCount);
    return Math.floorMod(
        2 * partition + (operation.kind() == OperationKind.COMMAND ? 0 : 1), QUEUE_COUNT);
  }

  /**
   * Returns why there is no memory for the operation, or null if it is accepted. The next poll of
   * an established watch is always accepted, because a watch has only one request at a time.
   */
  @Nullable String rejectionReason(SessionOperation operation, int queue) {
    if (queue == NO_QUEUE
        || (operation.kind() == OperationKind.WATCH && operation.position() > 0)) {
      return null;
    }
    long needed =
        totalBytes.get() + sizeOf(operation) + bytesByQueue.get(queue) / MAX_MULTIPLE_OF_FREE;
    if (needed > MAX_BYTES) {
      return "requests with %s MiB already wait for replies; send fewer at a time"
          .formatted(totalBytes.get() >> 20);
    }
    return isJournal || memory.hasRoom(needed - memory.bytes()) ? null : memory.rejectionMessage();
  }

  /** Charges memory to the total and to a queue, or releases it if the amount is negative. */
  void add(int queue, int deltaBytes) {
    totalBytes.addAndGet(deltaBytes);
    if (queue != NO_QUEUE) {
      bytesByQueue.addAndGet(queue, deltaBytes);
    }
  }

  boolean isEmpty() {
    return totalBytes.get() == 0;
  }

  /**
   * Reports the usage to the node's memory budget. This is done once per batch instead of per
   * operation, because it takes a lock.
   */
  void updateAccount() {
    memory.set(totalBytes.get());
  }

  void close() {
    memory.close();
  }
}
