package io.tidemark.cluster.internal.replica;

import io.tidemark.internal.partition.actor.PartitionReplica;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.storage.LocalStorage;
import io.tidemark.internal.text.EscapingLogger;
import java.util.List;
import org.slf4j.Logger;

/**
 * Finds the replicas whose logs are missing or incomplete when a node starts. The broker reports
 * them when it registers, so that the controller does not elect a replica that has lost
 * acknowledged records.
 */
public final class ReplicaDataLossCheck {
  private static final Logger LOG = EscapingLogger.of(ReplicaDataLossCheck.class);
  private static final int MAX_LOGGED = 20;

  private ReplicaDataLossCheck() {}

  /**
   * Returns the partitions whose logs were removed from the storage directory or may lack records.
   * The controller removes these replicas from the ISR, and they copy their logs again.
   *
   * @throws IllegalStateException if the quorum's log is missing, because this node could then vote
   *     twice in one epoch
   */
  public static List<PartitionId> findLostReplicas(LocalStorage storage, int brokerId) {
    List<String> missing = storage.directory().missingLogs();
    if (missing.contains(PartitionReplica.persistenceId(PartitionId.METADATA, brokerId))) {
      throw new IllegalStateException(
          "The log of the controller quorum is missing in %s. It had the votes of this node. Restore exactly this log, no older copy. Or delete everything in the directory: then the node copies its data from the other nodes"
              .formatted(storage.directory().path()));
    }
    List<PartitionId> lost = ReplicaFiles.parsePartitions(brokerId, missing);
    if (!lost.isEmpty()) {
      LOG.warn(
          "{} logs in {} were removed or are incomplete after a disk error. They are copied again"
              + " from other replicas. The first of them are {}",
          lost.size(),
          storage.directory().path(),
          lost.stream().limit(MAX_LOGGED).toList());
    }
    return lost;
  }
}
