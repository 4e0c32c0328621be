package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;

/**
 * A leader's request to another replica of its partition to confirm that the leader's epoch is
 * still the newest one that the replica knows. A leader that was replaced without noticing could
 * otherwise serve stale reads.
 *
 * @param leaderEpoch the epoch in which the sender leads
 */
public record ConfirmEpochRequest(PartitionId partition, int leaderEpoch)
    implements ReplicaRequest<ConfirmEpochResponse> {

  @Override
  public ConfirmEpochResponse errorResponse(
      ErrorCode error, FetchResponse.CurrentLeader currentLeader, String reason) {
    return ConfirmEpochResponse.failed(error);
  }
}
