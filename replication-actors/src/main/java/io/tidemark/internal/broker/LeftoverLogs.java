package io.tidemark.internal.broker;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;

/**
 * Protects the logs of replicas that were removed while this broker was down. The controller has
 * confirmed the other copies when it removed such a replica, but they may have been lost since, and
 * after an outage the metadata still names a dead leader for a while.
 *
 * <p>Invariant: such a log is deleted only after the partition's leader has copied the metadata
 * beyond this broker's registration, which proves that it was running then.
 */
final class LeftoverLogs {
  /** The logs that were on the disk at the start, and whose replicas have not run since. */
  private final Set<PartitionId> neverStarted;

  LeftoverLogs(Collection<PartitionId> stored) {
    this.neverStarted = new HashSet<>(stored);
  }

  /** Notes that the replica has been started, or that its log is gone. */
  void forget(PartitionId partition) {
    neverStarted.remove(partition);
  }

  /** Returns whether the removal of a replica must wait. A forced recovery saves the log anyway. */
  boolean mustWait(PartitionId partition, MetadataImage image, long brokerEpoch) {
    PartitionState state = image.partition(partition);
    if (state == null || awaitsRecovery(state)) {
      return false;
    }
    if (state.leader() == PartitionState.NO_LEADER) {
      return true;
    }
    return neverStarted.contains(partition)
        && image.nodes().seenOffset(image.requireBroker(state.leader()).directoryId())
            <= brokerEpoch;
  }

  /**
   * Returns whether a removed replica's log may have records that the leader lacks. That is so if
   * the leader comes from an unclean election that this broker may have missed. It is also so
   * during a forced recovery, whose metadata may predate the reassignment that moved the partition
   * here.
   */
  boolean mayBeLastCopy(PartitionId partition, MetadataImage image) {
    PartitionState state = image.partition(partition);
    if (state == null) {
      return false;
    }
    boolean hasUncleanLeader =
        state.uncleanEpoch() > 0 && state.uncleanEpoch() == state.leaderEpoch();
    return awaitsRecovery(state) || (hasUncleanLeader && neverStarted.contains(partition));
  }

  private static boolean awaitsRecovery(PartitionState state) {
    return state.uncleanEpoch() > state.leaderEpoch();
  }
}
