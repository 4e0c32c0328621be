package io.tidemark.internal.record;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/** A batch exceeds a size limit. The message names the size and the limit. */
public final class RecordTooLargeException extends TidemarkException {
  public RecordTooLargeException(String message) {
    super(ErrorCode.MESSAGE_TOO_LARGE, message);
  }
}
