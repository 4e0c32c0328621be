package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;

/**
 * The requests that the controller sends to a replica during a backup or a restore. For example,
 * the controller briefly pauses the leaders' high watermarks to get offsets that are consistent
 * across partitions, and then has the leaders upload their records up to those offsets. Only nodes
 * may send these requests.
 */
public sealed interface BackupRequest extends ReplicaRequest<BackupResponse> {

  /** Asks a leader for its {@link BackupResponse.LogOffsets}. */
  record DescribeLog(PartitionId partition, int leaderEpoch) implements BackupRequest {}

  /**
   * Makes a leader pause its high watermark and respond with its offsets. Appends and replication
   * continue.
   *
   * @param maxPauseMs the time after which the leader resumes by itself
   */
  record PauseCommits(PartitionId partition, int leaderEpoch, long maxPauseMs)
      implements BackupRequest {}

  /** Makes a leader respond with its offsets and leader epochs, and then end its pause. */
  record ResumeCommits(PartitionId partition, int leaderEpoch) implements BackupRequest {}

  /**
   * Makes a leader upload its records below {@code endOffset} as soon as it may. It responds at
   * once with its {@link BackupResponse.UploadProgress}.
   */
  record UploadRecords(PartitionId partition, int leaderEpoch, long endOffset)
      implements BackupRequest {}

  /** Asks a replica that is being restored for its {@link BackupResponse.RestoreProgress}. */
  record DescribeRestore(PartitionId partition, int leaderEpoch) implements BackupRequest {}

  @Override
  default BackupResponse errorResponse(
      ErrorCode error, CurrentLeader currentLeader, String reason) {
    return new BackupResponse.Failed(error, reason);
  }
}
