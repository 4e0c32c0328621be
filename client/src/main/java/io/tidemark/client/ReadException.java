package io.tidemark.client;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/** A partition cannot be read, or a call did not finish within its time limit. */
public final class ReadException extends TidemarkException {

  ReadException(ErrorCode error, String topic, int partition) {
    this(error, topic, partition, "see the log of the partition's leader for the reason");
  }

  ReadException(ErrorCode error, String topic, int partition, String reason) {
    super(error, "%s: %s-%s cannot be read: %s".formatted(error, topic, partition, reason));
  }
}
