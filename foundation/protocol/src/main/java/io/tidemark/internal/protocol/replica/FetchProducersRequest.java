package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;

/**
 * A follower's request for the sequence numbers and offsets of the producers' last batches before
 * its log's start. It cannot fetch these deleted batches, but as a leader it must recognize their
 * retries.
 *
 * @param leaderEpoch the leader epoch that the sender knows
 * @param afterProducerId the highest producer ID in the previous response, or −1
 */
public record FetchProducersRequest(
    PartitionId partition, int leaderEpoch, long logStartOffset, long afterProducerId)
    implements ReplicaRequest<FetchProducersResponse> {

  /** The number of producers in a response that is not the last. They take less than 80 KiB. */
  public static final int PAGE_SIZE = 500;

  @Override
  public FetchProducersResponse errorResponse(
      ErrorCode error, FetchResponse.CurrentLeader currentLeader, String reason) {
    return FetchProducersResponse.failed(error);
  }
}
