package io.tidemark.internal.partition.leader;

import io.tidemark.internal.partition.ReplicaCore;

/**
 * Exposes a leader's view of its in-sync replicas (ISR) to the simulator's invariant checks. It
 * lives in this package because that view is package-private.
 */
public final class SimReplica {
  private SimReplica() {}

  /**
   * Returns whether the leader waits for this replica, because the controller may consider it in
   * sync.
   */
  public static boolean isInMaximalIsr(ReplicaCore leader, int replica) {
    return leader.leaderRole().inSyncReplicas().isInMaximalIsr(replica);
  }

  public static boolean isIsrPending(ReplicaCore leader) {
    return leader.leaderRole().inSyncReplicas().hasPendingProposal();
  }

  /** Returns the partition epoch of the latest partition state that this leader knows. */
  public static int partitionEpoch(ReplicaCore leader) {
    return leader.leaderRole().inSyncReplicas().view().state().partitionEpoch();
  }
}
