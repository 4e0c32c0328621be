package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;

/** Carries a request to the transaction coordinator, through the leader of its partition. */
public record CoordinatorRequest(PartitionId partition, TransactionRequest body)
    implements ForwardedRequest<TransactionResponse> {
  @Override
  public int leaderEpoch() {
    return -1;
  }

  @Override
  public RequiredPermission access(String topic) {
    return body.access();
  }

  @Override
  public TransactionResponse refused(ErrorCode error, CurrentLeader currentLeader, String reason) {
    return body.refused(error.isRetriable() ? ErrorCode.NOT_COORDINATOR : error, reason);
  }
}
