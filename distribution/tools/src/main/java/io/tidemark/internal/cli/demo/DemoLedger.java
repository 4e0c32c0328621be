package io.tidemark.internal.cli.demo;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Locale;
import java.util.zip.CRC32C;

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
  private final long[] waiting;
  /** For each partition, when its current wait for an acknowledgement began. */
  private final long[] progressAt;
  private int sent;
  private int ackedCount;
  private long failed;
  private long firstSendAt;
  private long lastAckAt;
  private boolean killed;
  private long killedAt;
  private long longestStallNanos;
  private long longestStallAt;
  private int longestStallPartition;
  private @Nullable String firstFailure;

  DemoLedger(int records, int partitions) {
    this.hashes = new long[records];
    this.acked = new BitSet(records);
    this.partitions = partitions;
    this.waiting = new long[partitions];
    this.progressAt = new long[partitions];
  }

  int partitionOf(int record) {
    return record % partitions;
  }

  /**
   * Registers a record that is about to be sent, and returns its sequence number, starting at 0.
   */
  synchronized int sending(byte[] value, long now) {
    int record = sent++;
    hashes[record] = hash(value);
    if (record == 0) {
      firstSendAt = now;
    }
    int partition = partitionOf(record);
    if (waiting[partition]++ == 0) {
      progressAt[partition] = now;
    }
    return record;
  }

  synchronized void acknowledged(int record, long now) {
    acked.set(record);
    ackedCount++;
    lastAckAt = now;
    settled(record, now);
  }

  synchronized void failed(int record, String reason, long now) {
    failed++;
    if (firstFailure == null) { firstFailure = reason; }
    settled(record, now);
  }

  /**
   * Restarts the stall measurement when a node is killed, so that a slow cold start is not reported
   * as the failover time.
   */
  synchronized void killing(long now) {
    killed = true;
    killedAt = now;
    longestStallNanos = 0;
    Arrays.fill(progressAt, now);
  }

  /** Ends a partition's current stall because a record was acknowledged or has failed, and remembers the stall if it is the longest so far. */
  private void settled(int record, long now) {
    int partition = partitionOf(record);
    waiting[partition]--;
    long stall = now - progressAt[partition];
    if (stall > longestStallNanos) {
      longestStallNanos = stall;
      longestStallAt = progressAt[partition];
      longestStallPartition = partition;
    }
    progressAt[partition] = now;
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
  synchronized boolean isRecord(long record, int partition, byte[] value) {
    return record >= 0
        && record < sent
        && partitionOf((int) record) == partition
        && hashes[(int) record] == hash(value);
  }

  /** Returns the sequence numbers of the records that this partition has acknowledged. */
  synchronized BitSet acknowledgedOf(int partition) {
    BitSet own = new BitSet(sent);
    for (int i = acked.nextSetBit(0); i >= 0; i = acked.nextSetBit(i + 1)) {
      if (partitionOf(i) == partition) {
        own.set(i);
      }
    }
    return own;
  }

  synchronized int acked() {
    return ackedCount;
  }

  synchronized int sent() {
    return sent;
  }

  synchronized long failures() {
    return failed;
  }

  /** Returns the error of the first failed record, or null if none has failed. */
  synchronized @Nullable String firstFailure() {
    return firstFailure;
  }

  /** Returns the longest time in which a partition had outstanding records and acknowledged none. */
  synchronized long longestStallMillis() {
    return NANOSECONDS.toMillis(longestStallNanos);
  }

  /** Describes which partition had the longest stall, and when that stall began. */
  synchronized String longestStall() {
    if (longestStallNanos == 0) {
      return "no record waited";
    }
    return String.format(
        Locale.ROOT,
        "partition %d, from %,d ms after the %s",
        longestStallPartition,
        NANOSECONDS.toMillis(Math.max(0, longestStallAt - (killed ? killedAt : firstSendAt))),
        killed ? "kill" : "first record");
  }

  synchronized long recordsPerSecond() {
    double seconds = (lastAckAt - firstSendAt) / (double) SECONDS.toNanos(1);
    return seconds <= 0 ? 0 : Math.round(acked() / seconds);
  }
}
