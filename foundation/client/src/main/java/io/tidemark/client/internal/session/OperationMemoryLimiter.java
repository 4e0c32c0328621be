package io.tidemark.client.internal.session;

import org.jspecify.annotations.Nullable;
import io.tidemark.client.internal.core.session.SessionOperation;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.protocol.OperationKind;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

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

  /** The memory that a client may always use, so that one state machine type cannot starve the others. */
  private static final long MIN_BYTES = 1 << 20;

  /** The memory that is charged for each operation in addition to its body. */
  private static final int CALL_BYTES = 256;

  /**
   * One queue may use at most this multiple of the memory that is still free, which leaves room for
   * the other queues.
   */
  private static final int TIMES_FREE = 8;

  /**
   * One queue for commands and one for queries, for each of 64 partitions. Further partitions share
   * these queues.
   */
  private static final int QUEUES = 128;

  private static final int NO_QUEUE = -1;

  private final AtomicLong bytes = new AtomicLong();
  private final AtomicLongArray byQueue = new AtomicLongArray(QUEUES);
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

  static int sizeOf(SessionOperation call) {
    return CALL_BYTES + call.body().remaining();
  }

  /**
   * Returns the queue to charge for an operation. While little memory is in use, no queue is
   * charged, which saves computing the partition.
   *
   * @param partitions the topic's number of partitions, or 0 while it is unknown
   */
  int queueOf(SessionOperation call, int partitions) {
    if (bytes.get() < MIN_BYTES) {
      return NO_QUEUE;
    }
    int partition = partitions == 0 ? 0 : call.partitionOf().applyAsInt(partitions);
    return Math.floorMod(2 * partition + (call.kind() == OperationKind.COMMAND ? 0 : 1), QUEUES);
  }

  /**
   * Returns why there is no memory for the operation, or null if it is accepted. The next poll of
   * an established watch is always accepted, because a watch has only one request at a time.
   */
  @Nullable String refusal(SessionOperation call, int queue) {
    if (queue == NO_QUEUE || (call.kind() == OperationKind.WATCH && call.position() > 0)) {
      return null;
    }
    long needed = bytes.get() + sizeOf(call) + byQueue.get(queue) / TIMES_FREE;
    if (needed > MAX_BYTES) {
      return "requests with %s MiB already wait for replies; send fewer at a time"
          .formatted(bytes.get() >> 20);
    }
    return isJournal || memory.hasRoom(needed - memory.bytes()) ? null : memory.refusal();
  }

  /** Charges memory to the total and to a queue, or releases it if the amount is negative. */
  void add(int queue, int change) {
    bytes.addAndGet(change);
    if (queue != NO_QUEUE) {
      byQueue.addAndGet(queue, change);
    }
  }

  boolean isEmpty() {
    return bytes.get() == 0;
  }

  /**
   * Reports the usage to the node's memory budget. This is done once per batch instead of per
   * operation, because it takes a lock.
   */
  void updateAccount() {
    memory.set(bytes.get());
  }

  void close() {
    memory.close();
  }
}
