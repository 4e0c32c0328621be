package io.tidemark.internal.protocol.replica;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;

/**
 * Deletes the records below an offset (KIP-107).
 *
 * @param leaderEpoch the leader epoch that the client knows; −1 for none
 * @param offset the new log start offset, not above the high watermark, or {@link #HIGH_WATERMARK}
 */
public record DeleteRecordsRequest(PartitionId partition, int leaderEpoch, long offset)
    implements ReplicaRequest<DeleteRecordsResponse> {

  /** The offset that deletes all committed records, as in Kafka's request of the same name. */
  public static final long HIGH_WATERMARK = -1;

  public boolean deletesAllCommitted() {
    return offset == HIGH_WATERMARK;
  }

  @Override
  public RequiredPermission requiredPermission(String topic) {
    return RequiredPermission.topic(Operation.DELETE, topic);
  }

  @Override
  public DeleteRecordsResponse errorResponse(
      ErrorCode error, FetchResponse.CurrentLeader currentLeader, String reason) {
    return DeleteRecordsResponse.failed(error, currentLeader);
  }
}
