package io.tidemark.internal.protocol.replica;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;

/**
 * Asks one replica, leader or follower, to compact its log now. The replica responds when the
 * compaction pass has finished, which can take minutes. A pass that is already running does not
 * count if records have been appended since it began.
 *
 * @param leaderEpoch ignored, because each replica compacts its log independently of the leader
 */
public record CompactRequest(PartitionId partition, int leaderEpoch)
    implements ReplicaRequest<CompactResponse> {
  @Override
  public RequiredPermission requiredPermission(String topic) {
    return RequiredPermission.topic(Operation.ALTER, topic);
  }

  @Override
  public CompactResponse errorResponse(
      ErrorCode error, CurrentLeader currentLeader, String reason) {
    return new CompactResponse(error, reason, 0, 0, currentLeader);
  }
}
