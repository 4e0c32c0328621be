/**
 * Rebuilds the state of a replica's log from its files, and repairs damaged segments with record
 * batches from other replicas. A damaged log that must be replaced is quarantined instead of
 * deleted, because it may hold the last copy of some records. Start with {@code
 * ReplicaLogRepairer}.
 */
package io.tidemark.internal.journal.repair;
