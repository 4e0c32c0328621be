package io.tidemark.internal.entityjournal;

/**
 * The metrics of one replica of a replicated journal's partition.
 *
 * @param streams the number of entries in the replica's in-memory index, in which an entity's
 *     events, snapshots and durable state count as one entry each
 * @param rejectedWrites how many appends the replica has rejected since it loaded that index,
 *     because the entity's history was not as the writer expected, which usually indicates a second
 *     writer
 */
public record JournalReplicaStatus(int streams, long indexBytes, long rejectedWrites) {}
