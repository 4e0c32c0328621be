package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;

/**
 * Says where a leader epoch ends in the leader's log. A follower or consumer uses this to find the
 * offset at which its own history diverges from the leader's (KIP-101).
 *
 * @param epoch the highest epoch in the leader's log that is not above the requested one; −1 for
 *     none
 * @param endOffset the end offset of that epoch; −1 for none
 * @param logStartOffset the leader's log start offset
 * @param logEndOffset the leader's log end offset
 */
public record OffsetsForLeaderEpochResponse(
    ErrorCode error, int epoch, long endOffset, long logStartOffset, long logEndOffset)
    implements ReplicaResponse {

  public static OffsetsForLeaderEpochResponse failed(ErrorCode error) {
    return new OffsetsForLeaderEpochResponse(
        error,
        /* epoch= */ -1,
        /* endOffset= */ -1,
        /* logStartOffset= */ -1,
        /* logEndOffset= */ -1);
  }
}
