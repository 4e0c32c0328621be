/**
 * Decides when a replica compacts its log, and drives each compaction run between the replica's
 * other writes. The code that scans and rewrites the records is in {@code log.compaction}. Start
 * with {@code ReplicaCompactor}.
 */
package io.tidemark.internal.partition.compaction;
