/**
 * The logic of one replica of a partition. Depending on the cluster metadata, the replica leads
 * ({@code PartitionLeaderRole}), follows ({@code PartitionFollowerRole}), or restores its log from
 * a backup ({@code RestoringRole}).
 *
 * <p>{@code ReplicaCore} and its roles have no actor, clock or I/O. They receive inputs and return
 * effects, which {@code partition.actor} executes in production and the simulator executes in
 * tests.
 *
 * <p>Fetching, truncation and the high watermark are in {@code replication}, because the controller
 * quorum uses them too. This package and its subpackages add what only partitions need: produce
 * requests, in-sync replicas, transactions and retention in {@code partition.leader}, and log
 * compaction in {@code partition.compaction}. {@code ReplicaMaintenance} coordinates compaction
 * with the uploads for backups. Start with {@code ReplicaCore}.
 */
package io.tidemark.internal.partition;
