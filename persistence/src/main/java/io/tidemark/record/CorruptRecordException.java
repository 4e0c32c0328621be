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
}
