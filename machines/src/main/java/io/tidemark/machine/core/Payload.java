package io.tidemark.machine.core;

import io.tidemark.protocol.Parts;
import io.tidemark.stream.FieldReader;
import io.tidemark.stream.FieldWriter;
import java.nio.ByteBuffer;

/**
 * A serialized command, query, reply, event or state.
 *
 * @param type tells the application's codec how to read the bytes
 * @param bytes must never be changed or consumed
 */
public record Payload(String type, ByteBuffer bytes) {
  public static final Payload NONE = new Payload("", Parts.NONE);

  /** Writes the payload as the last field. */
  ByteBuffer end(FieldWriter out) {
    return out.text(type).rest(bytes).toBuffer();
  }

  /** Its size as a field, if its type is short and in ASCII. */
  int usualBytes() {
    return 1 + type.length() + bytes.remaining();
  }

  static Payload read(FieldReader in) {
    return new Payload(in.text(), in.rest());
  }

  Payload copy() {
    return new Payload(type, Parts.copyOf(bytes));
  }
}
