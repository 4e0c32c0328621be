package io.tidemark.internal.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What one partition's replicas would hold, as numbers: who has all that was committed. */
final class ReplicaLogOracle {
  private static final long LOST = -1;

  private final Map<Integer, Long> endOffsets = new HashMap<>();
  private long trueHighWatermark;

  /** The leader commits a record, if its ISR is large enough; every member has it then. */
  void commit(PartitionState state, int minIsr) {
    if (state.leader() != PartitionState.NO_LEADER && state.isr().size() >= minIsr) {
      trueHighWatermark++;
      markCaughtUp(state.isr());
    }
  }

  void markCaughtUp(List<Integer> members) {
    members.forEach(id -> endOffsets.put(id, trueHighWatermark));
  }

  void loseRecords(int broker) {
    endOffsets.put(broker, LOST);
  }

  /**
   * Checks that the members of the ISR and the ELR have all committed records. An unclean election
   * starts another history.
   */
  void check(PartitionState state) {
    boolean leads = state.leader() != PartitionState.NO_LEADER;
    if (leads && state.recovering() && end(state.leader()) < trueHighWatermark) {
      trueHighWatermark++;
      markCaughtUp(List.of(state.leader()));
    }
    Set<Integer> complete = new HashSet<>(state.isr());
    complete.addAll(state.elr());
    for (int member : complete) {
      assertThat(end(member))
          .as(member + " lacks committed records: " + state)
          .isGreaterThanOrEqualTo(trueHighWatermark);
    }
  }

  private long end(int broker) {
    return endOffsets.getOrDefault(broker, 0L);
  }
}
