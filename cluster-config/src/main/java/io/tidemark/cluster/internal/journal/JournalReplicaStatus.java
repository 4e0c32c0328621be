package io.tidemark.cluster.internal.journal;

/**
 * The metrics of one replica of a replicated journal's partition.
 *
 * @param streams how many event, snapshot and state histories its index contains
 * @param refusedWrites how many appends it has rejected since it was loaded because the entity's
 *     history was not as the writer expected, which usually indicates a second writer
 */
public record JournalReplicaStatus(int streams, long indexBytes, long refusedWrites) {}
