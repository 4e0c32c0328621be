package io.tidemark.internal.record;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/**
 * Thrown when bytes from a client, another node or the disk are not a valid record batch, for
 * example because the checksum is wrong. The message gives the position or offset and the reason.
 */
public class CorruptRecordException extends TidemarkException {
  public CorruptRecordException(String message) {
    super(ErrorCode.CORRUPT_MESSAGE, message);
  }

  public CorruptRecordException(String message, Throwable cause) {
    super(ErrorCode.CORRUPT_MESSAGE, message, cause);
  }

  private CorruptRecordException(ErrorCode error, CorruptRecordException cause) {
    super(error, cause.getMessage(), cause);
  }

  /** The same fault in a batch whose checksum is right, so that its sender has made it. */
  CorruptRecordException asInvalid() {
    return new CorruptRecordException(ErrorCode.INVALID_RECORD, this);
  }

  static CorruptRecordException inBatch(long baseOffset, String reason, Throwable cause) {
    return new CorruptRecordException(
        "batch at offset %s: %s".formatted(baseOffset, reason), cause);
  }
}
