package io.tidemark.client.internal.core.producer;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.replica.CoordinatorRequest;

/**
 * An action that {@link TransactionCore} asks its actor to perform: sending a request, or reporting
 * that a transaction has begun or ended.
 */
public sealed interface TransactionEffect {
  /** Looks up the leaders of an internal topic. */
  record RequestMetadata(String topic) implements TransactionEffect {}

  record SendTransactionRequest(long requestId, int broker, CoordinatorRequest request)
      implements TransactionEffect {}

  record SendGroupRequest(long requestId, int broker, GroupRequest request)
      implements TransactionEffect {}

  /** The outcome of a begin, commit or abort. */
  sealed interface Result extends TransactionEffect {}

  /** A result with an error. */
  sealed interface Failure extends Result {
    ErrorCode error();

    String reason();
  }

  /** The transaction may write now. */
  record Begun(TransactionalProducer producer) implements Result {}

  record Committed() implements Result {}

  /**
   * The transaction was aborted, or could not begin.
   *
   * @param error NONE when the caller asked for the abort, and nothing else failed
   */
  record Aborted(ErrorCode error, String reason) implements Failure {}

  /** The commit may or may not have arrived. */
  record Unknown(ErrorCode error, String reason) implements Failure {}
}
