package io.tidemark.internal.record;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when bytes from a client, another node or the disk are not a valid record batch, for
 * example because the checksum is wrong. The message gives the reason and, where known, the
 * position or offset.
 */
public class CorruptRecordException extends TidemarkException {
  public CorruptRecordException(String message) {
    super(ErrorCode.CORRUPT_MESSAGE, message);
  }

  public CorruptRecordException(String message, @Nullable Throwable cause) {
    super(ErrorCode.CORRUPT_MESSAGE, message, cause);
  }

  private CorruptRecordException(ErrorCode error, CorruptRecordException cause) {
    super(error, cause.getMessage(), cause);
  }

  /**
   * Returns this exception with the code {@code INVALID_RECORD}. Use it if the batch's checksum is
   * right, which shows that the sender built the batch wrongly.
   */
  CorruptRecordException asInvalid() {
    return new CorruptRecordException(ErrorCode.INVALID_RECORD, this);
  }

  static CorruptRecordException inBatch(long baseOffset, String reason, @Nullable Throwable cause) {
    return new CorruptRecordException(
        "batch at offset %s: %s".formatted(baseOffset, reason), cause);
  }
}
