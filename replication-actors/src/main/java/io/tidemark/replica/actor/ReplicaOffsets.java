package io.tidemark.replica.actor;

import io.tidemark.protocol.PartitionId;
import io.tidemark.replica.CompactionStatus;
import io.tidemark.replica.ReplicaCore;
import io.tidemark.replica.ReplicaStatus;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/** A replica's offsets for other threads. Its actor sets them without locks or allocation. */
final class ReplicaOffsets {
  private final AtomicLong start = new AtomicLong(-1);
  private final AtomicLong end = new AtomicLong(-1);
  private final AtomicLong highWatermark = new AtomicLong(-1);

  private final AtomicBoolean aheadOfLeader = new AtomicBoolean();
  private final AtomicReference<CompactionStatus> compaction =
      new AtomicReference<>(CompactionStatus.NONE);

  void update(ReplicaCore core) {
    if (core.log() != null) {
      start.setRelease(core.log().startOffset());
      end.setRelease(core.log().endOffset());
      highWatermark.setRelease(core.highWatermark());
      compaction.setRelease(core.compactionStatus());
      aheadOfLeader.setRelease(core.isAheadOfLeader());
    }
  }

  ReplicaStatus status(PartitionId partition, String failure, boolean damaged) {
    // First, so that it is not beyond the end.
    long committed = highWatermark.get();
    return new ReplicaStatus(
        partition,
        start.get(),
        end.get(),
        committed,
        failure,
        damaged,
        compaction.get(),
        aheadOfLeader.get());
  }
}
