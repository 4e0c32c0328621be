package io.tidemark.internal.protocol.replica;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.stream.StreamWalk;

/**
 * Requests the next page of a walk. Any replica answers it, because committed records never change.
 * One that has not committed the walk's offset answers OFFSET_NOT_AVAILABLE. If a link leads to no
 * record, the answer is OFFSET_OUT_OF_RANGE.
 */
public record ReadStreamRequest(PartitionId partition, StreamWalk walk)
    implements ReplicaRequest<ReadStreamResponse> {
  @Override
  public int leaderEpoch() {
    return -1;
  }

  @Override
  public RequiredPermission access(String topic) {
    return RequiredPermission.topic(Operation.READ, topic);
  }

  @Override
  public ReadStreamResponse refused(ErrorCode error, CurrentLeader leader, String reason) {
    return ReadStreamResponse.failed(error);
  }
}
