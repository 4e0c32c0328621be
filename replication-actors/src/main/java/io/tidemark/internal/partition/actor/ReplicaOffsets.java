package io.tidemark.internal.partition.actor;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.partition.ArchiveStatus;
import io.tidemark.internal.partition.ReplicaCore;
import io.tidemark.internal.partition.ReplicaStatus;
import io.tidemark.internal.partition.compaction.CompactionStatus;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.replication.ReadableRange;
import io.tidemark.internal.replication.ReplicaWait;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Publishes a replica's offsets and health to other threads, so that monitoring can read them
 * without sending a message to the replica's actor. The actor updates them after every input, so
 * updates must be cheap, and use no locks.
 */
final class ReplicaOffsets {
  private final AtomicLong startOffset = new AtomicLong(-1);
  private final AtomicLong endOffset = new AtomicLong(-1);
  private final AtomicLong highWatermark = new AtomicLong(-1);
  private final AtomicLong bytes = new AtomicLong();

  private final AtomicBoolean aheadOfLeader = new AtomicBoolean();
  private final AtomicReference<CompactionStatus> compaction =
      new AtomicReference<>(CompactionStatus.NONE);

  private final AtomicReference<@Nullable String> archiveFailure = new AtomicReference<>();
  private final AtomicReference<@Nullable ReplicaWait> waitsFor =
      new AtomicReference<>(ReplicaWait.of(ReplicaWait.Stage.LOG_RECOVERY));
  private final AtomicInteger lastLedEpoch = new AtomicInteger(-1);
  private final AtomicLong followersLagSinceNanos = new AtomicLong(Long.MAX_VALUE);
  private final ReadableRangeWatch readableRange = new ReadableRangeWatch();

  /**
   * Returns the longest lag of a follower. It is computed on each call, because a silent follower's
   * lag grows even while the idle leader publishes no updates.
   */
  long followerLagMs() {
    return NANOSECONDS.toMillis(
        Math.max(0, DeadlineTimer.nanosSinceOrigin() - followersLagSinceNanos.get()));
  }

  /** Returns the last epoch in which the replica has served as the leader, or −1 if it has not. */
  int lastLedEpoch() {
    return lastLedEpoch.get();
  }

  @Nullable ReplicaWait waitsFor() {
    return waitsFor.getAcquire();
  }

  long endOffset() {
    return endOffset.get();
  }

  ReadableRangeWatch readableRange() {
    return readableRange;
  }

  /** Publishes the core's current values. Only the replica's actor calls this. */
  void update(ReplicaCore core) {
    if (core.isLeader()) {
      lastLedEpoch.setRelease(core.leaderEpoch());
    }
    waitsFor.setRelease(core.waitsFor());
    LogState log = core.log();
    if (log != null) {
      startOffset.setRelease(log.startOffset());
      endOffset.setRelease(log.endOffset());
      followersLagSinceNanos.setRelease(core.followersLagSinceNanos());
      bytes.setRelease(log.liveBytes());
      highWatermark.setRelease(core.highWatermark());
      compaction.setRelease(core.compactionStatus());
      aheadOfLeader.setRelease(core.isAheadOfLeader());
      archiveFailure.setRelease(core.archiveFailure());
      readableRange.publish(
          new ReadableRange(
              core.leaderEpoch(),
              core.isLeader(),
              log.startOffset(),
              log.lastStableOffset(core.highWatermark()),
              core.highWatermark()));
    }
  }

  /** Combines the published values with the log failure that the broker has recorded, if any. */
  ReplicaStatus status(PartitionId partition, @Nullable String failure, boolean damaged) {
    // Read the high watermark before the end offset, so that concurrent appends cannot make it
    // appear to be beyond the log's end.
    long committed = highWatermark.get();
    return new ReplicaStatus(
        partition,
        startOffset.get(),
        endOffset.get(),
        committed,
        bytes.get(),
        failure,
        damaged,
        compaction.getAcquire(),
        aheadOfLeader.get(),
        new ArchiveStatus(archiveFailure.get()));
  }
}
