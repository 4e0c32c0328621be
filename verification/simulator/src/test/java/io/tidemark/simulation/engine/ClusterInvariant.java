package io.tidemark.simulation.engine;

/**
 * The rules that the simulator checks with its view of all nodes, disks and clients. {@code
 * docs/internals/protocol.md} and {@code modules.md} state the rules in full, with their
 * exceptions. The checks that a single node runs in production are in the enum {@code Invariant}.
 */
public enum ClusterInvariant {
  // Replication

  /** Every in-sync replica has all records below any leader's high watermark. */
  COMMITTED_ON_ALL_IN_SYNC_REPLICAS,

  /** Every running member of the ISR or the ELR has all committed records. */
  ELECTABLE_REPLICAS_ARE_COMPLETE,

  /** The current leader has all committed and all acknowledged records. */
  LEADER_IS_COMPLETE,

  /**
   * Two logs are equal below their high watermarks, and up to any offset at which they have the
   * same leader epoch.
   */
  LOGS_MATCH,

  /** The leader waits for every replica that the controller considers in sync. */
  LEADER_WAITS_FOR_CONTROLLERS_ISR,

  /** A leader's high watermark lies within its log, and never decreases. */
  HIGH_WATERMARK_IS_VALID,

  /**
   * Consumers get the committed records at their offsets, and a latest offset that is not stale.
   */
  CONSUMERS_SEE_COMMITTED_LOG,

  /**
   * A client never returns to a topic that it has seen replaced, and sees the changes that it has
   * made itself.
   */
  CLIENT_METADATA_NEVER_GOES_BACK,

  /** Once a client's change of the metadata has completed, no copy of it takes effect. */
  COMPLETED_CHANGE_NEVER_REPEATS,

  /** Each leader epoch has at most one leader, and no kind of epoch decreases. */
  ONE_LEADER_PER_EPOCH,

  /**
   * The ISR and the ELR are disjoint subsets of the replicas, and the ISR has the leader and no
   * offline replica.
   */
  ISR_IS_WELL_FORMED,

  /**
   * Once a broker is fenced, it leaves all ISRs before any other decision about partitions or
   * brokers takes effect, even if the controller changes in between.
   */
  LARGE_CHANGES_ARE_COMPLETED,

  /**
   * A replica that may have lost records is in neither the ISR nor the ELR until it has caught up.
   */
  REPLICA_WITH_DATA_LOSS_IS_NOT_ELECTABLE,

  /** A replica with all committed records is removed only if another such replica is running. */
  LAST_RUNNING_COPY_IS_KEPT,

  /** A starting broker is unfenced only after the peers that are in service have reached it. */
  STARTING_BROKER_WAITS_FOR_ITS_PEERS,

  /** A log's list of leader epochs is strictly increasing, and agrees with the log's batches. */
  LEADER_EPOCHS_MATCH_BATCHES,

  /**
   * The controller quorum has at most one leader in each epoch, and never loses a committed record.
   */
  QUORUM_IS_SAFE,

  /** A log contains each of a producer's sequence numbers at most once, and in order. */
  PRODUCERS_ARE_IDEMPOTENT,

  /** Once all faults have ended, the cluster recovers within a bounded time. */
  CLUSTER_RECOVERS,

  /**
   * A node writes one event of a log at a time, runs no disk read twice at once, and reports,
   * serves and repairs the right batches.
   */
  LOG_ACCESS_IS_CORRECT,

  // Entity failover

  /** No node takes over the entities of a node whose lease is valid or can still be renewed. */
  NO_TAKEOVER_DURING_LEASE,

  /** With one fault at a time, no healthy node is shut down. */
  HEALTHY_NODES_STAY_UP,

  // Transactions

  /**
   * A {@code read_committed} consumer sees all records of a committed transaction, and none of any
   * other transaction.
   */
  TRANSACTIONS_ARE_ATOMIC,

  /**
   * The last stable offset follows the high watermark, and replicas agree on the aborts below it.
   */
  LAST_STABLE_OFFSET_IS_VALID,

  /**
   * Every transaction eventually ends, and none stays open after its coordinator has completed it.
   */
  TRANSACTIONS_END,

  /**
   * A transactional consume-transform-produce loop writes the output for each input record exactly
   * once.
   */
  PROCESSING_IS_EXACTLY_ONCE,

  // Compaction

  /** A compacted log has every committed value that no later record replaces. */
  COMPACTION_KEEPS_LATEST_VALUES,

  /**
   * The batches of a compacted log cover every offset, and the remaining records and their leader
   * epochs are unchanged.
   */
  COMPACTION_ALTERS_NO_RECORD,

