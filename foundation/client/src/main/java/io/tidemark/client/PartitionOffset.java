package io.tidemark.client;

import io.tidemark.client.internal.consumer.OffsetGapDetector;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The position of a record from {@link Transactional#source}. It can be committed only as part of a
 * transaction.
 */
public final class PartitionOffset {
  /**
   * Numbers the emitted records of one partition, so that a transaction can detect a dropped
   * record. Log offsets cannot show this, because compaction and markers leave gaps in them.
   */
  static final class OffsetCounters {
    final OffsetGapDetector gapDetector = new OffsetGapDetector();
    private final AtomicLong emittedCount = new AtomicLong();
    private volatile long committedCount;
  }

  final CommittableOffset committable;
  final OffsetCounters counters;

  /** The position among the records that the partition's feed has emitted, starting at 1. */
  final long sequenceNumber;

  private boolean hasOutput;

  PartitionOffset(CommittableOffset committable, OffsetCounters counters) {
    this.committable = committable;
    this.counters = counters;
    this.sequenceNumber = counters.emittedCount.incrementAndGet();
  }

  /**
   * Notes that output records have been produced for this input record.
   *
   * @throws IllegalStateException on a second call, because a transaction could commit this offset
   *     between the two sets of output records
   */
  synchronized void markOutputProduced() {
    if (hasOutput) {
      throw new IllegalStateException(
          "produce was called twice for the message at %s. A transaction could end between its records, and lose the later ones. Pass all of them to one call of produce(List)"
              .formatted(this));
    }
    hasOutput = true;
  }

  /**
   * Returns whether this record was emitted directly after the last record that a transaction has
   * committed.
   */
  boolean followsLastCommitted() {
    return sequenceNumber == counters.committedCount + 1;
  }

  /**
   * Records that a transaction has committed the partition's records up to and including this one.
   */
  void markCommitted() {
    counters.committedCount = sequenceNumber;
  }

  /** Returns the partition from which the record was read. */
  public TopicPartition partition() {
    return committable.partition();
  }

  /** Returns the record's offset. */
  public long offset() {
    return committable.offset();
  }

  @Override
  public String toString() {
    return partition() + "@" + offset();
  }
}
