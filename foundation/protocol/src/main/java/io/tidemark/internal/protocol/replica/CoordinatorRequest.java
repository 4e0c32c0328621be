package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;

/**
 * Addresses a {@link TransactionRequest} to a partition of {@code __transaction_state}. That
 * partition's leader passes it to the transaction coordinator on the same broker, so these requests
 * are routed like any other request to a replica.
 */
public record CoordinatorRequest(PartitionId partition, TransactionRequest body)
    implements ForwardedRequest<TransactionResponse> {
  @Override
  public int leaderEpoch() {
    return -1;
  }

  @Override
  public RequiredPermission requiredPermission(String topic) {
    return body.requiredPermission();
  }

  @Override
  public TransactionResponse errorResponse(
      ErrorCode error, CurrentLeader currentLeader, String reason) {
    return body.errorResponse(error.isRetriable() ? ErrorCode.NOT_COORDINATOR : error, reason);
  }
}
