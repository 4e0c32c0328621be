package io.tidemark.coordinator;

import io.tidemark.common.ErrorCode;
import io.tidemark.protocol.PartitionId;

/**
 * Connects a kind of state machine with its internal topic.
 *
 * @param <Q> type of requests
 * @param <A> type of answers
 * @param <R> type of records
 */
public interface CoordinatorKind<Q, A, R extends CoordinatorRecord> {
  String topic();

  /** The partition whose leader handles the request. */
  int partitionOf(Q request, int partitions);

  Coordinator<Q, A, R> create(PartitionId partition, int leaderEpoch);

  A refused(ErrorCode error, String reason);

  byte[] encode(R record);

  /**
   * @throws IllegalArgumentException when the bytes are not such a record
   */
  R decode(byte[] bytes);
}
