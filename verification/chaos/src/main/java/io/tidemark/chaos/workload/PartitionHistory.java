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
  private final ViolationLog findings;
  private final BitSet acknowledged = new BitSet();
  private final BitSet aborted = new BitSet();
  private final BitSet delivered = new BitSet();
  private final BitSet stored = new BitSet();

  /** For each sequence number, the offset at which the record was first acknowledged or read. */
  private long[] offsets = new long[0];

  private int sent;
  private int highestStored = -1;
  private long lastDeliveredOffset = -1;

  /** Creates an empty history, which reports each violation as soon as it is detected. */
  PartitionHistory(String name, ViolationLog findings) {
    this.name = name;
    this.findings = findings;
  }

  /** Assigns a sequence number to the record that is about to be sent. */
  synchronized int next() {
    if (sent == offsets.length) {
      offsets = Arrays.copyOf(offsets, 2 * sent + 1);
    }
    offsets[sent] = UNKNOWN;
    return sent++;
  }

  synchronized void acknowledged(int number, long offset) {
    acknowledged.set(number);
    place(number, offset);
  }

  /**
   * Notes that a record was aborted, or that the producer reported it as definitely not written.
   */
  synchronized void aborted(int number) {
    aborted.set(number);
  }

  /** Notes a delivery to a consumer group, for which redeliveries are allowed. */
  synchronized void delivered(int number, long offset) {
    if (place(number, offset)) {
      delivered.set(number);
    }
  }

  /** Notes a delivery to a consumer that must see strictly increasing offsets. */
  synchronized void deliveredOnce(int number, long offset) {
    if (offset <= lastDeliveredOffset) {
      report(ViolationKind.REORDERED, number, offset);
    }
    lastDeliveredOffset = Math.max(lastDeliveredOffset, offset);
    delivered(number, offset);
  }

  /** Notes that a record is in the log, and reports it if it is duplicated or out of order. Call it at the end of the test for each record, in offset order. */
  synchronized void stored(int number, long offset) {
    if (stored.get(number)) {
      report(ViolationKind.DUPLICATES, number, offset);
    } else if (place(number, offset)) {
      if (number < highestStored) {
        report(ViolationKind.REORDERED, number, offset);
      }
      highestStored = Math.max(highestStored, number);
      stored.set(number);
    }
  }

  /** Checks that a record is always seen at the same offset. Returns false if it was never sent. */
  private boolean place(int number, long offset) {
    if (number >= sent) {
      report(ViolationKind.UNEXPECTED, number, offset);
      return false;
    }
    if (offsets[number] == UNKNOWN) {
      offsets[number] = offset;
    } else if (offsets[number] != offset) {
      report(ViolationKind.UNEXPECTED, number, offset);
    }
    return true;
  }

  /** Returns whether the consumer has reached the last stored record. */
  synchronized boolean isDelivered() {
    return highestStored < 0 || delivered.get(highestStored);
  }

  synchronized BitSet storedNumbers() {
    return (BitSet) stored.clone();
  }

  /** Reports records that were acknowledged but lost, stored but not delivered, delivered but not stored, or aborted but readable. Call it after {@link #stored}, when the consumer has caught up. */
  synchronized void check() {
    report(ViolationKind.LOST, without(acknowledged, stored));
    report(ViolationKind.MISSED, without(stored, delivered));
    report(ViolationKind.UNEXPECTED, without(delivered, stored));
    report(ViolationKind.UNEXPECTED, without(aborted, without(aborted, stored)));
  }

  static BitSet without(BitSet all, BitSet some) {
    BitSet rest = (BitSet) all.clone();
    rest.andNot(some);
    return rest;
  }

  private void report(ViolationKind check, BitSet numbers) {
    numbers.stream().forEach(number -> report(check, number, offsets[number]));
  }

  private void report(ViolationKind check, int number, long offset) {
    findings.add(check, 1, "record %s at offset %s of %s".formatted(number, offset, name));
  }
}
