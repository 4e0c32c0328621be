package io.tidemark.internal.protocol.replica;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;

/**
 * Asks where {@code epoch} ends in the leader's log, so that a follower or consumer can find the
 * offset at which its own history diverges (KIP-101, KIP-279). Two negative values of {@code epoch}
 * have other meanings: see {@link #PRODUCERS} and {@link #wakeUp}.
 *
 * @param leaderEpoch the leader epoch that the sender knows
 */
public record OffsetsForLeaderEpochRequest(PartitionId partition, int leaderEpoch, int epoch)
    implements ReplicaRequest<OffsetsForLeaderEpochResponse> {
  /**
   * A special epoch with which a follower asks for the producer IDs of the batches that it never
   * received.
   */
  public static final int PRODUCERS = -2;

  /**
   * Creates a leader's request that tells an idle follower to fetch again, instead of waiting
   * minutes for the response to its last fetch.
   */
  public static OffsetsForLeaderEpochRequest wakeUp(PartitionId partition, int leaderEpoch) {
    return new OffsetsForLeaderEpochRequest(partition, leaderEpoch, -1);
  }

  @Override
  public RequiredPermission access(String topic) {
    return epoch == PRODUCERS
        ? RequiredPermission.CLUSTER_ACTION
        : RequiredPermission.topic(Operation.DESCRIBE, topic);
  }

  @Override
  public OffsetsForLeaderEpochResponse refused(
      ErrorCode error, FetchResponse.CurrentLeader currentLeader, String reason) {
    return OffsetsForLeaderEpochResponse.failed(error);
  }
}
