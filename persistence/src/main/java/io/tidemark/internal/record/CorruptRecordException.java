package io.tidemark.internal.record;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/** Invalid or damaged bytes. The message names the place and the reason. */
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
