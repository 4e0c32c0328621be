package io.tidemark.simulation.mutant;

import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.replica.ReplicaCore;
import io.tidemark.internal.replica.leader.SimReplica;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaEffect.Persist;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import io.tidemark.simulation.MutationPoints;
import io.tidemark.simulation.SimulatedReplica;

/**
 * A deliberate bug that lets a replica stay in sync after an unclean election although it lacks the
 * start of the new leader's log. Tests enable one {@link Mutant} at a time, to prove that the
 * simulator detects it.
 */
final class UncleanElectionMutants {
  private UncleanElectionMutants() {}

  /** A replica keeps the start of its log, although the new leader has other records before it. */
  static final class KeepLogStart extends MutationPoints {
    @Override
    public ReplicaCore replica(
        int self, PartitionId partition, ReplicaSettings settings, ReplicationThrottle throttle) {
      return SimReplica.trustingAnyStart(self, partition, settings, throttle);
    }

    @Override
    public void effect(SimulatedReplica replica, ReplicaEffect effect) {
      LogState log = replica.log.state();
      boolean goesBack =
          effect instanceof Persist persist
              && persist.event() instanceof LogRestarted restarted
              && restarted.startOffset() < log.startOffset();
      super.effect(replica, goesBack ? new Persist(new LogTruncated(log.startOffset())) : effect);
    }
  }
}
