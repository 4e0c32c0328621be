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
    out.writeVarlong(payload.serializerId).writeString(payload.manifest).writeBytes(payload.bytes);
  }

  public static SerializedPayload read(FieldReader in) {
    return new SerializedPayload((int) in.readVarlong(), in.readString(), in.readBytes());
  }

  public static void writeOptional(FieldWriter out, Optional<SerializedPayload> payload) {
    out.writeList(payload.stream().toList(), SerializedPayload::write);
  }

  public static Optional<SerializedPayload> readOptional(FieldReader in) {
    return in.readList(SerializedPayload::read).stream().findFirst();
  }
}
