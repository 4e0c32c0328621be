/**
 * The duties of a partition's leader, which {@code PartitionLeaderRole} combines. None of these
 * classes performs I/O.
 *
 * <p>Start with {@code PendingProduces}, which appends and acknowledges writes, and {@code
 * InSyncReplicas}, which decides when they are committed. {@code PartitionTransactions} and {@code
 * UnknownProducerPolicy} add checks for transactional and idempotent producers. {@code
 * SlowFollowerDetector} and {@code IdleFollowerNotifier} keep followers from delaying commits, and
 * {@code LeadershipCheck} keeps a deposed leader from serving stale offsets.
 *
 * <p>{@code LogStartOffsetTracker} applies retention, and {@code LeaderBackups} does the leader's
 * part in backups.
 */
package io.tidemark.internal.partition.leader;
