package io.tidemark.client;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/** The voters of the controller quorum were not changed. */
public final class VoterException extends TidemarkException {

  VoterException(ErrorCode error, int brokerId, String reason) {
    super(error, "%s: voter %s: %s".formatted(error, brokerId, reason));
  }
}
