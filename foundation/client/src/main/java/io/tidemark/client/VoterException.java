package io.tidemark.client;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/**
 * A request to add or remove a voter of the controller quorum has failed.
 *
 * <p>Expect these error codes:
 *
 * <ul>
 *   <li>Rejected changes: {@link ErrorCode#DUPLICATE_VOTER}, {@link ErrorCode#VOTER_NOT_FOUND},
 *       {@link ErrorCode#BROKER_ID_NOT_REGISTERED}, {@link ErrorCode#INVALID_REQUEST}, {@link
 *       ErrorCode#CLUSTER_AUTHORIZATION_FAILED}
 *   <li>The cluster cannot accept the request yet: {@link ErrorCode#BROKER_NOT_AVAILABLE}, {@link
 *       ErrorCode#RESTORING}
 *   <li>No result, so the change may still take effect: {@link ErrorCode#REQUEST_TIMED_OUT}, {@link
 *       ErrorCode#CLIENT_CLOSED}
 * </ul>
 */
public final class VoterException extends TidemarkException {

  VoterException(ErrorCode error, int brokerId, String reason) {
    super(error, "%s: voter %s: %s".formatted(error, brokerId, reason));
  }
}
