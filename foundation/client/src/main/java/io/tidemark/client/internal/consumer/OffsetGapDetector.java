package io.tidemark.client.internal.consumer;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Lets a commit or a transaction notice that the stream has dropped or reordered a partition's
 * records, in which case the commit could skip an unprocessed record. Log offsets cannot show this,
 * because compaction and transactions leave gaps in them. This class therefore numbers the emitted
 * records consecutively.
 */
public final class OffsetGapDetector {
  private final AtomicLong lastProcessed = new AtomicLong();
  private final AtomicBoolean hasWarned = new AtomicBoolean();
  private long emittedCount;

  /** Numbers the next emitted record. Only the stream that emits the records may call this. */
  public long nextSequenceNumber() {
    return ++emittedCount;
  }

  /** Returns the last emitted record's sequence number. Only the emitting stream may call this. */
  long lastEmitted() {
    return emittedCount;
  }

  /** Returns the sequence number up to which the records are processed, or 0 if none is. */
  public long lastProcessed() {
    return lastProcessed.get();
  }

  /**
   * Returns whether any record before the one with this sequence number has not been marked as
   * processed.
   */
  public boolean hasGapBefore(long sequenceNumber) {
    return sequenceNumber > lastProcessed.get() + 1;
  }

  /**
   * Returns whether to warn that this record had already been marked as processed. The result is
   * true at most once per detector, so that the warning is not repeated.
   */
  public boolean shouldWarnAlreadyProcessed(long sequenceNumber) {
    return sequenceNumber <= lastProcessed.get() && !hasWarned.getAndSet(true);
  }

  /**
   * Records that the application has processed all records up to and including this sequence
   * number.
   */
  public void markProcessed(long sequenceNumber) {
    lastProcessed.accumulateAndGet(sequenceNumber, Math::max);
  }
}
