package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;

/**
 * The leader's response to a {@link ProduceRequest} or a {@link WriteMarkerRequest}.
 *
 * @param baseOffset offset of the first record; −1 on an error
 * @param logStartOffset −1 on an error
 * @param currentLeader the leader that the responding replica knows
 * @param message why the write failed and what to do; empty on success
 * @param logAppendTimeMs the timestamp that the leader gave the records; −1 if they keep their own,
 *     and for a retry of a batch that was written before
 */
public record ProduceResponse(
    ErrorCode error,
    long baseOffset,
    long logStartOffset,
    FetchResponse.CurrentLeader currentLeader,
    String message,
    long logAppendTimeMs)
    implements ReplicaResponse {

  /** Creates a response without a log append time. */
  public ProduceResponse(
      ErrorCode error,
      long baseOffset,
      long logStartOffset,
      FetchResponse.CurrentLeader currentLeader,
      String message) {
    this(error, baseOffset, logStartOffset, currentLeader, message, -1);
  }

  public static ProduceResponse failed(
      ErrorCode error, int leaderId, int leaderEpoch, String message) {
    return new ProduceResponse(
        error, -1, -1, new FetchResponse.CurrentLeader(leaderId, leaderEpoch), message);
  }
}
