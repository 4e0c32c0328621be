package io.tidemark.simulation;

import io.tidemark.log.LogEvent.LogRestarted;
import io.tidemark.log.LogEvent.LogTruncated;
import io.tidemark.log.LogState;
import io.tidemark.protocol.PartitionId;
import io.tidemark.replica.ReplicaCore;
import io.tidemark.replica.SimReplica;
import io.tidemark.replication.ReplicaEffect;
import io.tidemark.replication.ReplicaEffect.Persist;
import io.tidemark.replication.ReplicaSettings;
import io.tidemark.replication.Throttle;

/** How a replica can miss that an unclean leader has other records. */
final class UncleanElectionMutants {
  private UncleanElectionMutants() {}

  /** A replica keeps the start of its log, although the new leader has other records before it. */
  static final class KeepLogStart extends Rules {
    @Override
    ReplicaCore replica(
        int self, PartitionId partition, ReplicaSettings settings, Throttle throttle) {
      return SimReplica.trustingAnyStart(self, partition, settings, throttle);
    }

    @Override
    void effect(ReplicaShell replica, ReplicaEffect effect) {
      LogState log = replica.log.state();
      boolean goesBack =
          effect instanceof Persist persist
              && persist.event() instanceof LogRestarted restarted
              && restarted.startOffset() < log.startOffset();
      super.effect(replica, goesBack ? new Persist(new LogTruncated(log.startOffset())) : effect);
    }
  }
}
