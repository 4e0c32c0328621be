package io.tidemark.cluster.journal;

/**
 * One replica of the journal, for monitoring.
 *
 * @param refusedWrites since the state was loaded: writes of a second writer
 */
public record JournalStatus(int streams, long indexBytes, long refusedWrites) {}
