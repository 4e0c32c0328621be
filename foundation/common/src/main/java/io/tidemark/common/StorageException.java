package io.tidemark.common;

/**
 * The storage directory cannot be used. The message names the directory and says what to do.
 *
 * <p>The error code is {@link ErrorCode#KAFKA_STORAGE_ERROR}.
 */
public final class StorageException extends TidemarkException {
  private static final long serialVersionUID = 1L;

  /** Creates an exception whose message names the directory and the remedy. */
  public StorageException(String message) {
    super(ErrorCode.KAFKA_STORAGE_ERROR, message);
  }

  /** Creates an exception that also has an underlying cause. */
  public StorageException(String message, Throwable cause) {
    super(ErrorCode.KAFKA_STORAGE_ERROR, message, cause);
  }
}
