package io.tidemark.client.internal;

import io.tidemark.common.ErrorCode;

/** No answer arrived in time, so the result of the request is unknown. */
public final class NoResponseException extends RuntimeException {
  private final ErrorCode error;

  NoResponseException(ErrorCode error, String message) {
    super(message);
    this.error = error;
  }

  /** REQUEST_TIMED_OUT, or BROKER_NOT_AVAILABLE when brokers run but cannot answer yet. */
  public ErrorCode error() {
    return error;
  }
}
