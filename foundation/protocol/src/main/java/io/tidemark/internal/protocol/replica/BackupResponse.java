package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import java.nio.ByteBuffer;

/**
 * A replica's response to a {@link BackupRequest}, with which the controller coordinates a backup
 * or a restore. A leader's response contains the current offsets of its log.
 *
 * @param message the reason for an error, or for a failed upload; otherwise empty
 * @param startOffset the log start offset or, in response to an upload request, the first offset on
 *     the leader's disk
 * @param endOffset the log end offset, including records that are still being written to disk. In
 *     response to an upload request, it is the end of the uploaded records
 * @param sealed whether the leader rejects writes because of a restore
 * @param epochs the encoded leader epochs below the high watermark. They are sent only when the
 *     controller ends the brief pause of commits during which it collects a backup's offsets
 */
public record BackupResponse(
    ErrorCode error,
    String message,
    long startOffset,
    long stableOffset,
    long highWatermark,
    long endOffset,
    boolean sealed,
    ByteBuffer epochs)
    implements ReplicaResponse {

  private static final int MAX_MESSAGE = 1_000;

  public BackupResponse {
    message = message.substring(0, Math.min(message.length(), MAX_MESSAGE));
  }

  /** The answer of a replica that does not lead. */
  public static BackupResponse of(ErrorCode error, String message, long endOffset) {
    return new BackupResponse(error, message, 0, 0, 0, endOffset, false, ByteBuffer.allocate(0));
  }

  public BackupResponse withEpochs(ByteBuffer others) {
    return new BackupResponse(
        error, message, startOffset, stableOffset, highWatermark, endOffset, sealed, others);
  }
}
