package io.tidemark.bench.chaos;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Faults that hit a healthy cluster together. The cluster recovers before the next episode. */
record Episode(List<Fault> faults) {
  /** Returns whether a majority stays healthy. A cut link counts for its first node. */
  boolean hasOneSickNode() {
    return faults.stream().map(Fault::node).distinct().count() <= 1;
  }

  /**
   * Returns how many of the nodes that ended had no reason to. A cut link is a reason for one of
   * its two ends, not for both.
   */
  int healthyAmong(Set<Integer> ended) {
    Set<Integer> rest = new HashSet<>(ended);
    List<Fault> reasons = faults.stream().filter(it -> it.kind().mayEndItsNode()).toList();
    reasons.stream().filter(it -> it.nodes().size() == 1).forEach(it -> rest.remove(it.node()));
    for (Fault link : reasons) {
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
        : faults.stream().map(Fault::toString).collect(Collectors.joining(" with "));
  }
}
