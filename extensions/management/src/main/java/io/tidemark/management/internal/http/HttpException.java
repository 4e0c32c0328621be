package io.tidemark.management.internal.http;

import akka.http.javadsl.model.StatusCode;
import akka.http.javadsl.model.StatusCodes;
import org.jspecify.annotations.Nullable;

/**
 * Fails a request to the dashboard's API with a specific HTTP status. The message is returned to
 * the operator in the JSON response, so it should say what went wrong and what to do.
 */
final class HttpException extends RuntimeException {
  private final transient StatusCode status;
  private final boolean isRefusal;

  HttpException(StatusCode status, @Nullable String message) {
    this(status, message, /* isRefusal= */ false);
  }

  private HttpException(StatusCode status, @Nullable String message, boolean isRefusal) {
    super(message);
    this.status = status;
    this.isRefusal = isRefusal;
  }

  /** Creates an error with status 409 for a change that has certainly not been made. */
  static HttpException refusal(@Nullable String message) {
    return new HttpException(StatusCodes.CONFLICT, message, /* isRefusal= */ true);
  }

  boolean isRefusal() {
    return isRefusal;
  }

  StatusCode status() {
    return status;
  }
}
