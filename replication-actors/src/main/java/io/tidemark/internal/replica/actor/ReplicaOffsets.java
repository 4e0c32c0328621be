package io.tidemark.internal.replica.actor;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.log.LogState;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.replica.ArchiveStatus;
import io.tidemark.internal.replica.ReplicaCore;
import io.tidemark.internal.replica.ReplicaStatus;
import io.tidemark.internal.replica.compaction.CompactionStatus;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Publishes a replica's offsets and health to other threads, so that monitoring can read them
 * without sending a message to the replica's actor. The actor updates them after every input, so
 * updates must be cheap, and use no locks.
 */
final class ReplicaOffsets {
  private final AtomicLong start = new AtomicLong(-1);
  private final AtomicLong end = new AtomicLong(-1);
  private final AtomicLong highWatermark = new AtomicLong(-1);
  private final AtomicLong bytes = new AtomicLong();

  private final AtomicBoolean aheadOfLeader = new AtomicBoolean();
  private final AtomicReference<CompactionStatus> compaction =
      new AtomicReference<>(CompactionStatus.NONE);

  private final AtomicLong localStart = new AtomicLong();
  private final AtomicReference<@Nullable String> archiveFailure = new AtomicReference<>();
  private final AtomicInteger ledEpoch = new AtomicInteger(-1);
  private final AtomicLong followersLagSince = new AtomicLong(Long.MAX_VALUE);
  private volatile @Nullable String readFailure;
  private volatile long readFailedAt;

  /**
   * Shows a failed read from the object store in the status for a minute. Returns false if an
   * earlier failure is still shown, so that the caller does not log every retry.
   */
  boolean remoteReadFailed(String reason) {
    boolean isNews = recentReadFailure() == null;
    if (isNews) {
      readFailedAt = System.nanoTime();
      readFailure = reason;
    }
    return isNews;
  }

  /** Returns why a read from the object store has failed within the last minute, or null if none has. */
  private @Nullable String recentReadFailure() {
    String reason = readFailure;
    return System.nanoTime() - readFailedAt < MINUTES.toNanos(1) ? reason : null;
  }

  /**
   * Returns the longest lag of a follower. It is computed on each call, because a silent follower's lag
   * grows even while the idle leader publishes no updates.
   */
  long followerLagMs() {
    return NANOSECONDS.toMillis(
        Math.max(0, DeadlineTimer.sinceOrigin() - followersLagSince.get()));
  }

  /** Returns the last epoch in which the replica has served as the leader, or −1 if it has not. */
  int ledEpoch() {
    return ledEpoch.get();
  }

  /** Publishes the core's current values. Only the replica's actor calls this. */
  void update(ReplicaCore core) {
    if (core.isLeader()) {
      ledEpoch.setRelease(core.leaderEpoch());
    }
    LogState log = core.log(); if (log != null) {
      start.setRelease(log.startOffset());
      // Publish this before the end offset, from which readers conclude that the log is recovered.
      localStart.setRelease(log.hasRemotePart() ? log.localStartOffset() : 0);
      end.setRelease(log.endOffset());
      followersLagSince.setRelease(core.followersLagSince());
      bytes.setRelease(log.liveBytes());
      highWatermark.setRelease(core.highWatermark());
      compaction.setRelease(core.compactionStatus());
      aheadOfLeader.setRelease(core.isAheadOfLeader());
      archiveFailure.setRelease(core.archiveFailure());
    }
  }

  /** Combines the published values with the log failure that the broker has recorded, if any. */
  ReplicaStatus status(PartitionId partition, @Nullable String failure, boolean damaged) {
    // Read the high watermark before the end offset, so that concurrent appends cannot make it
    // appear to be beyond the log's end.
    long committed = highWatermark.get();
    String upload = archiveFailure.get();
    return new ReplicaStatus(
        partition,
        start.get(),
        end.get(),
        committed,
        bytes.get(),
        failure,
        damaged,
        compaction.getAcquire(),
        aheadOfLeader.get(),
        new ArchiveStatus(localStart.get(), upload != null ? upload : recentReadFailure()));
  }
}
