package io.tidemark.internal.entityjournal;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.util.List;
import java.util.Optional;

/**
 * One event of a persistent entity as the replicated journal stores it, corresponding to Akka's
 * {@code PersistentRepr}.
 *
 * @param timestamp the time of the write on the writing node's clock, in milliseconds since 1970
 * @param writer Akka's {@code writerUuid}, which identifies the actor instance that persisted the
 *     event
 * @param adapterManifest the manifest that the application's {@code EventAdapter} gave the event,
 *     or empty if there is no adapter
 */
public record StoredEvent(
    long sequenceNr,
    long timestamp,
    String writer,
    String adapterManifest,
    List<String> tags,
    SerializedPayload payload,
    Optional<SerializedPayload> metadata) {

  /** Writes the event with a length prefix, so that a later release can add fields. */
  static void write(FieldWriter recordOut, StoredEvent event) {
    FieldWriter out =
        new FieldWriter().writeVarlong(event.sequenceNr).writeVarlong(event.timestamp);
    out.writeString(event.writer)
        .writeString(event.adapterManifest)
        .writeList(event.tags, FieldWriter::writeString);
    SerializedPayload.write(out, event.payload);
    SerializedPayload.writeOptional(out, event.metadata);
    recordOut.writeBytes(out.toBuffer());
  }

  static StoredEvent read(FieldReader recordIn) {
    FieldReader in = new FieldReader(recordIn.readBytes());
    return new StoredEvent(
        in.readVarlong(),
        in.readVarlong(),
        in.readString(),
        in.readString(),
        in.readList(FieldReader::readString),
        SerializedPayload.read(in),
        SerializedPayload.readOptional(in));
  }
}
