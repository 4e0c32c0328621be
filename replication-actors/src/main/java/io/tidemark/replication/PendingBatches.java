package io.tidemark.replication;

import io.tidemark.record.ParsedBatches;
import io.tidemark.record.RecordBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Batches that wait for the disk, in order. All batches that arrive during a write become one
 * event. They get their offsets while they are copied into it, so their senders' bytes never
 * change.
 */
public final class PendingBatches {
  /**
   * Maximum size of an event, and so of a message to a follower, unless a single batch is larger.
   */
  private static final int MAX_EVENT_BYTES = 1 << 20;

  private final int leaderEpoch;
  private final Deque<RecordBatch> waiting = new ArrayDeque<>();

  /** The offset of the first waiting batch. */
  private long baseOffset;

  private long endOffset;

  /**
   * @param endOffset the offset of the first batch that will be added
   */
  public PendingBatches(int leaderEpoch, long endOffset) {
    this.leaderEpoch = leaderEpoch;
    this.baseOffset = endOffset;
    this.endOffset = endOffset;
  }

  /** The offset of the next batch that will be added. */
  public long endOffset() {
    return endOffset;
  }

  /**
   * @param batch a validated batch, which nobody modifies
   */
  public void add(RecordBatch batch) {
    waiting.add(batch);
    endOffset += batch.lastOffsetDelta() + 1L;
  }

  public boolean isEmpty() {
    return waiting.isEmpty();
  }

  /** Returns the batches for the next event. At least one must be waiting. */
  public ParsedBatches take() {
    List<RecordBatch> parts = new ArrayList<>();
    int bytes = 0;
    while (!waiting.isEmpty()
        && (bytes == 0 || bytes + waiting.peek().sizeInBytes() <= MAX_EVENT_BYTES)) {
      bytes += waiting.peek().sizeInBytes();
      parts.add(waiting.poll());
    }
    ParsedBatches event = ParsedBatches.stamp(parts, baseOffset, leaderEpoch);
    baseOffset = event.list().get(parts.size() - 1).nextOffset();
    return event;
  }
}
