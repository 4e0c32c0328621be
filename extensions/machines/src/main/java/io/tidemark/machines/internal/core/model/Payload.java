package io.tidemark.machines.internal.core.model;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.protocol.LengthPrefixedList;
import java.nio.ByteBuffer;

/**
 * A serialized command, query, reply, event or state.
 *
 * @param type a label, usually with the class's name and schema version, that says how to
 *     deserialize the bytes
 * @param bytes the serialized value. The buffer is shared, so neither its content nor its position
 *     may be changed
 */
public record Payload(String type, ByteBuffer bytes) {
  public static final Payload NONE = new Payload("", LengthPrefixedList.EMPTY);

  /** Writes the payload as the writer's last field, and returns the finished buffer. */
  public ByteBuffer writeAsLastField(FieldWriter out) {
    return out.writeString(type).writeRaw(bytes).toBuffer();
  }

  /** Returns the encoded size, assuming that the type name is short and in ASCII. */
  public int estimatedBytes() {
    return 1 + type.length() + bytes.remaining();
  }

  /** Reads a payload from the reader's remaining bytes, without copying them. */
  public static Payload read(FieldReader in) {
    return new Payload(in.readString(), in.remainingBytes());
  }

  /**
   * Returns a payload with its own copy of the bytes, which can be kept without retaining a larger
   * buffer.
   */
  public Payload copy() {
    return new Payload(type, LengthPrefixedList.copyOf(bytes));
  }
}
