package io.tidemark.client;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/**
 * A request to fetch records, look up offsets or delete records in a partition has failed or timed
 * out.
 *
 * <p>Expect these error codes:
 *
 * <ul>
 *   <li>Rejected requests: {@link ErrorCode#UNKNOWN_TOPIC_OR_PARTITION}, {@link
 *       ErrorCode#UNKNOWN_TOPIC_ID}, {@link ErrorCode#TOPIC_AUTHORIZATION_FAILED}, {@link
 *       ErrorCode#OVERLOADED}
 *   <li>Unreadable data: {@link ErrorCode#KAFKA_STORAGE_ERROR}
 *   <li>No result in time, reported with the code of the last attempt: {@link
 *       ErrorCode#REQUEST_TIMED_OUT}, {@link ErrorCode#LEADER_NOT_AVAILABLE}, {@link
 *       ErrorCode#NOT_LEADER_OR_FOLLOWER}, {@link ErrorCode#OFFSET_NOT_AVAILABLE}
 * </ul>
 */
public final class ReadException extends TidemarkException {

  ReadException(ErrorCode error, String topic, int partition) {
    this(error, topic, partition, "see the log of the partition's leader for the reason");
  }

  ReadException(ErrorCode error, String topic, int partition, String reason) {
    super(error, "%s: %s-%s cannot be read: %s".formatted(error, topic, partition, reason));
  }
}
