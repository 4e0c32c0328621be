package io.tidemark.internal.partition.model;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.wire.BrokerMessage;

/**
 * A message with which a partition replica's actor tells the broker actor on the same node that it
 * has started, stopped, received new metadata, or found a problem with its log or disk. The broker
 * needs these reports to restart and repair replicas, and to know when a log can be deleted.
 */
public sealed interface ReplicaNotice extends BrokerMessage.Local {
  /**
   * Tells the broker that this replica's log failed and the replica has stopped.
   *
   * @param ledEpoch the epoch in which it was the leader; −1 for none. It must not lead that epoch
   *     again
   * @param damaged whether the log has lost records
   */
  record ReplicaFailed(PartitionId partition, int ledEpoch, String reason, boolean damaged)
      implements ReplicaNotice {}

  /** Tells the broker that this replica runs, but some records in its log are unreadable. */
  record DamageFound(PartitionId partition, String reason) implements ReplicaNotice {}

  /** Tells the broker that this replica has started and recovered its log. */
  record ReplicaRecovered(PartitionId partition) implements ReplicaNotice {}

  /**
   * Tells the broker that this replica has stopped as requested, so its log can be deleted.
   *
   * @param wasAheadOfLeader whether the log has committed records that the partition's leader lacks
   */
  record ReplicaRemoved(PartitionId partition, boolean wasAheadOfLeader) implements ReplicaNotice {}

  /** Tells the broker that this leader's disk is much slower than those of its followers. */
  record DiskIsSlow() implements ReplicaNotice {}

  /** Tells the broker that the metadata has arrived. */
  record ViewReceived(PartitionId partition, PartitionView view) implements ReplicaNotice {}
}
