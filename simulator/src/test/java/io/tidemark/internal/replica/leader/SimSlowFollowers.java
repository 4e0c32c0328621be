package io.tidemark.internal.replica.leader;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.replica.ReplicaCore;
import io.tidemark.internal.replication.PauseAwareTimer;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;

/** Builds a leader that treats slow followers wrongly, for a shell outside of this package. */
public final class SimSlowFollowers {
  public enum Mistake {
    KEPT,
    BELOW_MIN_ISR,
    NO_PROBATION,
    FIXED_LIMIT,
    OWN_PAUSE_COUNTS
  }

  private SimSlowFollowers() {}

  public static ReplicaCore with(
      Mistake mistake,
      int self,
      PartitionId partition,
      ReplicaSettings settings,
      ReplicationThrottle throttle) {
    return new ReplicaCore(self, partition, settings, throttle) {
      @Override
      public SlowFollowerDetector slowFollowers(InSyncReplicas isr) {
        return slow(mistake, isr, settings);
      }
    };
  }

  private static SlowFollowerDetector slow(
      Mistake mistake, InSyncReplicas isr, ReplicaSettings settings) {
    return new SlowFollowerDetector(isr, settings) {
      @Override
      int enough() {
        return switch (mistake) {
          case KEPT -> isr.view().state().replicas().size();
          case BELOW_MIN_ISR -> 2;
          default -> super.enough();
        };
      }

      @Override
      boolean isOnProbation(int replica) {
        return mistake != Mistake.NO_PROBATION && super.isOnProbation(replica);
      }

      @Override
      long limitNanos(int usualTimes) {
        return mistake == Mistake.FIXED_LIMIT
            ? settings.slowFollowerTimeMaxMs() * ReplicaSettings.NANOS_PER_MS
            : super.limitNanos(usualTimes);
      }

      @Override
      boolean isOver(PauseAwareTimer timer, long limit, long now) {
        boolean paused = now - timer.nextLook() >= limit * 3 / 4;
        return super.isOver(timer, limit, now) || (paused && mistake == Mistake.OWN_PAUSE_COUNTS);
      }
    };
  }
}
