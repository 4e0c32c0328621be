package io.tidemark.client;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/**
 * A request to a consumer group has failed.
 *
 * <p>Expect these error codes:
 *
 * <ul>
 *   <li>Rejected requests: {@link ErrorCode#INVALID_GROUP_ID}, {@link ErrorCode#INVALID_REQUEST},
 *       {@link ErrorCode#GROUP_AUTHORIZATION_FAILED}, {@link ErrorCode#TOPIC_AUTHORIZATION_FAILED}
 *   <li>The group's state: {@link ErrorCode#GROUP_ID_NOT_FOUND}, {@link ErrorCode#NON_EMPTY_GROUP},
 *       {@link ErrorCode#GROUP_SUBSCRIBED_TO_TOPIC}, {@link ErrorCode#ILLEGAL_GENERATION}, {@link
 *       ErrorCode#UNKNOWN_MEMBER_ID}
 *   <li>Limits: {@link ErrorCode#GROUP_MAX_SIZE_REACHED}, {@link
 *       ErrorCode#INVALID_COMMIT_OFFSET_SIZE}
 *   <li>A failure of the consumer: {@link ErrorCode#HANDLER_FAILED}, {@link
 *       ErrorCode#UNKNOWN_SERVER_ERROR}
 *   <li>A missing dependency: {@link ErrorCode#SERVICES_MISSING}
 *   <li>No result: {@link ErrorCode#REQUEST_TIMED_OUT}, {@link ErrorCode#CLIENT_CLOSED}
 * </ul>
 */
public final class GroupException extends TidemarkException {

  GroupException(ErrorCode error, String groupId, String reason) {
    super(error, "%s: consumer group '%s': %s".formatted(error, groupId, reason));
  }
}
