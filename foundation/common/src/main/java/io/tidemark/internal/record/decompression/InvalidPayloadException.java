package io.tidemark.internal.record.decompression;

import java.util.Objects;

/** A compressed payload breaks the rule of its {@link PayloadFormat}. The message says how. */
public class InvalidPayloadException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  InvalidPayloadException(String reason) {
    super(reason);
  }

  @Override
  public String getMessage() {
    return Objects.requireNonNull(super.getMessage());
  }

  static void require(boolean condition, String reason) {
    if (!condition) {
      throw new InvalidPayloadException(reason);
    }
  }
}
