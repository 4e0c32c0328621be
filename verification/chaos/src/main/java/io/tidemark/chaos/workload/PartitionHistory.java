package io.tidemark.chaos.workload;

import java.util.Arrays;
import java.util.BitSet;

/**
 * Records which of a partition's records were acknowledged and consumed during a chaos test, and
 * finally compares that with the log to find lost, duplicated or reordered records. This class is
 * thread-safe.
 *
 * <p>Records are numbered from 0 in the order in which they were sent. An acknowledged record must
 * be in the log, and an aborted record must not be readable. For a record with an unknown outcome,
 * either is allowed.
 */
final class PartitionHistory {
  private static final long UNKNOWN = -1;

  private final String name;
  private final ViolationLog violations;
  private final BitSet acknowledged = new BitSet();
  private final BitSet aborted = new BitSet();
  private final BitSet delivered = new BitSet();
  private final BitSet stored = new BitSet();

  /** For each sequence number, the offset at which the record was first acknowledged or read. */
  private long[] offsets = new long[0];

  private int sentCount;
  private int highestStored = -1;
  private long lastDeliveredOffset = -1;

  /** Creates an empty history, which reports each violation as soon as it is detected. */
  PartitionHistory(String name, ViolationLog violations) {
    this.name = name;
    this.violations = violations;
  }

  /** Assigns a sequence number to the record that is about to be sent. */
  synchronized int nextSequenceNumber() {
    if (sentCount == offsets.length) {
      offsets = Arrays.copyOf(offsets, 2 * sentCount + 1);
    }
    offsets[sentCount] = UNKNOWN;
    return sentCount++;
  }

  synchronized void recordAcknowledgement(int sequenceNumber, long offset) {
    acknowledged.set(sequenceNumber);
    checkOffset(sequenceNumber, offset);
  }

  /**
   * Notes that a record was aborted, or that the producer reported it as definitely not written.
   */
  synchronized void recordAbort(int sequenceNumber) {
    aborted.set(sequenceNumber);
  }

  /** Notes a delivery to a consumer group, for which redeliveries are allowed. */
  synchronized void recordDelivery(int sequenceNumber, long offset) {
    if (checkOffset(sequenceNumber, offset)) {
      delivered.set(sequenceNumber);
    }
  }

  /** Notes a delivery to a consumer that must see strictly increasing offsets. */
  synchronized void recordOrderedDelivery(int sequenceNumber, long offset) {
    if (offset <= lastDeliveredOffset) {
      report(ViolationKind.REORDERED, sequenceNumber, offset);
    }
    lastDeliveredOffset = Math.max(lastDeliveredOffset, offset);
    recordDelivery(sequenceNumber, offset);
  }

  /**
   * Notes that a record is in the log, and reports it if it is duplicated or out of order. Call it
   * for each record, in offset order.
   */
  synchronized void recordStored(int sequenceNumber, long offset) {
    if (stored.get(sequenceNumber)) {
      report(ViolationKind.DUPLICATES, sequenceNumber, offset);
    } else if (checkOffset(sequenceNumber, offset)) {
      if (sequenceNumber < highestStored) {
        report(ViolationKind.REORDERED, sequenceNumber, offset);
      }
      highestStored = Math.max(highestStored, sequenceNumber);
      stored.set(sequenceNumber);
    }
  }

  /** Checks that a record is always seen at the same offset. Returns false if it was never sent. */
  private boolean checkOffset(int sequenceNumber, long offset) {
    if (sequenceNumber >= sentCount) {
      report(ViolationKind.UNEXPECTED, sequenceNumber, offset);
      return false;
    }
    if (offsets[sequenceNumber] == UNKNOWN) {
      offsets[sequenceNumber] = offset;
    } else if (offsets[sequenceNumber] != offset) {
      report(ViolationKind.UNEXPECTED, sequenceNumber, offset);
    }
    return true;
  }

  /** Returns whether the consumer has reached the last stored or acknowledged record. */
  synchronized boolean hasConsumerCaughtUp() {
    int last = Math.max(highestStored, acknowledged.length() - 1);
    return last < 0 || delivered.get(last);
  }

  synchronized BitSet storedSequenceNumbers() {
    return (BitSet) stored.clone();
  }

  /**
   * Reports records that were acknowledged but lost, stored but not delivered, delivered but not
   * stored, or aborted but readable. Call it after {@link #stored}, when the consumer has caught
   * up.
   */
  synchronized void check() {
    report(ViolationKind.LOST, difference(acknowledged, stored));
    report(ViolationKind.MISSED, difference(stored, delivered));
    report(ViolationKind.UNEXPECTED, difference(delivered, stored));
    report(ViolationKind.UNEXPECTED, difference(aborted, difference(aborted, stored)));
  }

  static BitSet difference(BitSet all, BitSet excluded) {
    BitSet rest = (BitSet) all.clone();
    rest.andNot(excluded);
    return rest;
  }

  private void report(ViolationKind kind, BitSet sequenceNumbers) {
    sequenceNumbers.stream()
        .forEach(sequenceNumber -> report(kind, sequenceNumber, offsets[sequenceNumber]));
  }

  private void report(ViolationKind kind, int sequenceNumber, long offset) {
    violations.add(kind, 1, "record %s at offset %s of %s".formatted(sequenceNumber, offset, name));
  }
}
