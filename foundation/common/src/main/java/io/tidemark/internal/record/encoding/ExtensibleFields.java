package io.tidemark.internal.record.encoding;

import java.nio.ByteBuffer;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Makes binary formats extensible. All fields of a record follow their total length, which takes 4
 * bytes. A later release can append fields, and an older release skips them. If they are missing,
 * the later release uses a default: {@code in.hasRemaining() ? in.getInt() : -1}.
 *
 * <p>If an older release must not skip a change, increase the format's version instead; see {@link
 * NewerFormatException}.
 */
public final class ExtensibleFields {
  private ExtensibleFields() {}

  /**
   * Writes a value's fields, preceded by their total length.
   *
   * @param writeFields writes all fields, in an order that must never change
   */
  public static <T> void write(ByteBuffer out, T value, BiConsumer<ByteBuffer, T> writeFields) {
    int lengthPosition = out.position();
    writeFields.accept(out.putInt(0), value);
    out.putInt(lengthPosition, out.position() - lengthPosition - Integer.BYTES);
  }

  /**
   * Reads a value from its length-prefixed fields, and skips any fields that a later release has
   * appended.
   *
   * @param readFields reads the fields from a buffer whose limit is at their end
   * @throws IllegalArgumentException when the buffer ends before the fields do
   */
  public static <T> T read(ByteBuffer in, Function<ByteBuffer, T> readFields) {
    int length = in.getInt();
    if (length < 0 || length > in.remaining()) {
      throw new IllegalArgumentException(
          "fields have %s bytes, but only %s bytes are left".formatted(length, in.remaining()));
    }
    int limit = in.limit();
    int end = in.position() + length;
    T value = readFields.apply(in.limit(end));
    in.limit(limit).position(end);
    return value;
  }
}
