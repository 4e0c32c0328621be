package io.tidemark.client;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/**
 * A record was not acknowledged, and the producer has given up on it. Check {@link #mayBeWritten}
 * before you send the record again.
 *
 * <p>Expect these error codes:
 *
 * <ul>
 *   <li>Rejected records: {@link ErrorCode#MESSAGE_TOO_LARGE}, {@link ErrorCode#INVALID_RECORD},
 *       {@link ErrorCode#INVALID_TIMESTAMP}, {@link ErrorCode#INVALID_REQUEST}, {@link
 *       ErrorCode#CORRUPT_MESSAGE}
 *   <li>A wrong topic: {@link ErrorCode#UNKNOWN_TOPIC_OR_PARTITION}, {@link
 *       ErrorCode#INVALID_TOPIC_EXCEPTION}
 *   <li>Missing permissions: {@link ErrorCode#TOPIC_AUTHORIZATION_FAILED}, {@link
 *       ErrorCode#CLUSTER_AUTHORIZATION_FAILED}
 *   <li>Idempotence and transactions: {@link ErrorCode#OUT_OF_ORDER_SEQUENCE_NUMBER}, {@link
 *       ErrorCode#INVALID_PRODUCER_EPOCH}, {@link ErrorCode#INVALID_TXN_STATE}, {@link
 *       ErrorCode#TRANSACTION_ABORTABLE}
 *   <li>Limits: {@link ErrorCode#OVERLOADED}, {@link ErrorCode#MEMORY_FULL}
 *   <li>No result: {@link ErrorCode#REQUEST_TIMED_OUT}, {@link ErrorCode#CLIENT_CLOSED}
 * </ul>
 */
public sealed class ProducerException extends TidemarkException permits BufferExhaustedException {

  private final String topic;
  private final int partition;
  private final boolean mayBeWritten;

  ProducerException(
      ErrorCode error, String topic, int partition, boolean mayBeWritten, String reason) {
    super(
        error,
        "%s: a record for %s was not acknowledged: %s; it %s"
            .formatted(
                error,
                partition < 0 ? "topic " + topic : topic + "-" + partition,
                reason,
                mayBeWritten ? "may have been written" : "was not written"));

    this.topic = topic;
    this.partition = partition;
    this.mayBeWritten = mayBeWritten;
  }

  /** Returns the topic to which the record was sent. */
  public String topic() {
    return topic;
  }

  /** Returns the record's partition, or -1 if the producer had not chosen one yet. */
  public int partition() {
    return partition;
  }

  /** Returns whether the result is unknown. If so, sending the record again may write it twice. */
  public boolean mayBeWritten() {
    return mayBeWritten;
  }
}
