package io.tidemark.internal.protocol.replica;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import java.util.List;

/**
 * Requests the producers that a partition's leader knows, to find hanging transactions (KIP-664).
 */
public record DescribeProducersRequest(PartitionId partition)
    implements ReplicaRequest<DescribeProducersResponse> {
  @Override
  public int leaderEpoch() {
    return -1;
  }

  @Override
  public RequiredPermission requiredPermission(String topic) {
    return RequiredPermission.topic(Operation.READ, topic);
  }

  @Override
  public DescribeProducersResponse errorResponse(
      ErrorCode error, CurrentLeader leader, String reason) {
    return new DescribeProducersResponse(error, List.of());
  }
}
