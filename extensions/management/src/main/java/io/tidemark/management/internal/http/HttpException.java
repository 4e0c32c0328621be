package io.tidemark.management.internal.http;

import akka.http.javadsl.model.StatusCode;
import org.jspecify.annotations.Nullable;

/**
 * Fails a request to the dashboard's API with a specific HTTP status. The message is returned to
 * the operator in the JSON response, so it should say what went wrong and what to do.
 */
final class HttpException extends RuntimeException {
  private final transient StatusCode status;

  HttpException(StatusCode status, @Nullable String message) {
    super(message);
    this.status = status;
  }

  StatusCode status() {
    return status;
  }
}
