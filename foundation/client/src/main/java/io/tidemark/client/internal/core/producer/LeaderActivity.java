package io.tidemark.client.internal.core.producer;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks for each broker how many of a topic's partitions have a request in flight to it, and which
 * partitions have a lingering batch for it. A producer lets batches linger only behind a request,
 * and with hundreds of partitions it cannot afford to check all of them for each record or
 * response.
 *
 * <p>Invariant: each partition counts for one broker, in the state that was reported last.
 */
final class LeaderActivity {
  /** What a partition's queue is doing. */
  enum State {
    /** A batch has been sent, and has no result yet. */
    IN_FLIGHT,
    /** No batch is in flight, and the next batch waits only for its linger time. */
    LINGERING,
    /**
     * The queue is empty, is retrying, or waits for a leader, a producer ID or the end of a
     * backoff.
     */
    INACTIVE
  }

  private static final class Leader {
    final int id;
    final BitSet lingeringPartitions = new BitSet();
    int partitionsInFlight;

    Leader(int id) {
      this.id = id;
    }
  }

  private static final class Partition {
    Leader leader;
    State state = State.INACTIVE;

    Partition(Leader leader) {
      this.leader = leader;
    }
  }

  private final Map<Integer, Leader> leaders = new HashMap<>();
  private final List<Partition> partitions = new ArrayList<>();
  private int lingeringCount;

  /** Records a partition's current leader and state. */
  void update(int index, int leaderId, State state) {
    while (partitions.size() <= index) {
      partitions.add(new Partition(leaders.computeIfAbsent(leaderId, Leader::new)));
    }
    Partition partition = partitions.get(index);
    if (partition.state == state && partition.leader.id == leaderId) {
      return;
    }
    count(index, partition, -1);
    if (partition.leader.id != leaderId) {
      partition.leader = leaders.computeIfAbsent(leaderId, Leader::new);
    }
    partition.state = state;
    count(index, partition, 1);
  }

  private void count(int index, Partition partition, int change) {
    switch (partition.state) {
      case IN_FLIGHT -> partition.leader.partitionsInFlight += change;
      case LINGERING -> {
        partition.leader.lingeringPartitions.set(index, change > 0);
        lingeringCount += change;
      }
      case INACTIVE -> {}
    }
  }

  boolean isAnyLingering() {
    return lingeringCount > 0;
  }

  /** Returns the partitions whose batch lingers although no request is in flight to its leader. */
  BitSet lingeringForIdleLeaders() {
    BitSet found = new BitSet(0);
    for (Leader leader : leaders.values()) {
      if (leader.partitionsInFlight == 0) {
        found.or(leader.lingeringPartitions);
      }
    }
    return found;
  }
}
