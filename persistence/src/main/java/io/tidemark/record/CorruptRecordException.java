package io.tidemark.record;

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

  static CorruptRecordException inBatch(long baseOffset, String reason, Throwable cause) {
    return new CorruptRecordException(
        "batch at offset %d: %s".formatted(baseOffset, reason), cause);
  }
}
