package io.tidemark.internal.storage.snapshot;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The serialized content of a persistent actor's snapshot file, as read for the inspection tools.
 * It can also represent a damaged file, so that the tools can report it and continue.
 *
 * @param sequenceNr the sequence number of the last event that the snapshot covers
 * @param timestamp milliseconds since the epoch when it was taken
 * @param size bytes of the file
 * @param serializerId the ID of the Akka serializer, or −1 if the file is damaged
 * @param manifest the serializer's manifest of the payload, empty when it is damaged
 * @param payload the serializer's bytes, null when it is damaged
 */
public record StoredSnapshot(
    Path file,
    long sequenceNr,
    long timestamp,
    long size,
    int serializerId,
    String manifest,
    @Nullable ByteBuffer payload) {

  /** Returns whether the checksum and the file name are valid. */
  public boolean isReadable() {
    return payload != null;
  }
}
