package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.replica.BackupRequest;
import io.tidemark.internal.protocol.replica.BackupRequest.DescribeLog;
import io.tidemark.internal.protocol.replica.BackupRequest.DescribeRestore;
import io.tidemark.internal.protocol.replica.BackupRequest.PauseCommits;
import io.tidemark.internal.protocol.replica.BackupRequest.ResumeCommits;
import io.tidemark.internal.protocol.replica.BackupRequest.UploadRecords;
import io.tidemark.internal.protocol.replica.BackupResponse;
import io.tidemark.internal.protocol.replica.BackupResponse.LogOffsets;
import io.tidemark.internal.protocol.replica.BackupResponse.UploadProgress;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.leader.LeaderCore;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Does a partition leader's part in backups. It serves the requests with which the controller takes
 * a backup, and drives the leader's {@link Uploads} to the object store.
 *
 * <p>A backup must describe one consistent moment of all partitions. The controller therefore
 * pauses the high watermarks of all leaders together while it collects their offsets, and
 * afterwards asks each leader to upload the records below those offsets.
 *
 * <p>Invariant: a pause ends by itself after a timeout that the controller chooses, at most 20
 * seconds, so a failed controller cannot block commits indefinitely. If records were committed
 * after a pause expired, the controller sees that the high watermark has moved. Late, lost or
 * repeated requests can therefore make a backup attempt fail, but cannot make it inconsistent.
 */
public final class LeaderBackups {
  private static final long MAX_PAUSE_MS = SECONDS.toMillis(20);

  private final LeaderCore leader;
  private final InSyncReplicas isr;
  private final LogWriter writer;
  private final PendingProduces pendingProduces;
  private final @Nullable Uploads uploads;

  /** When the pause of the high watermark expires; {@code NEVER} while there is no pause. */
  private long pausedUntilNanos = NEVER;

  /**
   * Creates the backup duties of one leader epoch.
   *
   * @param uploadsFactory null if the node has no object store
   */
  public LeaderBackups(
      LeaderCore leader,
      InSyncReplicas isr,
      LogWriter writer,
      PendingProduces pendingProduces,
      Uploads.@Nullable Factory uploadsFactory) {
    this.leader = leader;
    this.isr = isr;
    this.writer = writer;
    this.pendingProduces = pendingProduces;
    this.uploads = uploadsFactory == null ? null : uploadsFactory.create(leader, writer);
  }

  /**
   * Carries out a request of the controller, and responds to it. The request may end a pause, so
   * the caller must advance the high watermark afterwards.
   */
  public void handleRequest(long token, BackupRequest request, ReplicaStep step) {
    if (request instanceof UploadRecords upload && uploads != null) {
      uploads.handleMissingRecords(upload.endOffset(), step.now());
      uploadUpTo(upload.endOffset(), step);
    }
    step.respond(token, execute(request, step.now()));
  }

  /**
   * Pauses or resumes commits if the request asks for it, and returns the response. It rejects the
   * request if this leader cannot yet be sure what is committed.
   */
  private BackupResponse execute(BackupRequest request, long now) {
    if (request instanceof DescribeRestore) {
      return request.errorResponse(
          ErrorCode.INVALID_REQUEST, "this replica leads, and reads no backup");
    } else if (!leader.knowsLatestOffset()) {
      return request.errorResponse(
          ErrorCode.OFFSET_NOT_AVAILABLE, "its new leader does not know yet what is committed");
    } else if (request instanceof UploadRecords) {
      return uploadProgress();
    } else if (isr.view().state().provisional()) {
      // This log may lack committed records, which the backup would then leave out.
      return request.errorResponse(
          ErrorCode.OFFSET_NOT_AVAILABLE,
          "its new leader's log has not been compared with another");
    } else if (request instanceof DescribeLog) {
      return logOffsets();
    } else if (request instanceof PauseCommits pause) {
      pauseCommits(pause.maxPauseMs(), now);
      return logOffsets();
    } else if (request instanceof ResumeCommits) {
      resumeCommits();
      return logOffsets().withEpochs(writer.log().epochs().encode());
    }
    throw new IllegalArgumentException("unknown backup request " + request);
  }

  /** Returns the log's current offsets, without its leader epochs. */
  private LogOffsets logOffsets() {
    return new LogOffsets(
        writer.log().startOffset(),
        writer.log().lastStableOffset(leader.highWatermark()),
        leader.highWatermark(),
        pendingProduces.endOffset(),
        isr.view().restore().sealed(),
        ByteBuffer.allocate(0));
  }

  // Pausing the high watermark

  /** Stops the high watermark from advancing. A repeated request does not extend the pause. */
  private void pauseCommits(long maxPauseMs, long now) {
    long pauseMs = Math.max(0, Math.min(maxPauseMs, MAX_PAUSE_MS));
    pausedUntilNanos = Math.min(pausedUntilNanos, now + MILLISECONDS.toNanos(pauseMs));
    leader.setHighWatermarkPaused(true);
  }

  private void resumeCommits() {
    pausedUntilNanos = NEVER;
    leader.setHighWatermarkPaused(false);
  }

  /** Ends the pause if it has expired. */
  public void handleTimePassed(long now) {
    if (now >= pausedUntilNanos) {
      resumeCommits();
    }
  }

  /** Returns when the pause expires or the uploads need attention, whichever comes first. */
  public long nextDeadline() {
    return uploads == null ? pausedUntilNanos : Math.min(pausedUntilNanos, uploads.nextDeadline());
  }

  // Uploads

  /** Returns the uploads of this leader epoch, or null if the node has no object store. */
  public @Nullable Uploads uploads() {
    return uploads;
  }

  /** Uploads the records below this offset without the usual delay, and whatever else is due. */
  public void uploadUpTo(long offset, ReplicaStep step) {
    if (uploads != null) {
      uploads.requestUpload(offset);
      uploads.maybeStartTask(isr.view().topic(), step);
    }
  }

  /**
   * Handles the result of an upload or listing, and returns whether the progress may have changed.
   */
  public boolean handleUploadResult(ReplicaInput.UploadResult result, ReplicaStep step) {
    if (uploads == null) {
      throw new IllegalStateException("a node without an object store has no uploads");
    }
    return uploads.handleResult(result, step);
  }

  /** Returns how far the log has been uploaded, and why uploads fail, if they do. */
  private UploadProgress uploadProgress() {
    long logStart = writer.log().startOffset();
    if (uploads == null) {
      String failure =
          "broker %s has no store; give all nodes tidemark.backup.url and the dependency tidemark-backup";
      return new UploadProgress(logStart, 0, failure.formatted(leader.self()));
    }
    return new UploadProgress(
        logStart, uploads.archivedOffset(), Objects.requireNonNullElse(uploads.failure(), ""));
  }
}
