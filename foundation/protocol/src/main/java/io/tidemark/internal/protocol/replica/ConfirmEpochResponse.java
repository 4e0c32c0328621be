package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;

/**
 * A replica's response to a {@link ConfirmEpochRequest}.
 *
 * @param error FENCED_LEADER_EPOCH if the replica knows a newer epoch, and UNKNOWN_LEADER_EPOCH if
 *     it has not yet learned of the requested epoch
 * @param replicaId the broker ID of the confirming replica; −1 on an error
 * @param leaderEpoch the confirmed epoch; −1 on an error
 */
public record ConfirmEpochResponse(ErrorCode error, int replicaId, int leaderEpoch)
    implements ReplicaResponse {

  public static ConfirmEpochResponse failed(ErrorCode error) {
    return new ConfirmEpochResponse(error, -1, -1);
  }

  /**
   * Returns whether the given replica has confirmed the given epoch. An error never confirms
   * anything, because code that knows nothing of the replica's epoch can also reject a request.
   */
  public boolean confirms(int expectedReplicaId, int expectedEpoch) {
    return error == ErrorCode.NONE
        && replicaId == expectedReplicaId
        && leaderEpoch == expectedEpoch;
  }
}
