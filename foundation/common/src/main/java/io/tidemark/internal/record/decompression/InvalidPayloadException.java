package io.tidemark.internal.record.decompression;

/** A compressed payload breaks the rule of its {@link PayloadFormat}. The message says how. */
public class InvalidPayloadException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  InvalidPayloadException(String reason) {
    super(reason);
  }

  static void require(boolean condition, String reason) {
    if (!condition) {
      throw new InvalidPayloadException(reason);
    }
  }
}
