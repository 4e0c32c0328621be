package io.tidemark.management.internal.http;

import akka.http.javadsl.model.StatusCode;

/** A request that is not carried out. The message says why, and what to do. */
final class HttpException extends RuntimeException {
  private final transient StatusCode status;

  HttpException(StatusCode status, String message) {
    super(message);
    this.status = status;
  }

  StatusCode status() {
    return status;
  }
}
