package io.tidemark.chaos;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Remembers which replicas have been in their partition's in-sync replica set at least once since
 * the chaos test's last fault. The test cannot wait until all replicas are in sync at the same
 * moment, because on an overloaded host some follower is nearly always briefly behind.
 */
final class InSyncReplicaTracker {
  private final Map<String, Set<Integer>> brokersByPartition = new HashMap<>();

  /**
   * Records a partition's current ISR, and returns whether each of its replicas has been in the ISR
   * since the last fault.
   */
  boolean hasRecovered(String partition, Collection<Integer> replicas, Collection<Integer> isr) {
    Set<Integer> seen = brokersByPartition.computeIfAbsent(partition, it -> new HashSet<>());
    seen.addAll(isr);
    return seen.containsAll(replicas);
  }

  void reset() {
    brokersByPartition.clear();
  }
}
