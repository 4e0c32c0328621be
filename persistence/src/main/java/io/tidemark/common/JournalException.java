package io.tidemark.common;

/**
 * A call of the replicated journal has failed. The message names the entity and the remedy. After
 * {@link ErrorCode#REQUEST_TIMED_OUT}, a write may be stored or not.
 */
public final class JournalException extends TidemarkException {
  public JournalException(ErrorCode error, String message) {
    super(error, message);
  }

  public JournalException(ErrorCode error, String message, Throwable cause) {
    super(error, message, cause);
  }
}
