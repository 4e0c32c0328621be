package io.tidemark.controller;

import io.tidemark.common.PartitionState;
import io.tidemark.protocol.MetadataRecord.PartitionChanged;
import io.tidemark.protocol.PartitionId;
import java.util.Map;
import java.util.Optional;

/**
 * Periodically moves leaderships back to the preferred leaders. The creation of topics distributes
 * these evenly, but fail-overs and restarts concentrate leaderships on few brokers.
 */
final class LeaderBalance {
  /** Limits the moves at a time, because each one interrupts a partition's writes for a moment. */
  static final int MAX_MOVES = 100;

  static final long NEXT_MOVES_NANOS = 1_000_000_000;

  private final long intervalNanos;
  private long nextAt;

  LeaderBalance(long intervalNanos, long now) {
    this.intervalNanos = intervalNanos;
    this.nextAt = now + intervalNanos;
  }

  void step(Changes changes, long now) {
    if (now < nextAt) {
      return;
    }
    int moves = 0;
    for (Map.Entry<PartitionId, PartitionState> entry : changes.image().partitions().entrySet()) {
      PartitionId partition = entry.getKey();
      Optional<PartitionState> moved =
          changes.electionOf(partition).preferFirst(changes.image().partition(partition));
      if (moved.isPresent() && moves < MAX_MOVES) {
        changes.add(new PartitionChanged(partition, moved.get()));
        moves++;
      }
    }
    nextAt = now + (moves == MAX_MOVES ? Math.min(NEXT_MOVES_NANOS, intervalNanos) : intervalNanos);
  }
}
