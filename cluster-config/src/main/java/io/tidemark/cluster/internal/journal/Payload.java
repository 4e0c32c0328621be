package io.tidemark.cluster.internal.journal;

import io.tidemark.internal.stream.FieldReader;
import io.tidemark.internal.stream.FieldWriter;
import java.nio.ByteBuffer;
import java.util.Optional;

/** An object of the application, as one of Akka's serializers wrote it. */
public record Payload(int serializerId, String manifest, ByteBuffer bytes) {
  public static void write(FieldWriter out, Payload it) {
    out.number(it.serializerId).text(it.manifest).bytes(it.bytes);
  }

  public static Payload read(FieldReader in) {
    return new Payload((int) in.number(), in.text(), in.bytes());
  }

  public static void writeOptional(FieldWriter out, Optional<Payload> it) {
    out.list(it.stream().toList(), Payload::write);
  }

  public static Optional<Payload> readOptional(FieldReader in) {
    return in.list(Payload::read).stream().findFirst();
  }
}
