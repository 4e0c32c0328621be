package io.tidemark.client.internal.core.producer;

import java.nio.ByteBuffer;
import java.util.function.IntPredicate;

/**
 * Chooses partitions like Kafka's clients. Records with a key go to the partition that the key's
 * hash selects. Records without a key go to one partition until its batch is full or sent, and then
 * to the next (KIP-480).
 */
public final class Partitioner {
  private static final int SEED = 0x9747b28c;
  private static final int M = 0x5bd1e995;

  private int stickyPartition;

  /**
   * Creates the partitioner for one producer and topic.
   *
   * @param firstPartition the first partition for records without a key, from 0. It differs between
   *     producers, so that the records of many short-lived producers are distributed
   */
  Partitioner(int firstPartition) {
    this.stickyPartition = firstPartition;
  }

  /**
   * Returns whether the record may go to any partition, because it has neither a key nor an
   * explicit partition.
   */
  static boolean usesStickyPartition(OutgoingRecord record) {
    return record.key == null && record.partition < 0;
  }

  /**
   * Returns the record's explicit partition, or else the partition of its key, or else the current
   * sticky partition.
   */
  int choose(OutgoingRecord record, int partitionCount, IntPredicate isAvailable) {
    if (!usesStickyPartition(record)) {
      return requiredPartitionOf(record, partitionCount);
    }
    int current = stickyPartition % partitionCount;
    return isAvailable.test(current)
        ? current
        : advanceStickyPartition(partitionCount, isAvailable);
  }

  /** Returns the record's explicit partition, or else the partition of its key, or else −1. */
  public static int requiredPartitionOf(OutgoingRecord record, int partitionCount) {
    if (record.partition >= 0 || record.key == null) {
      return record.partition;
    }
    if (record.keyHash == 0) {
      record.keyHash = murmur2(record.key);
    }
    return partitionOfHash(record.keyHash, partitionCount);
  }

  /**
   * Returns the next partition for records without a key. It skips the partitions that are not
   * available, unless none is.
   */
  int advanceStickyPartition(int partitionCount, IntPredicate isAvailable) {
    int last = stickyPartition % partitionCount;
    for (int i = 1; i <= partitionCount; i++) {
      stickyPartition = (last + i) % partitionCount;
      if (isAvailable.test(stickyPartition)) {
        return stickyPartition;
      }
    }
    stickyPartition = (last + 1) % partitionCount;
    return stickyPartition;
  }

  /** Returns the partition of a serialized key. */
  public static int partitionOf(ByteBuffer key, int partitionCount) {
    return partitionOfHash(murmur2(key), partitionCount);
  }

  private static int partitionOfHash(int hash, int partitionCount) {
    return (hash & Integer.MAX_VALUE) % partitionCount;
  }

  /** Computes Austin Appleby's 32-bit MurmurHash2 of a key, with Kafka's seed. */
  public static int murmur2(ByteBuffer key) {
    int start = key.position();
    int length = key.remaining();
    int h = SEED ^ length;
    int position = start;
    for (; position + 4 <= start + length; position += 4) {
      int k =
          (key.get(position) & 0xff)
              | ((key.get(position + 1) & 0xff) << 8)
              | ((key.get(position + 2) & 0xff) << 16)
              | ((key.get(position + 3) & 0xff) << 24);
      k *= M;
      k ^= k >>> 24;
      h = (h * M) ^ (k * M);
    }
    int remaining = start + length - position;
    if (remaining > 0) {
      for (int i = remaining - 1; i >= 0; i--) {
        h ^= (key.get(position + i) & 0xff) << (8 * i);
      }
      h *= M;
    }
    h ^= h >>> 13;
    h *= M;
    return h ^ (h >>> 15);
  }
}
