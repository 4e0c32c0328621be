package io.tidemark.internal.protocol.controller;

import io.tidemark.internal.protocol.PartitionId;
import java.util.List;

/**
 * Tells the controller how far a replica's log reaches, so that it can elect a leader for a
 * partition that has no in-sync replica (KIP-966).
 *
 * <p>A replica sends this report only while it knows that the partition has no leader. The report
 * therefore stays true for as long as its broker epoch and partition epoch are current. A leader
 * also sends it, but only so that the controller learns whether a topic has records.
 *
 * @param brokerEpoch the registration under which the replica runs
 * @param partitionEpoch the version of the partition's metadata that the replica knows
 * @param endOffset the offset after the last record
 * @param epochs the log's latest leader epochs, oldest first, and at most {@link #MAX_EPOCHS}. The
 *     last epoch has no records if this replica led it without writing any
 */
public record ReplicaLogEnd(
    PartitionId partition,
    int brokerId,
    long brokerEpoch,
    int partitionEpoch,
    long startOffset,
    long endOffset,
    List<EpochStart> epochs) {

  /** The maximum number of reported epochs, which makes the report fit into one message. */
  public static final int MAX_EPOCHS = 32;

  public static final int UNKNOWN_EPOCH = -1;

  /** A leader epoch, and the offset at which it begins in the log. */
  public record EpochStart(int epoch, long startOffset) {}

  public ReplicaLogEnd {
    epochs = List.copyOf(epochs.subList(Math.max(0, epochs.size() - MAX_EPOCHS), epochs.size()));
  }

  /** Returns the log's latest leader epoch, or {@link #UNKNOWN_EPOCH} if it has none. */
  public int lastEpoch() {
    return epochAt(endOffset);
  }

  /** Returns the leader epoch at this offset, or {@link #UNKNOWN_EPOCH} if it is not reported. */
  public int epochAt(long offset) {
    int epoch = UNKNOWN_EPOCH;
    for (EpochStart start : epochs) {
      if (start.startOffset() <= offset) {
        epoch = start.epoch();
      }
    }
    return epoch;
  }
}
