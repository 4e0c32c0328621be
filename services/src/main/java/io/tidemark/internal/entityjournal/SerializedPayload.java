package io.tidemark.internal.entityjournal;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * An application's event, snapshot or state in serialized form, with the ID and manifest that Akka
 * needs to deserialize it.
 */
public record SerializedPayload(int serializerId, String manifest, ByteBuffer bytes) {
  public static void write(FieldWriter out, SerializedPayload payload) {
    out.number(payload.serializerId).text(payload.manifest).bytes(payload.bytes);
  }

  public static SerializedPayload read(FieldReader in) {
    return new SerializedPayload((int) in.number(), in.text(), in.bytes());
  }

  public static void writeOptional(FieldWriter out, Optional<SerializedPayload> payload) {
    out.list(payload.stream().toList(), SerializedPayload::write);
  }

  public static Optional<SerializedPayload> readOptional(FieldReader in) {
    return in.list(SerializedPayload::read).stream().findFirst();
  }
}
