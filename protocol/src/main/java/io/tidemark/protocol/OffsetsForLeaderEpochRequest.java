package io.tidemark.protocol;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;

/**
 * Requests the end offset of {@code epoch} in the leader's log: OffsetsForLeaderEpoch (KIP-101,
 * KIP-279).
 *
 * @param leaderEpoch the leader epoch that the sender knows
 */
public record OffsetsForLeaderEpochRequest(PartitionId partition, int leaderEpoch, int epoch)
    implements ReplicaRequest<OffsetsForLeaderEpochResponse> {
  @Override
  public Access access(String topic) {
    return Access.topic(Operation.DESCRIBE, topic);
  }

  @Override
  public OffsetsForLeaderEpochResponse refused(
      ErrorCode error, FetchResponse.CurrentLeader currentLeader, String reason) {
    return OffsetsForLeaderEpochResponse.failed(error);
  }
}
