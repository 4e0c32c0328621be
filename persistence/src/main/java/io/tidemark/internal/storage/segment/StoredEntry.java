package io.tidemark.internal.storage.segment;

import java.nio.ByteBuffer;

/**
 * One persisted event as it was read from a segment file of the journal, still serialized, together
 * with its Akka Persistence metadata.
 *
 * @param timestamp milliseconds since the epoch at the write
 * @param manifest the serializer's manifest of the payload
 * @param eventManifest the event adapter's manifest
 * @param writerUuid identifies the incarnation of the persistent actor that wrote the entry
 * @param payload the serialized event; valid only until the next entry is read
 */
public record StoredEntry(
    long sequenceNr,
    long timestamp,
    int serializerId,
    String manifest,
    String eventManifest,
    String writerUuid,
    ByteBuffer payload) {}
