package io.tidemark.client;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/** A request to a consumer group has failed. */
public final class GroupException extends TidemarkException {

  GroupException(ErrorCode error, String groupId, String reason) {
    super(error, "%s: consumer group '%s': %s".formatted(error, groupId, reason));
  }
}
