package io.tidemark.internal.replica.leader;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.replica.ReplicaCore;
import io.tidemark.internal.replication.PauseAwareTimer;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;

/**
 * Builds partition leaders with a deliberate bug in {@link SlowFollowerDetector}, which removes
 * slow followers from the in-sync replicas so that they do not delay writes. The simulator must
 * detect each {@link Mistake}. The class lives in this package because it overrides package-private
 * methods.
 */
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
