package io.tidemark.client;

import io.tidemark.common.ErrorCode;

/** No answer arrived in time, so the result of the request is unknown. */
final class Unanswered extends RuntimeException {
  private final ErrorCode error;

  Unanswered(ErrorCode error, String message) {
    super(message);
    this.error = error;
  }

  /** REQUEST_TIMED_OUT, or BROKER_NOT_AVAILABLE when brokers run but cannot answer yet. */
  ErrorCode error() {
    return error;
  }
}
