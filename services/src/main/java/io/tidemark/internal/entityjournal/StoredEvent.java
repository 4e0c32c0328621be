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
  static void write(FieldWriter to, StoredEvent event) {
    FieldWriter out = new FieldWriter().number(event.sequenceNr).number(event.timestamp);
    out.text(event.writer).text(event.adapterManifest).list(event.tags, FieldWriter::text);
    SerializedPayload.write(out, event.payload);
    SerializedPayload.writeOptional(out, event.metadata);
    to.bytes(out.toBuffer());
  }

  static StoredEvent read(FieldReader from) {
    FieldReader in = new FieldReader(from.bytes());
    return new StoredEvent(
        in.number(),
        in.number(),
        in.text(),
        in.text(),
        in.list(FieldReader::text),
        SerializedPayload.read(in),
        SerializedPayload.readOptional(in));
  }
}
