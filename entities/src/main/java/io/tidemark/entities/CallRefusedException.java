package io.tidemark.entities;

import akka.annotation.ApiMayChange;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/**
 * {@code EntityCalls} has not sent a call, and never will. It is safe to repeat the call.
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
