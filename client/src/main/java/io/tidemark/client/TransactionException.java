package io.tidemark.client;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/**
 * A transaction was refused or got no answer. After {@code PRODUCER_FENCED} all further
 * transactions of the producer fail, too.
 */
public final class TransactionException extends TidemarkException {
  TransactionException(ErrorCode error, String transactionalId, String reason) {
    super(error, "%s: transaction of '%s': %s".formatted(error, transactionalId, reason));
  }
}
