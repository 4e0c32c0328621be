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
 * Sees into a replica's core, and builds one with a mistake, for a shell outside of this package.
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

  /** The partition epoch by which this leader goes. */
  public static int partitionEpoch(ReplicaCore leader) {
    return leader.leading().inSyncReplicas().view().state().partitionEpoch();
  }

  /** Takes followers in that lack what an older leader may have committed. */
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

  /** Commits without the follower that it has just proposed. */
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

  /** Takes a proposal back as soon as one copy of it is rejected. */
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

  /** Answers with the latest offset without a question to anyone. */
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

  /** Believes that a follower lacks nothing before its log's start. */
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

  /** Leads and follows with a part of a cleaned log. */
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
