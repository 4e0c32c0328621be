package io.tidemark.chaos.fault;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * One step of the chaos test: up to two overlapping faults, or a node's death and the restarts
 * beside it, that are injected into a healthy cluster. The test waits for the cluster to recover
 * before the next episode, so that an outage can be attributed to these faults.
 */
public record FaultEpisode(List<ChaosFault> faults) {
  /** Returns whether at most one node is faulty. A network partition counts for its first node. */
  public boolean affectsAtMostOneNode() {
    return faults.stream().map(ChaosFault::node).distinct().count() <= 1
        && faults.stream().noneMatch(it -> it.kind() == FaultKind.CLIENT_PACKET_LOSS);
  }

  public boolean hasDeadNode() {
    return faults.stream().anyMatch(it -> it.kind() == FaultKind.DEAD_NODE);
  }

  /**
   * Returns how many of the given nodes shut down without a fault that justifies it. A network
   * partition between two nodes justifies the shutdown of one of them, but not of both.
   */
  public int countUnjustifiedExits(Set<Integer> exitedNodes) {
    Set<Integer> unjustified = new HashSet<>(exitedNodes);
    List<ChaosFault> justifyingFaults =
        faults.stream().filter(it -> it.kind().justifiesShutdown()).toList();
    justifyingFaults.stream()
        .filter(it -> it.affectedNodes().size() == 1)
        .forEach(it -> unjustified.remove(it.node()));
    for (ChaosFault link : justifyingFaults) {
      if (link.affectedNodes().size() > 1 && !unjustified.remove(link.node())) {
        unjustified.remove(link.peer());
      }
    }
    return unjustified.size();
  }

  @Override
  public String toString() {
    return faults.isEmpty()
        ? "no fault"
        : faults.stream().map(ChaosFault::toString).collect(Collectors.joining(" with "));
  }
}
