package io.tidemark.client;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/**
 * A call of {@link BackupAdmin} failed. The message names the store, object or topic.
 *
 * <p>Expect these error codes:
 *
 * <ul>
 *   <li>Rejected requests: {@link ErrorCode#INVALID_REQUEST}, {@link ErrorCode#INVALID_CONFIG},
 *       {@link ErrorCode#INVALID_TOPIC_EXCEPTION}, {@link ErrorCode#TOPIC_ALREADY_EXISTS}, {@link
 *       ErrorCode#UNSUPPORTED_VERSION}, {@link ErrorCode#CLUSTER_AUTHORIZATION_FAILED}
 *   <li>A failure of the object store: {@link ErrorCode#KAFKA_STORAGE_ERROR}
 *   <li>No result: {@link ErrorCode#REQUEST_TIMED_OUT}, {@link ErrorCode#CLIENT_CLOSED}
 * </ul>
 */
public final class BackupException extends TidemarkException {

  BackupException(ErrorCode error, String reason) {
    super(error, error + ": " + reason);
  }
}
