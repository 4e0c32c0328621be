package io.tidemark.internal.cli.demo;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Locale;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Remembers a hash of every record that {@code tidemark demo} sends, and whether it was
 * acknowledged, so that {@link DemoVerifier} can detect lost or altered records. This class is
 * thread-safe.
 *
 * <p>It also measures the longest stall, a period in which a partition had outstanding records but
 * acknowledged none. Once a node has been killed, only the time after the kill counts. The demo
 * reports that as the failover time.
 */
final class DemoLedger {
  private final long[] hashes;
  private final int partitions;
  private final BitSet acked;

  /** For each partition, the number of records that are neither acknowledged nor failed. */
  private final long[] outstanding;

  /** For each partition, when its current wait for an acknowledgement began. */
  private final long[] lastProgressNanos;

  private int sentCount;
  private int ackedCount;
  private long failedCount;
  private long firstSendNanos;
  private long lastAckNanos;
  private boolean killed;
  private long killedAtNanos;
  private long longestStallNanos;
  private long longestStallStartNanos;
  private int longestStallPartition;
  private @Nullable String firstFailure;

  DemoLedger(int recordCount, int partitions) {
    this.hashes = new long[recordCount];
    this.acked = new BitSet(recordCount);
    this.partitions = partitions;
    this.outstanding = new long[partitions];
    this.lastProgressNanos = new long[partitions];
  }

  int partitionOf(int sequenceNr) {
    return sequenceNr % partitions;
  }

  /**
   * Registers a record that is about to be sent, and returns its sequence number, starting at 0.
   */
  synchronized int recordSend(byte[] value, long nowNanos) {
    int sequenceNr = sentCount++;
    hashes[sequenceNr] = hash(value);
    if (sequenceNr == 0) {
      firstSendNanos = nowNanos;
    }
    int partition = partitionOf(sequenceNr);
    if (outstanding[partition]++ == 0) {
      lastProgressNanos[partition] = nowNanos;
    }
    return sequenceNr;
  }

  synchronized void recordAcknowledgement(int sequenceNr, long nowNanos) {
    acked.set(sequenceNr);
    ackedCount++;
    lastAckNanos = nowNanos;
    completeSend(sequenceNr, nowNanos);
  }

  synchronized void recordFailure(int sequenceNr, String reason, long nowNanos) {
    failedCount++;
    if (firstFailure == null) {
      firstFailure = reason;
    }
    completeSend(sequenceNr, nowNanos);
  }

  /**
   * Restarts the stall measurement when a node is killed, so that a slow cold start is not reported
   * as the failover time.
   */
  synchronized void recordKill(long nowNanos) {
    killed = true;
    killedAtNanos = nowNanos;
    longestStallNanos = 0;
    Arrays.fill(lastProgressNanos, nowNanos);
  }

  /**
   * Ends a partition's current stall because a record was acknowledged or has failed, and remembers
   * the stall if it is the longest so far.
   */
  private void completeSend(int sequenceNr, long nowNanos) {
    int partition = partitionOf(sequenceNr);
    outstanding[partition]--;
    long stallNanos = nowNanos - lastProgressNanos[partition];
    if (stallNanos > longestStallNanos) {
      longestStallNanos = stallNanos;
      longestStallStartNanos = lastProgressNanos[partition];
      longestStallPartition = partition;
    }
    lastProgressNanos[partition] = nowNanos;
  }

  static long hash(byte[] value) {
    CRC32C crc = new CRC32C();
    crc.update(value);
    return (crc.getValue() << 32) | Integer.toUnsignedLong(Arrays.hashCode(value));
  }

  /**
   * Returns whether the record with this sequence number was sent to this partition with this
   * value.
   */
  synchronized boolean wasSent(long sequenceNr, int partition, byte[] value) {
    return sequenceNr >= 0
        && sequenceNr < sentCount
        && partitionOf((int) sequenceNr) == partition
        && hashes[(int) sequenceNr] == hash(value);
  }

  /** Returns the sequence numbers of the records that this partition has acknowledged. */
  synchronized BitSet acknowledgedIn(int partition) {
    BitSet sequenceNrs = new BitSet(sentCount);
    for (int i = acked.nextSetBit(0); i >= 0; i = acked.nextSetBit(i + 1)) {
      if (partitionOf(i) == partition) {
        sequenceNrs.set(i);
      }
    }
    return sequenceNrs;
  }

  synchronized int ackedCount() {
    return ackedCount;
  }

  synchronized int sentCount() {
    return sentCount;
  }

  synchronized long failedCount() {
    return failedCount;
  }

  /** Returns the error of the first failed record, or null if none has failed. */
  synchronized @Nullable String firstFailure() {
    return firstFailure;
  }

  /**
   * Returns the longest time in which a partition had outstanding records and acknowledged none.
   */
  synchronized long longestStallMillis() {
    return NANOSECONDS.toMillis(longestStallNanos);
  }

  /** Describes which partition had the longest stall, and when that stall began. */
  synchronized String describeLongestStall() {
    if (longestStallNanos == 0) {
      return "no record waited";
    }
    return String.format(
        Locale.ROOT,
        "partition %d, from %,d ms after the %s",
        longestStallPartition,
        NANOSECONDS.toMillis(
            Math.max(0, longestStallStartNanos - (killed ? killedAtNanos : firstSendNanos))),
        killed ? "kill" : "first record");
  }

  synchronized long recordsPerSecond() {
    double seconds = (lastAckNanos - firstSendNanos) / (double) SECONDS.toNanos(1);
    return seconds <= 0 ? 0 : Math.round(ackedCount() / seconds);
  }
}
