package io.tidemark.internal.coordinator.group;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The records that a group reads. Each partition has the same number under every leader; a leader
 * that is elected uncleanly has other records from some offset on.
 */
final class SimulatedTopic {
  /** Behind the last record of each partition. */
  static final int END = 40;

  /** From which offset on the leader of each epoch has its own records. */
  private final Map<PartitionId, List<Integer>> starts = new HashMap<>();

  private List<Integer> startsOf(PartitionId partition) {
    return starts.computeIfAbsent(partition, key -> new ArrayList<>(List.of(0)));
  }

  int epoch(PartitionId partition) {
    return startsOf(partition).size() - 1;
  }

  void electUncleanly(PartitionId partition, int from) {
    startsOf(partition).add(from);
  }

  /** In which epoch a record was written that a leader has. */
  int epochOf(PartitionId partition, long offset, int leaderEpoch) {
    int epoch = leaderEpoch;
    while (startsOf(partition).get(epoch) > offset) {
      epoch--;
    }
    return epoch;
  }

  /** Where a reader goes on that comes to this leader: before the first record that is another. */
  CommittedOffset common(CommittedOffset at, int leaderEpoch) {
    long offset = at.offset();
    for (int epoch = at.leaderEpoch() + 1; epoch <= leaderEpoch; epoch++) {
      offset = Math.min(offset, startsOf(at.partition()).get(epoch));
    }
    return position(at.partition(), offset, leaderEpoch);
  }

  private CommittedOffset position(PartitionId partition, long offset, int leaderEpoch) {
    int lastEpoch = offset == 0 ? -1 : epochOf(partition, offset - 1, leaderEpoch);
    return new CommittedOffset(partition, offset, lastEpoch);
  }

  /** What is committed when all is read. */
  CommittedOffset end(PartitionId partition) {
    return position(partition, END, epoch(partition));
  }
}
