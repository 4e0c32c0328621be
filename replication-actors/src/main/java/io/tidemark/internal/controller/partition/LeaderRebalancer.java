package io.tidemark.internal.controller.partition;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Periodically moves each partition's leadership back to its preferred leader, the first replica in
 * its assignment. Preferred leaders are spread evenly, but failovers and restarts concentrate the
 * actual leaderships on a few brokers. It runs on the active controller.
 *
 * <p>A partition that was created while its preferred leader was starting does not wait for the
 * next periodic run. Its leadership moves about one second after that broker has joined the ISR.
 */
public final class LeaderRebalancer {
  /**
   * The maximum number of leaderships to move at once, because each move briefly interrupts a
   * partition's writes.
   */
  static final int MAX_MOVES = 100;

  /**
   * The maximum number of out-of-sync replicas that a broker may have and still get leaderships. A
   * broker with more is still opening its logs and catching up, which would delay its first writes
   * as a leader.
   */
  private static final int MAX_OUT_OF_SYNC_REPLICAS = 100;

  static final long NEXT_MOVES_NANOS = SECONDS.toNanos(1);

  private final long intervalNanos;
  private long nextRunNanos;

  /** When the next extra run is due, which moves only the leaderships of new partitions. */
  private long extraRunNanos = NEVER;

  public LeaderRebalancer(long intervalNanos, long nowNanos) {
    this.intervalNanos = intervalNanos;
    this.nextRunNanos = nowNanos + intervalNanos;
  }

  /** Schedules an extra run if a new partition's preferred leader has joined the ISR. */
  public void handleIsrChange(PartitionState state, long nowNanos) {
    if (awaitsFirstMove(state)) {
      extraRunNanos = Math.min(extraRunNanos, nowNanos + NEXT_MOVES_NANOS);
    }
  }

  /**
   * Returns whether the partition still has its first leader, although the preferred leader is
   * another replica that is now in sync.
   */
  private static boolean awaitsFirstMove(PartitionState state) {
    int preferred = state.replicas().get(0);
    return state.leaderEpoch() == 0
        && state.leader() != preferred
        && state.isr().contains(preferred);
  }

  /** Moves leaderships to their preferred leaders, if a periodic or extra run is due. */
  public void rebalanceIfDue(MetadataBatchBuilder changes, long nowNanos) {
    if (nowNanos >= nextRunNanos) {
      boolean isDone = moveLeaderships(changes, state -> true);
      nextRunNanos =
          nowNanos + (isDone ? intervalNanos : Math.min(NEXT_MOVES_NANOS, intervalNanos));
    } else if (nowNanos >= extraRunNanos) {
      boolean isDone = moveLeaderships(changes, LeaderRebalancer::awaitsFirstMove);
      extraRunNanos = isDone ? NEVER : nowNanos + NEXT_MOVES_NANOS;
    }
  }

  /** Counts the replicas that are catching up, by broker ID. */
  private static Map<Integer, Integer> countOutOfSyncReplicas(MetadataImage image) {
    Map<Integer, Integer> outOfSyncCounts = new HashMap<>();
    for (PartitionState state : image.partitions().values()) {
      if (state.isr().size() < state.replicas().size() && !state.isr().isEmpty()) {
        state.replicas().stream()
            .filter(id -> !state.isr().contains(id) && !state.offline().contains(id))
            .forEach(id -> outOfSyncCounts.merge(id, 1, Integer::sum));
      }
    }
    return outOfSyncCounts;
  }

  /**
   * Moves the selected partitions' leaderships towards their preferred leaders. Returns false if it
   * stopped at the limit of moves.
   */
  private static boolean moveLeaderships(
      MetadataBatchBuilder changes, Predicate<PartitionState> shouldMove) {
    Map<Integer, Integer> outOfSyncCounts = countOutOfSyncReplicas(changes.image());
    int moves = 0;
    for (Map.Entry<PartitionId, PartitionState> entry : changes.image().partitions().entrySet()) {
      PartitionId partition = entry.getKey();
      PartitionState state = entry.getValue();
      if (state.leader() == state.replicas().get(0) || !shouldMove.test(state)) {
        continue;
      }
      Optional<PartitionState> moved =
          changes
              .electionOf(partition)
              .electPreferred(state)
              .filter(
                  next ->
                      outOfSyncCounts.getOrDefault(next.leader(), 0) <= MAX_OUT_OF_SYNC_REPLICAS);
      moved.ifPresent(next -> changes.add(new PartitionChanged(partition, next)));
      if (moved.isPresent() && ++moves == MAX_MOVES) {
        return false;
      }
    }
    return true;
  }
}
