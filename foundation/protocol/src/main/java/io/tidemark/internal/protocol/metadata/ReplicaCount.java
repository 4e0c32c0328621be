package io.tidemark.internal.protocol.metadata;

/**
 * The initial and the target replication factor of a topic. They let a topic that was created on a
 * small cluster gain replicas as nodes join. They do not apply to pinned partitions, whose replicas
 * an operator has chosen.
 *
 * @param initial the number of replicas at the topic's creation. Moving the replicas off a node in
 *     order to remove it never leaves fewer
 * @param wanted the controller adds replicas up to this number, when there are nodes for them
 */
public record ReplicaCount(int initial, int wanted) {
  /** The fewest replicas, and the fewest voters, with which any one node may fail. */
  public static final int MIN_FAULT_TOLERANT = 3;

  /** The most replicas that a partition may have. */
  public static final int MAX = 10;

  /** Keeps each partition at its current number of replicas. */
  public static final ReplicaCount FIXED = new ReplicaCount(Integer.MAX_VALUE, 0);

  /**
   * Returns how many replicas the partition still needs to reach the wanted number, once any
   * running reassignment has finished.
   */
  public int missingReplicas(PartitionState state) {
    return state.pinned() ? 0 : Math.max(0, wanted - targetSize(state));
  }

  /**
   * Returns the minimum number of replicas that the partition must keep when one of its nodes is
   * drained.
   */
  public int minReplicasAfterDrain(PartitionState state) {
    int replicaCount = targetSize(state);
    return state.pinned() || replicaCount > wanted ? replicaCount : Math.min(initial, replicaCount);
  }

  /**
   * Returns the number of replicas that the partition has once any running reassignment has
   * finished.
   */
  private static int targetSize(PartitionState state) {
    return state.replicas().size() - state.removing().size();
  }
}
