package io.tidemark.internal.protocol.replica;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;

/**
 * Requests the end offset of {@code epoch} in the leader's log: OffsetsForLeaderEpoch (KIP-101,
 * KIP-279).
 *
 * @param leaderEpoch the leader epoch that the sender knows
 */
public record OffsetsForLeaderEpochRequest(PartitionId partition, int leaderEpoch, int epoch)
    implements ReplicaRequest<OffsetsForLeaderEpochResponse> {
  /** In place of an epoch: a follower asks for the producers of batches that it never had. */
  public static final int PRODUCERS = -2;

  /** From a leader to its follower. It asks about no epoch, and ends the wait of a parked fetch. */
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
