package io.tidemark.internal.protocol.replica;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TransactionState;
import java.util.List;

/**
 * A transaction coordinator's responses to a {@link TransactionRequest}. A response is sent only
 * after the state that it reflects is committed, so a failover cannot undo a reported change.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
@JsonSubTypes({
  @JsonSubTypes.Type(value = TransactionResponse.Failed.class, name = "failed"),
  @JsonSubTypes.Type(value = TransactionResponse.Accepted.class, name = "accepted"),
  @JsonSubTypes.Type(value = TransactionResponse.Described.class, name = "described")
})
public sealed interface TransactionResponse extends ReplicaResponse {
  /** The request failed; {@code message} says why and what to do. */
  record Failed(ErrorCode error, String message) implements TransactionResponse {
    /**
     * Returns the error for a write whose partition could not be added to the transaction. Fencing
     * is reported as a non-fatal error, so that the producer aborts, and then learns whether it was
     * replaced or its transaction has timed out.
     *
     * @param retriableError the error that makes the producer repeat the write
     */
    public ErrorCode toWriteError(ErrorCode retriableError) {
      if (error.isRetriable()) {
        return retriableError;
      }
      return error == ErrorCode.PRODUCER_FENCED ? ErrorCode.INVALID_PRODUCER_EPOCH : error;
    }
  }

  /**
   * The request succeeded. The producer uses this ID and epoch from now on.
   *
   * @param transaction the number of the id's latest transaction, from 1
   * @param mayHaveAborted whether a transaction may have been aborted in this producer epoch. Only
   *     then can a delayed batch of an earlier transaction still have the next sequence number
   */
  record Accepted(
      ErrorCode error,
      long producerId,
      short producerEpoch,
      int coordinatorEpoch,
      long transaction,
      boolean mayHaveAborted)
      implements TransactionResponse {}

  record Described(ErrorCode error, List<Description> transactions)
      implements TransactionResponse {}

  /**
   * The producer and the latest transaction of one transactional ID.
   *
   * @param startedMs when the last transaction began, in ms since the epoch; −1 for none
   */
  record Description(
      String transactionalId,
      long producerId,
      short producerEpoch,
      TransactionState state,
      int timeoutMs,
      long startedMs,
      List<PartitionId> partitions) {}
}
