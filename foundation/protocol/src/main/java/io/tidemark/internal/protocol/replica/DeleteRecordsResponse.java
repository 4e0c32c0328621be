package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;

/**
 * The leader's response to a {@link DeleteRecordsRequest}.
 *
 * @param logStartOffset the leader's new log start offset; its followers delete the records later.
 *     −1 on an error
 * @param currentLeader the leader that the responding replica knows
 */
public record DeleteRecordsResponse(
    ErrorCode error, long logStartOffset, FetchResponse.CurrentLeader currentLeader)
    implements ReplicaResponse {

  public static DeleteRecordsResponse failed(
      ErrorCode error, FetchResponse.CurrentLeader currentLeader) {
    return new DeleteRecordsResponse(error, -1, currentLeader);
  }
}
