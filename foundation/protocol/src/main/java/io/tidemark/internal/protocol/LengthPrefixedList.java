package io.tidemark.internal.protocol;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Packs several byte strings, such as the commands of one request, into a single buffer and splits
 * them again. Each part is preceded by its 32-bit length.
 */
public final class LengthPrefixedList {
  public static final int MAX_COUNT = 2_000;
  public static final ByteBuffer EMPTY = ByteBuffer.allocate(0).asReadOnlyBuffer();

  private LengthPrefixedList() {}

  /** Returns the size of a part, including its length prefix. */
  public static int encodedSizeOf(ByteBuffer part) {
    return Integer.BYTES + part.remaining();
  }

  public static ByteBuffer join(List<ByteBuffer> parts) {
    return joinAfterHeader(0, parts);
  }

  /** Packs the parts into a new buffer, and leaves room for a header before the first part. */
  public static ByteBuffer joinAfterHeader(int headerBytes, List<ByteBuffer> parts) {
    int bytes = headerBytes;
    for (ByteBuffer part : parts) {
      bytes += encodedSizeOf(part);
    }
    ByteBuffer out = ByteBuffer.allocate(bytes);
    int position = headerBytes;
    for (ByteBuffer part : parts) {
      out.putInt(position, part.remaining());
      out.put(position + Integer.BYTES, part, part.position(), part.remaining());
      position += encodedSizeOf(part);
    }
    return out;
  }

  /**
   * Splits a packed buffer into its parts, which share their bytes with that buffer.
   *
   * @throws IllegalArgumentException when a length is wrong, or there are too many parts
   */
  public static List<ByteBuffer> split(ByteBuffer joined) {
    List<ByteBuffer> parts = new ArrayList<>();
    for (int position = joined.position(); position < joined.limit(); ) {
      int remainingBytes = joined.limit() - position - Integer.BYTES;
      int length = remainingBytes < 0 ? -1 : joined.getInt(position);
      if (length < 0 || length > remainingBytes || parts.size() == MAX_COUNT) {
        throw new IllegalArgumentException(
            "part %s has the length %s, with %s bytes left; allowed: %s parts that fit"
                .formatted(parts.size() + 1, length, remainingBytes, MAX_COUNT));
      }
      parts.add(joined.slice(position + Integer.BYTES, length));
      position += Integer.BYTES + length;
    }
    return parts;
  }

  /**
   * Returns the number of parts in a packed buffer. Unlike {@link #split}, it does not validate
   * them.
   */
  public static int count(ByteBuffer joined) {
    int count = 0;
    for (int position = joined.position();
        position < joined.limit();
        position += Integer.BYTES + joined.getInt(position)) {
      count++;
    }
    return count;
  }

  /**
   * Returns the leading parts that fit into {@code maxBytes}. The first part is included even if it
   * is larger.
   */
  public static List<ByteBuffer> prefixWithin(List<ByteBuffer> parts, int maxBytes) {
    long bytes = 0;
    for (int i = 0; i < parts.size(); i++) {
      bytes += encodedSizeOf(parts.get(i));
      if (bytes > maxBytes && i > 0) {
        return parts.subList(0, i);
      }
    }
    return parts;
  }

  /** Copies a part, so that holding it does not keep the whole joined buffer in memory. */
  public static ByteBuffer copyOf(ByteBuffer part) {
    return ByteBuffer.allocate(part.remaining()).put(0, part, part.position(), part.remaining());
  }
}
