package io.tidemark.internal.protocol.replica;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;

/**
 * Requests a partition's earliest or latest offset, or the offset for a timestamp (KIP-79).
 *
 * @param leaderEpoch the leader epoch that the client knows; −1 for none
 * @param timestamp only for {@link Position#AT_TIME}, in ms since the epoch
 */
public record ListOffsetsRequest(
    PartitionId partition,
    int leaderEpoch,
    Position position,
    long timestamp,
    IsolationLevel isolation)
    implements ReplicaRequest<ListOffsetsResponse> {
  /** A request that ignores transactions. */
  public ListOffsetsRequest(
      PartitionId partition, int leaderEpoch, Position position, long timestamp) {
    this(partition, leaderEpoch, position, timestamp, IsolationLevel.READ_UNCOMMITTED);
  }

  /** A position in the log. */
  public enum Position {
    EARLIEST,
    /**
     * The offset of the next record that readers will see, which is the high watermark or the last
     * stable offset.
     */
    LATEST,
    /** The first record with this timestamp or a later one. */
    AT_TIME,
    /** The first record that is on the disk, and not only in the object store (KIP-405). */
    EARLIEST_LOCAL
  }

  @Override
  public RequiredPermission access(String topic) {
    return RequiredPermission.topic(Operation.DESCRIBE, topic);
  }

  @Override
  public ListOffsetsResponse refused(
      ErrorCode error, FetchResponse.CurrentLeader currentLeader, String reason) {
    return ListOffsetsResponse.failed(error, currentLeader);
  }
}
