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
 * Gives the simulator access to package-private parts of {@link ReplicaCore}. Some methods expose a
 * leader's view of its in-sync replicas (ISR) to the invariant checks. The others build replicas
 * with one deliberate bug each, to show that those checks detect it.
 */
public final class SimReplica {
  private SimReplica() {}

  /** Whether this leader counts the replica as one that the controller may believe in sync. */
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

  /** Adds followers to the ISR that lack records which an earlier leader may have committed. */
  public static ReplicaCore expandingWithoutEpochStart(
      int self, PartitionId partition, ReplicaSettings settings, ReplicationThrottle throttle) {
    return new ReplicaCore(self, partition, settings, throttle) {
      @Override
      public InSyncReplicas inSyncReplicas(PartitionView led, RequestIdGenerator ids) {
        return new InSyncReplicas(self, led, settings, ids) {
          @Override
          long joinsFrom(LeaderCore leader) {
            return 0;
          }
        };
      }
    };
  }

  /** Commits without waiting for a follower that it has asked the controller to add to the ISR. */
  public static ReplicaCore committingWithoutProposed(
      int self, PartitionId partition, ReplicaSettings settings, ReplicationThrottle throttle) {
    return new ReplicaCore(self, partition, settings, throttle) {
      @Override
      public InSyncReplicas inSyncReplicas(PartitionView led, RequestIdGenerator ids) {
        return new InSyncReplicas(self, led, settings, ids) {
          @Override
          boolean isInMaximalIsr(int replica) {
            return contains(replica);
          }
        };
      }
    };
  }

  /**
   * Forgets a proposed ISR change when it is rejected, although a duplicate may still be accepted.
   */
  public static ReplicaCore forgettingRefusedProposals(
      int self, PartitionId partition, ReplicaSettings settings, ReplicationThrottle throttle) {
    return new ReplicaCore(self, partition, settings, throttle) {
      @Override
      public InSyncReplicas inSyncReplicas(PartitionView led, RequestIdGenerator ids) {
        return new InSyncReplicas(self, led, settings, ids) {
          @Override
          public PartitionState answered(long id, ErrorCode error, PartitionState state, long now) {
            PartitionState accepted = super.answered(id, error, state, now);
            if (error == ErrorCode.INELIGIBLE_REPLICA) {
              adopt(view());
            }
            return accepted;
          }
        };
      }
    };
  }

  /**
   * Reports its latest offset without confirming with other replicas that it is still the leader.
   */
  public static ReplicaCore answeringUnconfirmed(
      int self, PartitionId partition, ReplicaSettings settings, ReplicationThrottle throttle) {
    return new ReplicaCore(self, partition, settings, throttle) {
      @Override
      public InSyncReplicas inSyncReplicas(PartitionView led, RequestIdGenerator ids) {
        return new InSyncReplicas(self, led, settings, ids) {
          @Override
          Set<Integer> electable() {
            return Set.of();
          }
        };
      }
    };
  }

  /** Treats a follower's log as complete even if it starts after the leader's. */
  public static ReplicaCore trustingAnyStart(
      int self, PartitionId partition, ReplicaSettings settings, ReplicationThrottle throttle) {
    return new ReplicaCore(self, partition, settings, throttle) {
      @Override
      public InSyncReplicas inSyncReplicas(PartitionView led, RequestIdGenerator ids) {
        return new InSyncReplicas(self, led, settings, ids) {
          @Override
          public boolean isComplete(int replica) {
            return true;
          }
        };
      }
    };
  }

  /**
   * Keeps an incomplete copy of a compacted log when its role changes, instead of discarding it.
   */
  public static ReplicaCore keepingHalfCopies(
      int self, PartitionId partition, ReplicaSettings settings, ReplicationThrottle throttle) {
    return new ReplicaCore(self, partition, settings, throttle) {
      @Override
      public boolean isDroppedBeforeRole(LogState log) {
        return false;
      }
    };
  }

  public static PartitionView with(PartitionView view, PartitionState state) {
    return view.with(state);
  }
}
