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
        FetchProducerIdsRequest,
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

  /** The leader epoch that the sender knows; −1 for none. */
  int leaderEpoch();

  /**
   * The operation to authorize.
   *
   * @param topic name of the partition's topic; empty when unknown
   */
  RequiredPermission access(String topic);

  /**
   * The response when the request was rejected without any effect.
   *
   * @param currentLeader the leader that the answering replica knows
   * @param reason a text for people; some responses do not contain it
   */
  A refused(ErrorCode error, CurrentLeader currentLeader, String reason);

  @Override
  default A refused(ErrorCode error, String reason) {
    return refused(error, CurrentLeader.UNKNOWN, reason);
  }
}