  /** Every replica knows each producer's last batch and last transaction marker. */
  COMPACTION_KEEPS_PRODUCER_STATE,

  /**
   * Once all faults have ended, every compaction pass finishes, and no obsolete value outlives the
   * maximum compaction lag.
   */
  COMPACTION_FINISHES,

  // Retention

  /** Retention keeps a record for the retention time after both its timestamp and its append. */
  RETENTION_DELETES_NOTHING_EARLY,

  /**
   * A retention check leaves no record at the log's start that is more than a tenth overdue. Once
   * all faults have ended, every replica erases its deleted records.
   */
  RETENTION_DELETES_IN_TIME,

  // Backups

  /** A backup names the committed end offsets that all partitions had at the same instant. */
  BACKUP_SHOWS_ONE_INSTANT,

  /** The object store has the right records for every backup that has not expired. */
  ARCHIVE_KEEPS_NEEDED_RECORDS,

  /**
   * A restored cluster has everything that was committed at its backup, and satisfies all other
   * invariants.
   */
  RESTORE_IS_CORRECT,

  // Degraded disks

  /** A running process never returns to an older version of the cluster's metadata. */
  METADATA_NEVER_GOES_BACK,

  /**
   * A degraded disk takes neither the ISR below its minimum size nor the last in-sync replica
   * offline.
   */
  DEGRADED_DISK_KEEPS_MIN_ISR,

  /** A degraded disk delays writes only for a bounded time, and gets no node fenced. */
  DEGRADED_DISK_DELAY_IS_BOUNDED,

  /** The ISR shrinks only once for a degraded disk, and not at all for a short pause. */
  ISR_DOES_NOT_FLAP,

  // State machines

  /**
   * Each command and timer runs at most once, and a client's commands run in the order in which it
   * sent them.
   */
  COMMANDS_RUN_ONCE_IN_ORDER,

  /** A command's reply or error agrees with the committed log. */
  REPLIES_MATCH_LOG,

  /** A query sees a committed state that is recent enough for its consistency level. */
  QUERIES_ARE_CONSISTENT,

  /** All replicas compute the committed state of each state machine, within their memory limit. */
  STATE_MACHINE_REPLICAS_AGREE,

  /**
   * Once all faults have ended, all requests complete, all timers fire, and all replicas load their
   * state.
   */
  STATE_MACHINES_RECOVER,

  /** A completely built list contains exactly the state machines that meet its condition. */
  LISTS_MATCH_STATE,

  /** Once all faults have ended, no timer is lost or stays pending, and all lists are built. */
  PENDING_WORK_FINISHES,

  // Operations

  /**
   * A node never serves from an outdated copy of its data directory, and no current directory is
   * mistaken for such a copy.
   */
  STALE_DIRECTORY_IS_DETECTED,

  /** A node that is draining or has no storage is assigned no replica. */
  ONLY_ACTIVE_NODES_GET_REPLICAS,

  /** After a forced recovery, former voters that have heard of it elect no leader of their own. */
  NO_SECOND_QUORUM,

  /** Neither another cluster nor a copy of this cluster disturbs its voters or its backups. */
  CLUSTERS_ARE_ISOLATED,

  // Rolling upgrades

  /** No record is committed before the feature level that it needs. */
  RECORDS_RESPECT_FEATURE_LEVEL,

  /** Every registered node supports the cluster's feature level. */
  NODES_SUPPORT_FEATURE_LEVEL,

  /** A node's release is rejected only if it does not support the committed feature level. */
  COMPATIBLE_RELEASE_IS_ACCEPTED,

  // The replicated journal

  /** Each entity's sequence numbers and revisions are stored once, and in order. */
  JOURNAL_WRITES_ONCE_IN_ORDER,

  /** An acknowledged write or deletion is committed, and a rejected write is never committed. */
  JOURNAL_RESPONSES_MATCH_LOG,

  /** An entity's recovery finds its data as it was at some moment during the request. */
  JOURNAL_READS_ARE_LINEARIZABLE,

  /** Each replica's index equals what a scan of the uncompacted log would yield. */
  JOURNAL_INDEX_MATCHES_LOG,

  /** A query finds every write whose events were not deleted, and no write that was purged. */
  JOURNAL_QUERY_MATCHES_LOG,

  /** Once all faults have ended, all requests complete, and every entity can recover and write. */
  JOURNAL_RECOVERS,

  // Any simulation

  /**
   * Neither a node nor a checker throws an exception, as a node does when one of its own checks
   * fails.
   */
  NO_UNEXPECTED_EXCEPTION,

  /** A scripted scenario reaches the state for which it waits. */
  SCENARIO_MAKES_PROGRESS
}
