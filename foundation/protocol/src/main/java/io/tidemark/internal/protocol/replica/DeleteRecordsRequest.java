package io.tidemark.internal.protocol.replica;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;

/**
 * Deletes the records below an offset (KIP-107).
 *
 * @param leaderEpoch the leader epoch that the client knows; −1 for none
 * @param offset the new log start offset, not above the high watermark; −1 for the high watermark
 */
public record DeleteRecordsRequest(PartitionId partition, int leaderEpoch, long offset)
    implements ReplicaRequest<DeleteRecordsResponse> {
  @Override
  public RequiredPermission access(String topic) {
    return RequiredPermission.topic(Operation.DELETE, topic);
  }

  @Override
  public DeleteRecordsResponse refused(
      ErrorCode error, FetchResponse.CurrentLeader currentLeader, String reason) {
    return DeleteRecordsResponse.failed(error, currentLeader);
  }
}
