package io.tidemark.internal.controller.decision;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.UnexpectedServerError;
import io.tidemark.internal.protocol.controller.ControllerResponse.Failed;
import org.jspecify.annotations.Nullable;

/**
 * Creates the error responses with which the active controller rejects a request without changing
 * the metadata, either because the request cannot be granted or because handling it threw an
 * exception.
 */
public final class ControllerRejections {
  private ControllerRejections() {}

  /**
   * Creates the response that rejects a request with the given error.
   *
   * @param message what failed, for which object, and what to do; a format for {@link
   *     String#format}
   */
  public static Failed reject(ErrorCode error, String message, @Nullable Object... arguments) {
    return new Failed(error, message.formatted(arguments));
  }

  /** Returns the error response for a request whose handling threw an exception. */
  public static Failed fromException(RuntimeException fault) {
    return new Failed(UnexpectedServerError.ERROR, UnexpectedServerError.reasonOf(fault));
  }
}
