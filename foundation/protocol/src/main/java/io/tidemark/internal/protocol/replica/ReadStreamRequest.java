package io.tidemark.internal.protocol.replica;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;

/**
 * Requests one page of a stream, that is, of the records with one key, such as an entity's events.
 * Each of these records links to the previous one, so the replica reads backwards along the links
 * instead of scanning the partition.
 *
 * <p>Any replica can respond, because committed records never change. The error is {@code
 * OFFSET_NOT_AVAILABLE} if the replica has not yet committed the starting offset, and {@code
 * OFFSET_OUT_OF_RANGE} if a link points to a record that does not exist.
 *
 * @param maxWaitMs if the read has not started after this time because the disk is busy, the
 *     replica drops it and responds with {@code OFFSET_NOT_AVAILABLE}. Repeating the request
 *     extends the time
 */
public record ReadStreamRequest(PartitionId partition, StreamWalk walk, int maxWaitMs)
    implements ReplicaRequest<ReadStreamResponse> {

  /**
   * Creates a request without a timeout for a caller on the replica's own node, which never gives
   * up waiting for the response.
   */
  public ReadStreamRequest(PartitionId partition, StreamWalk walk) {
    this(partition, walk, Integer.MAX_VALUE);
  }

  @Override
  public int leaderEpoch() {
    return -1;
  }

  @Override
  public RequiredPermission requiredPermission(String topic) {
    return RequiredPermission.topic(Operation.READ, topic);
  }

  @Override
  public ReadStreamResponse errorResponse(ErrorCode error, CurrentLeader leader, String reason) {
    return ReadStreamResponse.failed(error);
  }
}
