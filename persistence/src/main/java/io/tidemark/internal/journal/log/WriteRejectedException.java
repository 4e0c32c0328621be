package io.tidemark.internal.journal.log;

import java.io.IOException;

/**
 * The log rejected a write without attempting it. Nothing of the write is in the log, and it was
 * never acknowledged.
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
