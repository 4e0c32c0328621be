package io.tidemark.bench.chaos.fault;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Faults that hit a healthy cluster together. The cluster recovers before the next episode. */
public record FaultEpisode(List<ChaosFault> faults) {
  /** Returns whether a majority stays healthy. A cut link counts for its first node. */
  public boolean hasOneSickNode() {
    return faults.stream().map(ChaosFault::node).distinct().count() <= 1;
  }

  /**
   * Returns how many of the nodes that ended had no reason to. A cut link is a reason for one of
   * its two ends, not for both.
   */
  public int healthyAmong(Set<Integer> ended) {
    Set<Integer> rest = new HashSet<>(ended);
    List<ChaosFault> reasons = faults.stream().filter(it -> it.kind().mayEndItsNode()).toList();
    reasons.stream().filter(it -> it.nodes().size() == 1).forEach(it -> rest.remove(it.node()));
    for (ChaosFault link : reasons) {
      if (link.nodes().size() > 1 && !rest.remove(link.node())) {
        rest.remove(link.peer());
      }
    }
    return rest.size();
  }

  @Override
  public String toString() {
    return faults.isEmpty()
        ? "no fault"
        : faults.stream().map(ChaosFault::toString).collect(Collectors.joining(" with "));
  }
}
