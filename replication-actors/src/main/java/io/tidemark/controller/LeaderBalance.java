package io.tidemark.controller;

import io.tidemark.common.PartitionState;
import io.tidemark.protocol.MetadataRecord.PartitionChanged;
import io.tidemark.protocol.PartitionId;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Periodically moves leaderships back to the preferred leaders. The creation of topics distributes
 * these evenly, but fail-overs and restarts concentrate leaderships on few brokers.
 *
 * <p>A partition that was created while its preferred leader was starting does not wait for the
 * interval. It moves a second after that broker is in sync.
 */
final class LeaderBalance {
  /** Limits the moves at a time, because each one interrupts a partition's writes for a moment. */
  static final int MAX_MOVES = 100;

  static final long NEXT_MOVES_NANOS = 1_000_000_000;

  private final long intervalNanos;
  private long nextAt;

  /** The time of a step for new partitions only. */
  private long earlyAt = Long.MAX_VALUE;

  LeaderBalance(long intervalNanos, long now) {
    this.intervalNanos = intervalNanos;
    this.nextAt = now + intervalNanos;
  }

  void isrChanged(PartitionState state, long now) {
    if (awaitsFirstMove(state)) {
      earlyAt = Math.min(earlyAt, now + NEXT_MOVES_NANOS);
    }
  }

  private static boolean awaitsFirstMove(PartitionState state) {
    int preferred = state.replicas().get(0);
    return state.leaderEpoch() == 0
        && state.leader() != preferred
        && state.isr().contains(preferred);
  }

  void step(MetadataBatchBuilder changes, long now) {
    if (now >= nextAt) {
      boolean isDone = move(changes, state -> true);
      nextAt = now + (isDone ? intervalNanos : Math.min(NEXT_MOVES_NANOS, intervalNanos));
    } else if (now >= earlyAt) {
      boolean isDone = move(changes, LeaderBalance::awaitsFirstMove);
      earlyAt = isDone ? Long.MAX_VALUE : now + NEXT_MOVES_NANOS;
    }
  }

  /** Returns false when it has reached the limit of moves. */
  private static boolean move(MetadataBatchBuilder changes, Predicate<PartitionState> shouldMove) {
    int moves = 0;
    for (Map.Entry<PartitionId, PartitionState> entry : changes.image().partitions().entrySet()) {
      PartitionId partition = entry.getKey();
      Optional<PartitionState> moved =
          changes.electionOf(partition).preferFirst(changes.image().partition(partition));
      if (moved.isPresent() && shouldMove.test(entry.getValue()) && moves < MAX_MOVES) {
        changes.add(new PartitionChanged(partition, moved.get()));
        moves++;
      }
    }
    return moves < MAX_MOVES;
  }
}
