package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;

/**
 * Asks the leader of an internal topic's partition to send its high watermark to the in-sync
 * followers now, instead of with the next records or periodic update. A node sends this request
 * when a local read waits for an offset that its replica does not yet know to be committed.
 */
public record PushHighWatermarkRequest(PartitionId partition)
    implements ReplicaRequest<PushHighWatermarkResponse> {
  @Override
  public int leaderEpoch() {
    return -1;
  }

  @Override
  public PushHighWatermarkResponse errorResponse(
      ErrorCode error, FetchResponse.CurrentLeader currentLeader, String reason) {
    return new PushHighWatermarkResponse(error);
  }
}
