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

  public FieldWriter(int initialCapacity) {
    out = ByteBuffer.allocate(initialCapacity);
  }

  public FieldWriter writeVarlong(long value) {
    Varint.put(ensureRemaining(Varint.sizeOf(value)), value);
    return this;
  }

  public FieldWriter writeBytes(ByteBuffer value) {
    return writeVarlong(value.remaining()).writeRaw(value);
  }

  public FieldWriter writeString(String value) {
    byte[] bytes = value.getBytes(UTF_8);
    writeVarlong(bytes.length).ensureRemaining(bytes.length).put(bytes);
    return this;
  }

  public <T> FieldWriter writeList(Collection<T> values, BiConsumer<FieldWriter, T> writeElement) {
    writeVarlong(values.size());
    values.forEach(it -> writeElement.accept(this, it));
    return this;
  }

  /** Writes bytes without a length prefix, so they must be the last field. */
  public FieldWriter writeRaw(ByteBuffer value) {
    int position = out.position();
    int length = value.remaining();
    ensureRemaining(length)
        .put(position, value, value.position(), length)
        .position(position + length);
    return this;
  }

  public byte[] toArray() {
    return Arrays.copyOf(out.array(), out.position());
  }

  public ByteBuffer toBuffer() {
    return out.slice(0, out.position());
  }

  /** Grows the buffer if it has no room for this many more bytes, and returns it. */
  private ByteBuffer ensureRemaining(int bytes) {
    if (out.remaining() < bytes) {
      int needed = Math.addExact(out.position(), bytes);
      out = ByteBuffer.allocate(Math.max(needed + 64, 2 * out.capacity())).put(out.flip());
    }
    return out;
  }
}
