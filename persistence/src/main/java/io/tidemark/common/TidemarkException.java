package io.tidemark.common;

/**
 * The base of all exceptions of the API. The subclass says what has failed, and {@link #error} why.
 */
public abstract class TidemarkException extends RuntimeException {
  private final ErrorCode error;

  protected TidemarkException(ErrorCode error, String message) {
    super(message);
    this.error = error;
  }

  protected TidemarkException(ErrorCode error, String message, Throwable cause) {
    super(message, cause);
    this.error = error;
  }

  /** The reason, with Kafka's name and number. */
  public ErrorCode error() {
    return error;
  }
}
