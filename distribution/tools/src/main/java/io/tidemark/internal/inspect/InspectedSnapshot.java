package io.tidemark.internal.inspect;

/**
 * Describes one snapshot file of a persistent actor, for the output of {@code tidemark log dump}.
 *
 * @param sequenceNr the sequence number of the last event that the snapshot covers
 * @param timestamp milliseconds since the epoch when it was taken
 * @param bytes the size of the file
 * @param serializerId ID of the Akka serializer that made the payload; −1 when the snapshot is
 *     damaged
 * @param manifest the serializer's manifest, empty when it is damaged
 */
public record InspectedSnapshot(
    String file,
    long sequenceNr,
    long timestamp,
    long bytes,
    int serializerId,
    String manifest,
    boolean readable) {}
