package io.tidemark.bench.chaos;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * The replicas that have been in sync since a fault. On an overloaded machine, some follower is
 * always out for a moment because it was slow. So all replicas are never in sync at once.
 */
final class InSyncReplicaTracker {
  private final Map<String, Set<Integer>> brokersByPartition = new HashMap<>();

  /** Notes the in-sync replicas, and returns whether each replica has been among them. */
  boolean hasRecovered(String partition, Collection<Integer> replicas, Collection<Integer> isr) {
    Set<Integer> seen = brokersByPartition.computeIfAbsent(partition, it -> new HashSet<>());
    seen.addAll(isr);
    return seen.containsAll(replicas);
  }

  void forget() {
    brokersByPartition.clear();
  }
}
