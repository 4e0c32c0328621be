package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;

/**
 * Requests to one replica, from clients, from other replicas of the partition and from its own
 * broker. To add a type of request, define it and its response, register both in {@code
 * wire.WireCodec}, and handle the request in {@code ReplicaCore} or in the leader or follower logic
 * that it calls.
 *
 * @param <A> type of the response
 */
public sealed interface ReplicaRequest<A extends ReplicaResponse> extends Request<A>
    permits FetchRequest,
        ProduceRequest,
        OffsetsForLeaderEpochRequest,
        ConfirmEpochRequest,
        WakeFollowerRequest,
        FetchProducersRequest,
        PushHighWatermarkRequest,
        ListOffsetsRequest,
        DeleteRecordsRequest,
        FetchSnapshotRequest,
        ForwardedRequest,
        WriteMarkerRequest,
        CompactRequest,
        BackupRequest,
        ReadStreamRequest,
        DescribeProducersRequest {

  PartitionId partition();

  /** Returns the leader epoch that the sender knows, or −1 if the request has none. */
  int leaderEpoch();

  /**
   * Returns the permission that the sender of this request needs. By default, that is the
   * permission that only nodes have. The requests that clients may send override this.
   *
   * @param topic name of the partition's topic; empty when unknown
   */
  default RequiredPermission requiredPermission(String topic) {
    return RequiredPermission.CLUSTER_ACTION;
  }

  /**
   * Creates the response that rejects this request, which has then had no effect.
   *
   * @param currentLeader the leader that the responding replica knows
   * @param reason a human-readable error message, which some types of response omit
   */
  A errorResponse(ErrorCode error, CurrentLeader currentLeader, String reason);

  @Override
  default A errorResponse(ErrorCode error, String reason) {
    return errorResponse(error, CurrentLeader.UNKNOWN, reason);
  }
}
