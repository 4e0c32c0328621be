package io.tidemark.internal.replica.leader;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.archive.format.LogRange;
import io.tidemark.internal.catalog.BackupManifest;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.replica.BackupRequest;
import io.tidemark.internal.protocol.replica.BackupResponse;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.leader.LeaderCore;
import java.nio.ByteBuffer;

/**
 * Briefly stops a partition leader's high watermark from advancing while the controller collects
 * the offsets for a backup. Because all partitions are paused together, the offsets describe one
 * consistent moment.
 *
 * <p>The pause ends by itself after a timeout that the controller chooses, at most 20 seconds, so a
 * failed controller cannot block commits indefinitely. If records were committed after a pause
 * expired, the controller sees that the high watermark has moved. Late, lost or repeated requests
 * can therefore make a backup attempt fail, but cannot make it inconsistent.
 */
public final class HighWatermarkPause {

  private static final long MAX_HOLD_MS = 20_000;

  private final LeaderCore leader;
  private final LogWriter writer;
  private long endsAt = Long.MAX_VALUE;

  public HighWatermarkPause(LeaderCore leader, LogWriter writer) {
    this.leader = leader;
    this.writer = writer;
  }

  /**
   * @param endOffset see {@link BackupResponse}
   * @param uploadFailure empty for none
   */
  public BackupResponse answer(
      BackupRequest request, long endOffset, boolean sealed, String uploadFailure, long now) {
    if (request.kind() == BackupRequest.Kind.RESTORED) {
      return request.refused(ErrorCode.INVALID_REQUEST, "this replica leads, and reads no backup");
    }
    if (!leader.knowsLatest()) {
      return request.refused(
          ErrorCode.OFFSET_NOT_AVAILABLE, "its new leader does not know yet what is committed");
    }
    LogState log = writer.log();
    long end = leader.highWatermark();
    ByteBuffer epochs = ByteBuffer.allocate(0);
    if (request.kind() == BackupRequest.Kind.HOLD) {
      long limit = Math.max(0, Math.min(request.value(), MAX_HOLD_MS));
      endsAt = Math.min(endsAt, now + limit * ReplicaSettings.NANOS_PER_MS);
      leader.holdHighWatermark(true);
    } else if (request.kind() == BackupRequest.Kind.RELEASE) {
      epochs = BackupManifest.encode(LogRange.of(log, end).epochs());
      release();
    }
    return new BackupResponse(
        ErrorCode.NONE,
        uploadFailure,
        request.kind() == BackupRequest.Kind.UPLOAD ? log.localStartOffset() : log.startOffset(),
        log.lastStableOffset(end),
        end,
        endOffset,
        sealed,
        epochs);
  }

  public void timePassed(long now) {
    if (now >= endsAt) {
      release();
    }
  }

  private void release() {
    endsAt = Long.MAX_VALUE;
    leader.holdHighWatermark(false);
  }

  public long nextDeadline() {
    return endsAt;
  }
}
