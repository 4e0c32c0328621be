package io.tidemark.internal.protocol.group;

import io.tidemark.internal.protocol.PartitionId;

/**
 * The committed position of a consumer group in a partition.
 *
 * @param offset offset of the first record that is not processed yet
 * @param leaderEpoch leader epoch of the last processed record; −1 when unknown (KIP-320)
 * @param metadata a text that the consumer stores with the offset, as in Kafka; empty if there is
 *     none
 */
public record CommittedOffset(
    PartitionId partition, long offset, int leaderEpoch, String metadata) {

  /** Creates an offset without metadata. */
  public CommittedOffset(PartitionId partition, long offset, int leaderEpoch) {
    this(partition, offset, leaderEpoch, "");
  }

  /**
   * Returns whether this position is further in the same partition. A higher leader epoch wins, not
   * a higher offset: after an unclean leader election, the log may end below the committed offset.
   */
  public boolean isBeyond(CommittedOffset other) {
    return leaderEpoch == other.leaderEpoch
        ? offset > other.offset
        : leaderEpoch > other.leaderEpoch;
  }

  /** Returns the later of two positions in the same partition, as defined by {@link #isBeyond}. */
  public static CommittedOffset laterOf(CommittedOffset one, CommittedOffset other) {
    return other.isBeyond(one) ? other : one;
  }
}
