package io.tidemark.internal.partition;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.internal.protocol.replica.BackupResponse.RestoreProgress;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.throttle.CatchUpScheduler;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import io.tidemark.internal.retry.Backoff;
import io.tidemark.internal.retry.RequestIdGenerator;
import io.tidemark.internal.retry.RetryState;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The role in which a replica fills its log from a backup in the object store, while the partition
 * has no leader. It downloads the next part while the disk writes the previous one, and retries
 * failed reads with a backoff. Only a few replicas of a node restore at a time, which bounds their
 * memory usage.
 *
 * <p>The partition's size is unknown until its objects are listed. A replica therefore begins with
 * one of the node's many small turns, and queues for one of the few large turns only if a read
 * reports that it needs one. It never has both.
 */
final class RestoringRole implements ReplicaRole.Active {

  private final LogWriter writer;
  private final ReplicationThrottle throttle;
  private final Supplier<ReplicaInput.DiskSpace> disk;
  private final RetryState pendingRead;

  /**
   * The restore to read from. The first read opens its backup, and this field is null afterwards.
   */
  private @Nullable RestoreState source;

  private final Backoff backoffMs = new Backoff(50, 2_000);

  /** A downloaded event that waits for the previous write to finish; null if there is none. */
  private @Nullable LogEvent unwritten;

  private boolean complete;
  private boolean hasTurn;
  private boolean needsLargeTurn;

  /** The last read, if it has failed. */
  private ReplicaInput.@Nullable BackupRead failedRead;

  RestoringRole(
      RestoreState source,
      LogWriter writer,
      ReplicationThrottle throttle,
      Supplier<ReplicaInput.DiskSpace> disk,
      RequestIdGenerator ids) {
    this.source = source;
    this.writer = writer;
    this.throttle = throttle;
    this.disk = disk;
    this.pendingRead = new RetryState(ids);
  }

  /**
   * Handles the result of a download: the next event to write, the end of the backup, the need for
   * a large turn, or a failure, which is retried after a backoff.
   */
  void handleBackupRead(ReplicaInput.BackupRead read, ReplicaStep step) {
    if (!pendingRead.awaitsResponse(read.requestId())) {
      return;
    }
    pendingRead.complete(step.now());
    if (read.failure() != null && failedRead == null) {
      step.add(
          ReplicaEffect.Report.warning("cannot read the backup, and retries: " + read.failure()));
      backoffMs.reset();
    }
    failedRead = read.failure() == null ? null : read;
    unwritten = read.event();
    complete = failedRead == null && unwritten == null && !read.needsLargeTurn();
    if (read.needsLargeTurn()) {
      releaseTurn();
      needsLargeTurn = true;
    } else if (unwritten == null) {
      releaseTurn();
      pendingRead.retryAt(step.now() + MILLISECONDS.toNanos(backoffMs.nextDelay()));
    }
    handleTimePassed(step);
  }

  /** Returns how far the log has been restored, and why the last read failed, if it did. */
  RestoreProgress progress() {
    long endOffset = writer.log().endOffset();
    if (failedRead != null && failedRead.failure() != null) {
      return new RestoreProgress(
          endOffset, /* complete= */ false, failedRead.lost(), failedRead.failure());
    }
    boolean isWritten = complete && !writer.isBusy();
    return isWritten ? RestoreProgress.completeAt(endOffset) : RestoreProgress.copyingAt(endOffset);
  }

  @Override
  public void handleTimePassed(ReplicaStep step) {
    if (unwritten != null && !writer.isBusy()) {
      writer.write(unwritten, step);
      unwritten = null;
    }
    if (mayRead() && pendingRead.isDue(step.now())) {
      pendingRead.retryAt(scheduler().requestTurn(this, step.now()));
      hasTurn = pendingRead.isDue(step.now());
      String diskFullReason = disk.get().rejectionReason();
      if (pendingRead.isDue(step.now()) && diskFullReason != null) {
        handleBackupRead(
            new ReplicaInput.BackupRead(
                pendingRead.beginAttempt(NEVER), null, diskFullReason, false),
            step);
      } else if (pendingRead.isDue(step.now())) {
        step.add(
            new ReplicaEffect.ReadBackup(
                pendingRead.beginAttempt(NEVER),
                source,
                writer.withInFlight(),
                /* isSmallTurn= */ !needsLargeTurn));
        source = null;
      }
    }
  }

  private CatchUpScheduler scheduler() {
    return needsLargeTurn ? throttle.largeRestores() : throttle.smallRestores();
  }

  /**
   * Returns whether the next read may begin. It may overlap only with an append, because the log's
   * state after any other write is not known in advance.
   */
  private boolean mayRead() {
    return !complete
        && unwritten == null
        && (!writer.isBusy() || writer.withInFlight().endOffset() > writer.log().endOffset());
  }

  @Override
  public long nextDeadline(long now) {
    return mayRead() ? pendingRead.nextSendAt() : NEVER;
  }

  @Override
  public void handlePersisted(LogEvent event, ReplicaStep step) {
    handleTimePassed(step);
  }

  @Override
  public void handleResponse(long requestId, ReplicaResponse response, ReplicaStep step) {}

  @Override
  public void handleViewChange(PartitionView newView, ReplicaStep step) {}

  @Override
  public long highWatermark() {
    return writer.log().highWatermark();
  }

  /**
   * Returns whether this is one of the few replicas of the node that may download their backups
   * now.
   */
  boolean hasTurn() {
    return hasTurn;
  }

  /** Gives up the permission to download, so that another replica of the node can have it. */
  void releaseTurn() {
    hasTurn = false;
    scheduler().releaseTurn(this);
  }

  @Override
  public void end(CurrentLeader nextLeader, String reason, ReplicaStep step) {
    releaseTurn();
  }
}
