package io.tidemark.internal.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.internal.record.encoding.Varint;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.function.BiConsumer;

/**
 * Builds the compact binary values in Tidemark's own records and messages, such as those of
 * entities and state machines. Integers have a variable length, and strings, byte sequences and
 * lists are prefixed with their length. The buffer grows as needed, and {@link FieldReader} decodes
 * it.
 */
public final class FieldWriter {
  private ByteBuffer out;

  public FieldWriter() {
    this(64);
  }

  public FieldWriter(int expectedBytes) {
    out = ByteBuffer.allocate(expectedBytes);
  }

  public FieldWriter number(long value) {
    Varint.put(room(Varint.sizeOf(value)), value);
    return this;
  }

  public FieldWriter bytes(ByteBuffer value) {
    return number(value.remaining()).rest(value);
  }

  public FieldWriter text(String value) {
    byte[] bytes = value.getBytes(UTF_8);
    number(bytes.length).room(bytes.length).put(bytes);
    return this;
  }

  public <T> FieldWriter list(Collection<T> values, BiConsumer<FieldWriter, T> each) {
    number(values.size());
    values.forEach(it -> each.accept(this, it));
    return this;
  }

  /** Writes bytes without a length prefix, so they must be the last field. */
  public FieldWriter rest(ByteBuffer value) {
    int at = out.position();
    int length = value.remaining();
    room(length).put(at, value, value.position(), length).position(at + length);
    return this;
  }

  public byte[] toArray() {
    return Arrays.copyOf(out.array(), out.position());
  }

  public ByteBuffer toBuffer() {
    return out.slice(0, out.position());
  }

  /** Grows the buffer if it has no room for this many more bytes, and returns it. */
  private ByteBuffer room(int bytes) {
    if (out.remaining() < bytes) {
      int needed = Math.addExact(out.position(), bytes);
      out = ByteBuffer.allocate(Math.max(needed + 64, 2 * out.capacity())).put(out.flip());
    }
    return out;
  }
}
