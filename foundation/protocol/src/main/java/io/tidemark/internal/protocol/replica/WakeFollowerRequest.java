package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;

/**
 * A leader's request to an idle follower to fetch again now. If a parked fetch or its response is
 * lost, the follower would otherwise wait for minutes, and delay commits meanwhile.
 *
 * @param leaderEpoch the epoch in which the sender leads
 */
public record WakeFollowerRequest(PartitionId partition, int leaderEpoch)
    implements ReplicaRequest<WakeFollowerResponse> {

  @Override
  public WakeFollowerResponse errorResponse(
      ErrorCode error, FetchResponse.CurrentLeader currentLeader, String reason) {
    return new WakeFollowerResponse(error);
  }
}
