package io.tidemark.internal.replication.leader;

import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Collects the record batches that reach a leader while its disk is busy, and combines them into
 * one log write of up to 1 MiB (group commit). A batch that exceeds this size is written alone.
 * Offsets and the leader epoch are stamped on a copy, because a sender in the same process may
 * still use its buffer. The copy can be skipped for a batch that came from the network and is
 * written alone.
 */
public final class PendingBatches {
  /**
   * Maximum size of an event, and so of a message to a follower, unless a single batch is larger.
   */
  private static final int MAX_EVENT_BYTES = 1 << 20;

  private record QueuedBatch(RecordBatch batch, boolean stampInPlace) {}

  private final int leaderEpoch;
  private final Deque<QueuedBatch> waiting = new ArrayDeque<>();

  /** The offset of the first waiting batch. */
  private long baseOffset;

  private long endOffset;

  /**
   * Creates an empty queue for the leader of this epoch.
   *
   * @param endOffset the offset of the first batch that will be added
   */
  public PendingBatches(int leaderEpoch, long endOffset) {
    this.leaderEpoch = leaderEpoch;
    this.baseOffset = endOffset;
    this.endOffset = endOffset;
  }

  /** Returns the offset of the next batch that will be added. */
  public long endOffset() {
    return endOffset;
  }

  /**
   * Queues a batch whose buffer the sender may still use.
   *
   * @param batch a validated batch, which nobody modifies
   */
  public void add(RecordBatch batch) {
    add(batch, false);
  }

  /**
   * Queues a batch, and reserves its offsets.
   *
   * @param fromNetwork whether the batch came from the network, so that no other code uses its
   *     buffer
   */
  public void add(RecordBatch batch, boolean fromNetwork) {
    waiting.add(new QueuedBatch(batch, fromNetwork && batch.fillsItsArray()));
    endOffset += batch.lastOffsetDelta() + 1L;
  }

  public boolean isEmpty() {
    return waiting.isEmpty();
  }

  /**
   * Removes the batches for the next log write, and returns them stamped with their offsets and the
   * leader epoch. At least one batch must be waiting.
   */
  public ParsedBatches drainNextWrite() {
    List<RecordBatch> parts = new ArrayList<>();
    boolean stampInPlace = waiting.element().stampInPlace();
    int bytes = 0;
    while (!waiting.isEmpty()
        && (bytes == 0 || bytes + waiting.peek().batch().sizeInBytes() <= MAX_EVENT_BYTES)) {
      bytes += waiting.peek().batch().sizeInBytes();
      parts.add(waiting.poll().batch());
    }
    ParsedBatches event =
        stampInPlace && parts.size() == 1
            ? ParsedBatches.assignOffsetsInPlace(parts.get(0), baseOffset, leaderEpoch)
            : ParsedBatches.assignOffsets(parts, baseOffset, leaderEpoch);
    baseOffset = event.list().get(parts.size() - 1).nextOffset();
    return event;
  }
}
