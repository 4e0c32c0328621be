package io.tidemark.client;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/** A call of {@link BackupAdmin} failed. The message names the store, object or topic. */
public final class BackupException extends TidemarkException {

  BackupException(ErrorCode error, String reason) {
    super(error, error + ": " + reason);
  }
}
