package io.tidemark.client.internal.transport;

import io.tidemark.internal.protocol.PartitionId;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The newest leader epoch of each partition that the client has received in metadata. Metadata with
 * an older epoch names a deposed leader, whose responses about offsets must be ignored (KIP-320).
 * All readers of a client share this object, so that a new reader does not use an older leader.
 */
public final class LastSeenLeaderEpochs {
  private final Map<PartitionId, Integer> newestEpochs = new ConcurrentHashMap<>();

  /**
   * Records a partition's leader epoch, unless a newer one is known. Pass −1 only to read the known
   * epoch.
   *
   * @return the newest known epoch
   */
  public int updateAndGet(PartitionId partition, int leaderEpoch) {
    return newestEpochs.merge(partition, leaderEpoch, Math::max);
  }
}
