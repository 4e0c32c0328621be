/**
 * One replica of a partition, without actors, clocks or I/O. Depending on the metadata, the replica
 * leads, follows, or restores its log from a backup. The replication rules that it shares with the
 * controller quorum are in {@code replication}. Start with {@code ReplicaCore}.
 */
package io.tidemark.internal.replica;
