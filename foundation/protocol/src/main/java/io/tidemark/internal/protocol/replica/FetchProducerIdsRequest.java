package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;

/**
 * A follower's request for the IDs of the producers that have written to the partition. A follower
 * that began to copy the log after old batches were deleted cannot learn these IDs from its own
 * log, but needs them as a leader to tell a new producer from one whose batches it never received.
 *
 * @param leaderEpoch the leader epoch that the sender knows
 */
public record FetchProducerIdsRequest(PartitionId partition, int leaderEpoch)
    implements ReplicaRequest<FetchProducerIdsResponse> {

  @Override
  public FetchProducerIdsResponse errorResponse(
      ErrorCode error, FetchResponse.CurrentLeader currentLeader, String reason) {
    return FetchProducerIdsResponse.failed(error);
  }
}
