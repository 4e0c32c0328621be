/**
 * Decides when a replica compacts its log, and drives each cleaning pass between the replica's
 * other writes. The cleaner itself is in {@code log.compaction}. Start with {@code
 * ReplicaCompactor}.
 */
package io.tidemark.internal.replica.compaction;
