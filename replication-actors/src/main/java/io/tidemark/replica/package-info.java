/**
 * One replica of a partition as a pure core: its roles, produce requests, in-sync replicas and
 * retention. The decision when to clean a log, such as by compaction, belongs here; the rules
 * shared with the quorum are in {@code replication}. Start with {@code ReplicaCore}.
 */
package io.tidemark.replica;
