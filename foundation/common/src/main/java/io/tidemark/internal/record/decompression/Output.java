package io.tidemark.internal.record.decompression;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * The decompressed bytes of one payload. The array grows with the actual data and never beyond the
 * reader's limit, so neither a forged size nor a decompression bomb causes a huge allocation.
 */
final class Output {
  /**
   * The unused bytes at the end of each array that is copied from or to. They allow a short copy to
   * move whole words, which is much faster than moving the exact number of bytes.
   */
  static final int PADDING = 4 * Long.BYTES;

  /** Reads and writes eight bytes at any index of an array. */
  static final VarHandle WORD =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private static final int ESTIMATED_RATIO = 4;
  private static final int MAX_BELIEVED_RATIO = 64;
  private static final int MIN_CAPACITY = 512;

  private final int compressedBytes;
  private final int maxBytes;
  private byte[] array = new byte[PADDING];
  private int size;

  Output(int compressedBytes, int maxBytes) {
    this.compressedBytes = compressedBytes;
    this.maxBytes = Math.min(maxBytes, Integer.MAX_VALUE / 2);
  }

  int size() {
    return size;
  }

  /** Returns the current array, which is replaced when the output grows. */
  byte[] array() {
    return array;
  }

  /** Returns how many bytes fit without growing. */
  int free() {
    return array.length - PADDING - size;
  }

  /** Allocates the size that a frame declares, as far as that size is plausible. */
  void expect(long declaredBytes) {
    resize(Math.min(Math.max(declaredBytes, 0), (long) compressedBytes * MAX_BELIEVED_RATIO));
  }

  /** Rejects the frame unless it has declared the actual size. */
  void requireSize(long declaredBytes) {
    if (declaredBytes != size) {
      throw new InvalidPayloadException(
          "the frame declares %s bytes of content, but has %s"
              .formatted(Long.toUnsignedString(declaredBytes), size));
    }
  }

  /** Makes room for more bytes. */
  void reserve(int bytes) {
    if (bytes > free()) {
      grow(bytes);
    }
  }

  private void grow(int bytes) {
    if (bytes > maxBytes - size) {
      throw new DecompressionLimitException(compressedBytes, maxBytes);
    }
    long estimate = Math.max((long) compressedBytes * ESTIMATED_RATIO, MIN_CAPACITY);
    resize(Math.max(size + bytes, Math.max(estimate, 2L * (size + free()))));
  }

  private void resize(long capacity) {
    array = Arrays.copyOf(array, (int) Math.min(capacity, maxBytes) + PADDING);
  }

  /** Adds the bytes that the caller has written directly into {@link #array}. */
  void advance(int bytes) {
    size += bytes;
  }

  void append(byte[] source, int from, int length) {
    reserve(length);
    System.arraycopy(source, from, array, size, length);
    size += length;
  }

  /**
   * Appends literal bytes, and then a match, which is a copy of earlier output. The caller has
   * checked that the match begins within the output.
   *
   * @param literals an array that ends with {@link #PADDING}
   * @param distance how far the match's source lies before the match
   */
  void appendSequence(byte[] literals, int from, int literalLength, int distance, int matchLength) {
    reserve(literalLength + matchLength);
    byte[] bytes = array;
    int match = size + literalLength;
    if (literalLength <= PADDING) {
      copyShort(literals, from, bytes, size);
    } else {
      System.arraycopy(literals, from, bytes, size, literalLength);
    }
    if (matchLength <= PADDING && distance >= Long.BYTES) {
      copyShort(bytes, match - distance, bytes, match);
    } else {
      repeat(bytes, match - distance, match, match + matchLength);
    }
    size = match + matchLength;
  }

  /** Copies as many bytes as {@link #PADDING} has, word by word. */
  private static void copyShort(byte[] source, int from, byte[] target, int to) {
    WORD.set(target, to, (long) WORD.get(source, from));
    WORD.set(target, to + 8, (long) WORD.get(source, from + 8));
    WORD.set(target, to + 16, (long) WORD.get(source, from + 16));
    WORD.set(target, to + 24, (long) WORD.get(source, from + 24));
  }

  /** Fills [to, end) with repetitions of [from, to), which doubles in each round. */
  private static void repeat(byte[] bytes, int from, int to, int end) {
    for (int next = to; next < end; next += next - from) {
      System.arraycopy(bytes, from, bytes, next, Math.min(next - from, end - next));
    }
  }

  ByteBuffer toBuffer() {
    return ByteBuffer.wrap(array, 0, size).asReadOnlyBuffer();
  }
}
