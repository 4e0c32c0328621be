package io.tidemark.internal.broker.access;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a request waits for this broker to start leading a partition. After a topic is
 * created or a leader changes, clients and followers can learn of the new leader before its replica
 * has started, and even before its own broker has that metadata. If their requests were rejected,
 * they would back off for much longer than the start takes.
 *
 * @param lastLedEpoch returns the same as {@link BrokerApi#lastLedEpoch}
 * @param maxLeaderWaitNanos the longest wait for a new leader, which must first recover its log and
 *     store its leader epoch
 * @param maxMetadataWaitNanos the longest wait for a partition that is missing from this broker's
 *     metadata
 */
public record LeadershipWait(
    int brokerId,
    ToIntFunction<PartitionId> lastLedEpoch,
    long maxLeaderWaitNanos,
    long maxMetadataWaitNanos) {

  /**
   * Returns whether a request that has waited for the given time keeps waiting.
   *
   * @param partition null if the request names a topic that the image lacks
   */
  public boolean mustWait(MetadataImage image, @Nullable PartitionId partition, long waitedNanos) {
    PartitionState state = partition == null ? null : image.partition(partition);
    if (partition == null || state == null) {
      return waitedNanos < maxMetadataWaitNanos;
    }
    return waitedNanos < maxLeaderWaitNanos
        && state.leader() == brokerId
        && lastLedEpoch.applyAsInt(partition) < state.leaderEpoch();
  }
}
