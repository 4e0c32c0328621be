package io.tidemark.internal.protocol;

import io.tidemark.common.ErrorCode;

/**
 * Provides the error code and message that a client receives when handling its request has thrown
 * an unexpected exception, which indicates a bug in Tidemark.
 */
public final class UnexpectedServerError {
  /** Not retriable, because a retry would trigger the same bug on the next node. */
  public static final ErrorCode ERROR = ErrorCode.UNKNOWN_SERVER_ERROR;

  private UnexpectedServerError() {}

  /**
   * Returns the error text for the client. It omits the exception's message, which could reveal
   * other clients' data.
   */
  public static String reasonOf(RuntimeException cause) {
    return "the node failed to decide this request (%s). Please report this bug of Tidemark, with the node's log"
        .formatted(cause.getClass().getSimpleName());
  }
}
