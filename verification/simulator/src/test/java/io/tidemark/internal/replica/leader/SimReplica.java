package io.tidemark.internal.replica.leader;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.replica.ReplicaCore;
import io.tidemark.internal.replica.model.PartitionView;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.leader.LeaderCore;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import io.tidemark.internal.retry.RequestIdGenerator;
import java.util.Set;

/**
 * Exposes a leader's view of its in-sync replicas (ISR) to the simulator's invariant checks. It
 * lives in this package because that view is package-private.
 */
public final class SimReplica {
  private SimReplica() {}

  /** Returns whether the leader waits for this replica, because the controller may consider it in sync. */
  public static boolean isInMaximalIsr(ReplicaCore leader, int replica) {
    return leader.leading().inSyncReplicas().isInMaximalIsr(replica);
  }

  public static boolean isIsrPending(ReplicaCore leader) {
    return leader.leading().inSyncReplicas().isPending();
  }

  /** Returns the partition epoch of the latest partition state that this leader knows. */
  public static int partitionEpoch(ReplicaCore leader) {
    return leader.leading().inSyncReplicas().view().state().partitionEpoch();
  }

  
}
