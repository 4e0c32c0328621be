package io.tidemark.client;

import io.tidemark.client.internal.consumer.SkippedRecords;

/**
 * The position of a record from {@link Transactional#source}. It can be committed only as part of a
 * transaction.
 */
public final class PartitionOffset {
  final CommittableOffset committable;

  /** Shared by all offsets from the same assignment of the partition. */
  final SkippedRecords skippedRecords;

  /** The position among the records that the partition's feed has emitted, starting at 1. */
  final long sequenceNumber;

  private boolean hasOutput;

  PartitionOffset(CommittableOffset committable, SkippedRecords skippedRecords) {
    this.committable = committable;
    this.skippedRecords = skippedRecords;
    this.sequenceNumber = committable.sequenceNumber();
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
          "produce was called twice for the message at %s, or two envelopes have records for it. A transaction could end between its records, and lose the later ones. Pass all of them to one call of produce(List) or ProducerMessage.multi"
              .formatted(this));
    }
    hasOutput = true;
  }

  /**
   * Returns whether this record was emitted directly after the last record that a transaction has
   * committed.
   */
  boolean followsLastCommitted() {
    return sequenceNumber == committable.gapDetector().lastProcessed() + 1;
  }

  /**
   * Records that a transaction has committed the partition's records up to and including this one.
   */
  void markCommitted() {
    committable.markProcessed();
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
