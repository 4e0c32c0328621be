package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import java.util.UUID;

/**
 * Requests a part of the metadata log's snapshot from the leader of the controller quorum
 * (KIP-630). A node sends this request when it lacks records that the leader has already deleted.
 *
 * @param directoryId the ID of the sender's storage directory
 * @param leaderEpoch the leader epoch that the sender knows
 * @param snapshotEnd end offset of the requested snapshot; −1 for the latest
 * @param snapshotEpoch epoch of that snapshot; −1 for the latest
 * @param position how many bytes of it the sender already has
 * @param maxBytes maximum size of the part
 */
public record FetchSnapshotRequest(
    int replicaId,
    UUID directoryId,
    int leaderEpoch,
    long snapshotEnd,
    int snapshotEpoch,
    long position,
    int maxBytes)
    implements ReplicaRequest<FetchSnapshotResponse> {

  /** Requests the leader's current snapshot from its beginning. */
  public static final long LATEST = -1;

  /** Only the metadata log has snapshots. */
  @Override
  public PartitionId partition() {
    return PartitionId.METADATA;
  }

  @Override
  public FetchSnapshotResponse errorResponse(
      ErrorCode error, FetchResponse.CurrentLeader currentLeader, String reason) {
    return FetchSnapshotResponse.failed(
        error, currentLeader.leaderId(), currentLeader.leaderEpoch());
  }
}
