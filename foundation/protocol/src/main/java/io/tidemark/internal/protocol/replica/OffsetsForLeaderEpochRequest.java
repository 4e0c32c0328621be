package io.tidemark.internal.protocol.replica;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;

/**
 * Asks where {@code epoch} ends in the leader's log, so that a follower or consumer can find the
 * offset at which its own history diverges (KIP-101, KIP-279).
 *
 * @param leaderEpoch the leader epoch that the sender knows
 * @param epoch the epoch whose end is requested
 */
public record OffsetsForLeaderEpochRequest(PartitionId partition, int leaderEpoch, int epoch)
    implements ReplicaRequest<OffsetsForLeaderEpochResponse> {

  @Override
  public RequiredPermission requiredPermission(String topic) {
    return RequiredPermission.topic(Operation.DESCRIBE, topic);
  }

  @Override
  public OffsetsForLeaderEpochResponse errorResponse(
      ErrorCode error, FetchResponse.CurrentLeader currentLeader, String reason) {
    return OffsetsForLeaderEpochResponse.failed(error);
  }
}
