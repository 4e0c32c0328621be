package io.tidemark.client;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/**
 * A producer's request to begin, commit or abort a transaction was rejected or got no response.
 * After {@code PRODUCER_FENCED} all further transactions of the producer fail, too.
 *
 * <p>Expect these error codes:
 *
 * <ul>
 *   <li>The transaction cannot continue: {@link ErrorCode#TRANSACTION_ABORTABLE}, {@link
 *       ErrorCode#PRODUCER_FENCED}, {@link ErrorCode#INVALID_TXN_STATE}, {@link
 *       ErrorCode#INVALID_PRODUCER_ID_MAPPING}
 *   <li>Rejected requests: {@link ErrorCode#INVALID_TRANSACTION_TIMEOUT}, {@link
 *       ErrorCode#INVALID_REQUEST}, {@link ErrorCode#OVERLOADED}
 *   <li>Missing permissions: {@link ErrorCode#TRANSACTIONAL_ID_AUTHORIZATION_FAILED}, {@link
 *       ErrorCode#TOPIC_AUTHORIZATION_FAILED}, {@link ErrorCode#GROUP_AUTHORIZATION_FAILED}
 *   <li>A missing dependency: {@link ErrorCode#SERVICES_MISSING}
 *   <li>No result: {@link ErrorCode#REQUEST_TIMED_OUT}, {@link ErrorCode#CLIENT_CLOSED}
 * </ul>
 */
public final class TransactionException extends TidemarkException {
  TransactionException(ErrorCode error, String transactionalId, String reason) {
    super(error, "%s: transaction of '%s': %s".formatted(error, transactionalId, reason));
  }
}
