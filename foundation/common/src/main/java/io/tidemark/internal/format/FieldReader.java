package io.tidemark.internal.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.internal.record.encoding.Varint;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Decodes the variable-length integers, strings, byte sequences and lists that a {@link
 * FieldWriter} has written. Fields have no names or tags, so they must be read in the order of
 * writing. Byte sequences are returned as views without copying. Each method throws an {@link
 * IllegalArgumentException} if the input ends too early.
 */
public final class FieldReader {
  private final ByteBuffer in;
  private int position;

  /**
   * Creates a reader that starts at the buffer's position.
   *
   * @param bytes the input, which is read in place without changing its position
   */
  public FieldReader(ByteBuffer bytes) {
    this.in = bytes;
    this.position = bytes.position();
  }

  public long readVarlong() {
    long raw = 0;
    for (int shift = 0; position < in.limit(); shift += 7) {
      byte next = in.get(position++);
      raw |= (next & 0x7fL) << shift;
      if (next >= 0) {
        return Varint.unzigzag(raw);
      }
    }
    throw new IllegalArgumentException("the bytes end inside a number");
  }

  /** Reads a four-byte integer, which is more compact for a hash than a variable-length one. */
  public int readFixedInt() {
    return in.getInt(skip(requireRemaining(Integer.BYTES)));
  }

  public ByteBuffer readBytes() {
    int length = readLength();
    return in.slice(skip(length), length);
  }

  public String readString() {
    int length = readLength();
    if (length == 0) {
      return "";
    }
    byte[] bytes = new byte[length];
    in.get(skip(length), bytes);
    return new String(bytes, UTF_8);
  }

  public <T> List<T> readList(Function<FieldReader, T> readElement) {
    List<T> values = new ArrayList<>();
    for (int remaining = readLength(); remaining > 0; remaining--) {
      values.add(readElement.apply(this));
    }
    return values;
  }

  /** Returns a view of all unread bytes, without consuming them. */
  public ByteBuffer remainingBytes() {
    return in.slice(position, in.limit() - position);
  }

  /** Advances past the given number of bytes, and returns the position at which they begin. */
  private int skip(int length) {
    position += length;
    return position - length;
  }

  private int readLength() {
    return requireRemaining(readVarlong());
  }

  /** Checks that the given number of bytes is left to read, and returns that number. */
  private int requireRemaining(long length) {
    int remaining = in.limit() - position;
    if (length < 0 || length > remaining) {
      throw new IllegalArgumentException(
          "a field has the length %s, but %s bytes are left".formatted(length, remaining));
    }
    return (int) length;
  }
}
