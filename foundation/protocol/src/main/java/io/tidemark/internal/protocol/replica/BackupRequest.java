package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.record.encoding.NewerFormatException;

/**
 * An action that the controller asks a replica to perform during a backup or a restore. For
 * example, the controller briefly pauses the leaders' high watermarks to get offsets that are
 * consistent across partitions, and then has the leaders upload their records up to those offsets.
 *
 * @param value the maximum duration in ms if the request pauses the high watermark ({@code HOLD}),
 *     or the offset up to which to upload ({@code UPLOAD})
 */
public record BackupRequest(PartitionId partition, int leaderEpoch, Kind kind, long value)
    implements ReplicaRequest<BackupResponse> {

  /** What the replica does before it answers with its offsets. */
  public enum Kind {
    /** The leader does nothing. */
    DESCRIBE('d'),
    /** The leader pauses its high watermark. Appends and replication continue. */
    HOLD('h'),
    /** The leader also responds with its leader epochs, and then resumes its high watermark. */
    RELEASE('r'),
    /** The leader uploads its records below an offset as soon as it may. */
    UPLOAD('u'),
    /**
     * A replica that is being restored responds without an error once it has copied its whole
     * backup.
     */
    RESTORED('f');

    private final byte code;

    Kind(char code) {
      this.code = (byte) code;
    }

    public byte code() {
      return code;
    }

    public static Kind of(byte code) {
      for (Kind kind : values()) {
        if (kind.code == code) {
          return kind;
        }
      }
      throw NewerFormatException.ofKind("backup request", code);
    }
  }

  @Override
  public RequiredPermission access(String topic) {
    return RequiredPermission.CLUSTER_ACTION;
  }

  @Override
  public BackupResponse refused(ErrorCode error, CurrentLeader currentLeader, String reason) {
    return BackupResponse.of(error, reason, 0);
  }
}
