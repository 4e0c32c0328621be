package io.tidemark.internal.protocol;

import io.tidemark.common.ErrorCode;

/** The answer to a request whose decision has thrown an exception. */
public final class UnexpectedServerError {
  /** Not retriable, because a retry would carry the fault to the next node. */
  public static final ErrorCode ERROR = ErrorCode.UNKNOWN_SERVER_ERROR;

  private UnexpectedServerError() {}

  /** Without the exception's message, which may show the data of others. */
  public static String reasonOf(RuntimeException cause) {
    return "the node failed to decide this request (%s). Please report this bug of Tidemark, with the node's log"
        .formatted(cause.getClass().getSimpleName());
  }
}
