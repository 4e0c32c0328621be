package io.tidemark.common;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The base class of all exceptions of the API. The subclass says what has failed, and {@link
 * #error} says why.
 */
public abstract class TidemarkException extends RuntimeException {
  private final ErrorCode error;

  protected TidemarkException(ErrorCode error, String message) {
    super(message);
    this.error = error;
  }

  protected TidemarkException(ErrorCode error, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.error = error;
  }

  @Override
  public String getMessage() {
    return Objects.requireNonNullElse(super.getMessage(), error.name());
  }

  /** Returns the reason for the failure. Each code explains its consequences and the remedy. */
  public ErrorCode error() {
    return error;
  }
}
