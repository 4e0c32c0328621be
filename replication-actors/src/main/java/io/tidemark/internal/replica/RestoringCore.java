package io.tidemark.internal.replica;

import org.jspecify.annotations.Nullable;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static io.tidemark.internal.time.Deadlines.NEVER;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.internal.protocol.replica.BackupResponse.RestoreProgress;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.replica.model.PartitionView;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.throttle.CatchUpScheduler;
import io.tidemark.internal.retry.Backoff;
import io.tidemark.internal.retry.RequestIdGenerator;
import io.tidemark.internal.retry.RetryState;
import java.util.function.Supplier;

/**
 * The role in which a replica fills its log from a backup in the object store, while the partition
 * has no leader. It downloads the next part while the disk writes the previous one, and retries
 * failed reads with a backoff. Only a few replicas of a node restore at a time, which bounds their
 * memory usage.
 */
final class RestoringCore implements ReplicaRole.Active {

  private final LogWriter writer;
  private final CatchUpScheduler turns;
  private final Supplier<ReplicaInput.Disk> disk;
  private final RetryState reading;

  /**
   * The restore to read from. The first read opens its backup, and this field is null afterwards.
   */
  private @Nullable RestoreState source;

  private final Backoff pauseMs = new Backoff(50, 2_000);

  /** A downloaded event that waits for the previous write to finish; null if there is none. */
  private @Nullable LogEvent unwritten;

  private boolean complete;
  private boolean hasTurn;

  /** The last read, if it has failed. */
  private ReplicaInput.@Nullable BackupRead failed;

  RestoringCore(
      RestoreState source,
      LogWriter writer,
      CatchUpScheduler turns,
      Supplier<ReplicaInput.Disk> disk,
      RequestIdGenerator ids) {
    this.source = source;
    this.writer = writer;
    this.turns = turns;
    this.disk = disk;
    this.reading = new RetryState(ids);
  }

  /** Handles the result of a download: the next event to write, the end of the backup, or a failure, which is retried after a backoff. */
  void read(ReplicaInput.BackupRead read, ReplicaStep step) {
    if (!reading.awaits(read.requestId())) {
      return;
    }
    reading.end(step.now());
    if (read.failure() != null && failed == null) {
      step.add(
          ReplicaEffect.Report.warning("cannot read the backup, and retries: " + read.failure()));
      pauseMs.reset();
    }
    failed = read.failure() == null ? null : read;
    unwritten = read.event();
    complete = failed == null && unwritten == null;
    if (unwritten == null) {
      releaseTurn();
      reading.retryAt(step.now() + MILLISECONDS.toNanos(pauseMs.next()));
    }
    timePassed(step);
  }

  /** Returns how far the log has been restored, and why the last read failed, if it did. */
  RestoreProgress progress() {
    long end = writer.log().endOffset();
    boolean isWritten = complete && !writer.isBusy();
    if (failed != null && failed.failure() != null) {
      return new RestoreProgress(end, isWritten && !failed.lost(), failed.lost(), failed.failure());
    }
    return isWritten ? RestoreProgress.completeAt(end) : RestoreProgress.copyingAt(end);
  }

  @Override
  public void timePassed(ReplicaStep step) {
    if (unwritten != null && !writer.isBusy()) {
      writer.write(unwritten, step);
      unwritten = null;
    }
    if (mayRead() && reading.isDue(step.now())) {
      reading.retryAt(turns.opensAt(this, step.now()));
      hasTurn = reading.isDue(step.now());
      String full = disk.get().refusal();
      if (reading.isDue(step.now()) && full != null) {
        read(new ReplicaInput.BackupRead(reading.send(NEVER), null, full, false), step);
      } else if (reading.isDue(step.now())) {
        step.add(new ReplicaEffect.ReadBackup(reading.send(NEVER), source, writer.withInFlight()));
        source = null;
      }
    }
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
    return mayRead() ? reading.dueAt() : NEVER;
  }

  @Override
  public void persisted(LogEvent event, ReplicaStep step) {
    timePassed(step);
  }

  @Override
  public void answered(long requestId, ReplicaResponse response, ReplicaStep step) {}

  @Override
  public void viewChanged(PartitionView newer, ReplicaStep step) {}

  @Override
  public long highWatermark() {
    return writer.log().highWatermark();
  }

  /** Returns whether this is one of the few replicas of the node that may download their backups now. */
  boolean hasTurn() {
    return hasTurn;
  }

  /** Gives up the permission to download, so that another replica of the node can have it. */
  void releaseTurn() {
    hasTurn = false;
    turns.leave(this);
  }

  @Override
  public void end(CurrentLeader next, String reason, ReplicaStep step) {
    releaseTurn();
  }
}
