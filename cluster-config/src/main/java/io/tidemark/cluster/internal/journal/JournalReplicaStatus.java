package io.tidemark.cluster.internal.journal;

/**
 * One replica of the journal, for monitoring.
 *
 * @param refusedWrites since the state was loaded: writes of a second writer
 */
public record JournalReplicaStatus(int streams, long indexBytes, long refusedWrites) {}
