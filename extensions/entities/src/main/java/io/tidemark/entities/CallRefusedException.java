package io.tidemark.entities;

import akka.annotation.ApiMayChange;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/**
 * Signals that {@code EntityCalls}, which limits the requests in flight to sharded entities, has
 * rejected a request without sending it. The entity will never receive the request, so it is safe
 * to retry.
 *
 * <p>The error code is {@link ErrorCode#OVERLOADED}, {@link ErrorCode#REQUEST_TIMED_OUT} or {@link
 * ErrorCode#CLIENT_CLOSED}.
 */
@ApiMayChange
public final class CallRefusedException extends TidemarkException {
  CallRefusedException(ErrorCode error, String entityId, String reason) {
    super(error, "A request to entity '" + entityId + "' was not sent: " + reason);
  }

  /** Omits the stack trace, to keep rejections cheap under overload. */
  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
