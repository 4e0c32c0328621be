package io.tidemark.internal.entityjournal;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.internal.version.SinceFeatureLevel;
import java.nio.ByteBuffer;

/**
 * What a replica knows about the latest snapshot of a scanned record's entity. It saves a query
 * that starts from snapshots several requests for each entity (J21).
 *
 * @param sequenceNr the sequence number of the latest snapshot, or 0 if the entity has no snapshot
 * @param eventsHead the entity's highest sequence number and its last record of events
 * @param isInRecord whether the scanned record's events span the snapshot's sequence number
 * @param part the encoded {@link JournalRecord.SnapshotPart} with the whole snapshot, or empty if
 *     the query must load the snapshot itself
 */
@SinceFeatureLevel(value = 2, ignorable = true)
public record SnapshotHint(
    long sequenceNr, StreamHead eventsHead, boolean isInRecord, ByteBuffer part) {
  public static final SnapshotHint NO_SNAPSHOT =
      new SnapshotHint(0, StreamHead.NONE, /* isInRecord= */ false, ByteBuffer.allocate(0));

  private static final int HEAP_OVERHEAD_BYTES = 128;

  /** Returns a copy with the snapshot, which is copied so that it keeps no larger buffer alive. */
  public SnapshotHint withPart(ByteBuffer encoded) {
    ByteBuffer copy = ByteBuffer.allocate(encoded.remaining()).put(encoded.duplicate()).flip();
    return new SnapshotHint(sequenceNr, eventsHead, isInRecord, copy);
  }

  int estimatedHeapBytes() {
    return HEAP_OVERHEAD_BYTES + part.remaining();
  }

  void write(FieldWriter out) {
    out.writeVarlong(sequenceNr)
        .writeVarlong(eventsHead.sequenceNr())
        .writeVarlong(eventsHead.offset())
        .writeVarlong(isInRecord ? 1 : 0)
        .writeBytes(part);
  }

  static SnapshotHint read(FieldReader in) {
    return new SnapshotHint(
            in.readVarlong(),
            new StreamHead(in.readVarlong(), in.readVarlong()),
            in.readVarlong() == 1,
            NO_SNAPSHOT.part)
        .withPart(in.readBytes());
  }
}
