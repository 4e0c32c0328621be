package io.tidemark.client;

import io.tidemark.common.ErrorCode;

/**
 * A request to a cluster has failed. The subclass says which kind of request, and {@link #error}
 * why.
 */
public abstract class TidemarkException extends RuntimeException {
  private final ErrorCode error;

  TidemarkException(ErrorCode error, String message) {
    super(message);
    this.error = error;
  }

  /** The reason, with Kafka's name and number. */
  public ErrorCode error() {
    return error;
  }
}
