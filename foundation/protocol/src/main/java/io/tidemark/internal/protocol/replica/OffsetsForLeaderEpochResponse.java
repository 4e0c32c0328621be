package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.EarlierProducers;

/**
 * Says where a leader epoch ends in the leader's log. A follower or consumer uses this to find the
 * offset at which its own history diverges from the leader's (KIP-101).
 *
 * @param epoch the highest epoch in the leader's log that is not above the requested one; −1 for
 *     none
 * @param endOffset the end offset of that epoch; −1 for none
 * @param logStartOffset the leader's log start offset
 * @param logEndOffset the leader's log end offset
 * @param producers the IDs of the producers that have written to the partition, for a follower that
 *     never received their batches. They are included only if the request has {@link
 *     OffsetsForLeaderEpochRequest#PRODUCERS} in place of an epoch
 */
public record OffsetsForLeaderEpochResponse(
    ErrorCode error,
    int epoch,
    long endOffset,
    long logStartOffset,
    long logEndOffset,
    EarlierProducers producers)
    implements ReplicaResponse {

  public OffsetsForLeaderEpochResponse(
      ErrorCode error, int epoch, long endOffset, long logStartOffset, long logEndOffset) {
    this(error, epoch, endOffset, logStartOffset, logEndOffset, EarlierProducers.UNKNOWN);
  }

  public OffsetsForLeaderEpochResponse with(EarlierProducers all) {
    return new OffsetsForLeaderEpochResponse(
        error, epoch, endOffset, logStartOffset, logEndOffset, all);
  }

  public static OffsetsForLeaderEpochResponse failed(ErrorCode error) {
    return new OffsetsForLeaderEpochResponse(error, -1, -1, -1, -1);
  }
}
