package io.tidemark.internal.storage.log;

import java.io.IOException;

/**
 * Thrown when the local journal rejects a write before attempting it. Unlike after an I/O error,
 * the outcome is certain: no part of the write is in the log.
 */
public final class WriteRejectedException extends IOException {
  private static final long serialVersionUID = 1L;

  public WriteRejectedException(String message) {
    super(message);
  }

  public WriteRejectedException(String message, Throwable cause) {
    super(message, cause);
  }
}
