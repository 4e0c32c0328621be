package io.tidemark.client;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/**
 * The log does not have the requested offset, or no longer has it.
 *
 * <p>The error code is {@link ErrorCode#OFFSET_OUT_OF_RANGE}.
 */
public final class OffsetOutOfRangeException extends TidemarkException {
  private final long offset;

  OffsetOutOfRangeException(String topic, int partition, long offset) {
    super(
        ErrorCode.OFFSET_OUT_OF_RANGE,
        "%s-%s has no offset %s; find the available range with earliest() and latest(), and continue there"
            .formatted(topic, partition, offset));
    this.offset = offset;
  }

  /** Returns the requested offset, which is not in the log. */
  public long offset() {
    return offset;
  }
}
