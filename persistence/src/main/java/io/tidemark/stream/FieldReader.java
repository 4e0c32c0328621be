package io.tidemark.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.record.Varint;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Reads the fields of a {@link FieldWriter}, and copies no bytes. Each method throws an {@link
 * IllegalArgumentException} if the input ends too early.
 */
public final class FieldReader {
  private final ByteBuffer in;

  public FieldReader(ByteBuffer bytes) {
    this.in = bytes.slice();
  }

  public long number() {
    try {
      return Varint.get(in);
    } catch (BufferUnderflowException e) {
      throw new IllegalArgumentException("the bytes end inside a number", e);
    }
  }

  public ByteBuffer bytes() {
    int length = length();
    in.position(in.position() + length);
    return in.slice(in.position() - length, length);
  }

  public String text() {
    byte[] bytes = new byte[length()];
    in.get(bytes);
    return new String(bytes, UTF_8);
  }

  public <T> List<T> list(Function<FieldReader, T> each) {
    List<T> values = new ArrayList<>();
    for (int left = length(); left > 0; left--) {
      values.add(each.apply(this));
    }
    return values;
  }

  public ByteBuffer rest() {
    return in.slice();
  }

  private int length() {
    long length = number();
    if (length < 0 || length > in.remaining()) {
      throw new IllegalArgumentException(
          "a field has the length %d, but %d bytes are left".formatted(length, in.remaining()));
    }
    return (int) length;
  }
}
