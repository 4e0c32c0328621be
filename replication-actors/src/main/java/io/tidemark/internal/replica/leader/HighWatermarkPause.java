package io.tidemark.internal.replica.leader;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static io.tidemark.internal.time.Deadlines.NEVER;
import io.tidemark.internal.archive.format.LogRange;
import io.tidemark.internal.catalog.BackupManifest;
import io.tidemark.internal.protocol.replica.BackupResponse.LogOffsets;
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

  private static final long MAX_HOLD_MS = SECONDS.toMillis(20);

  private final LeaderCore leader;
  private final LogWriter writer;
  private long endsAt = NEVER;

  public HighWatermarkPause(LeaderCore leader, LogWriter writer) {
    this.leader = leader;
    this.writer = writer;
  }

  /** Pauses the high watermark. A repeated request does not extend the pause. */
  public void start(long maxPauseMs, long now) {
    long limit = Math.max(0, Math.min(maxPauseMs, MAX_HOLD_MS));
    endsAt = Math.min(endsAt, now + MILLISECONDS.toNanos(limit));
    leader.holdHighWatermark(true);
  }

  /** Ends the pause, and returns the given offsets with the leader epochs that belong to them. */
  public LogOffsets end(LogOffsets paused) {
    ByteBuffer epochs =
        BackupManifest.encode(LogRange.of(writer.log(), paused.highWatermark()).epochs());
    release();
    return paused.withEpochs(epochs);
  }

  /** Ends the pause if it has expired. */
  public void timePassed(long now) {
    if (now >= endsAt) {
      release();
    }
  }

  private void release() {
    endsAt = NEVER;
    leader.holdHighWatermark(false);
  }

  /** Returns when the current pause expires, or {@code NEVER} if there is none. */
  public long nextDeadline() {
    return endsAt;
  }
}
