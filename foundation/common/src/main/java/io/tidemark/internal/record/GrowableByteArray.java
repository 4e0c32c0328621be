package io.tidemark.internal.record;

import io.airlift.compress.Compressor;
import io.tidemark.internal.record.encoding.ByteArrayPool;
import io.tidemark.internal.record.encoding.Utf8Length;
import io.tidemark.internal.record.encoding.Varint;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The output buffer in which record batches are built. Unlike a {@code ByteArrayOutputStream}, it
 * reserves space at the start for the batch header, which is written last, and can hand over its
 * array without copying. The next array then starts at the size of the previous batch, to avoid
 * repeated growth.
 */
public final class GrowableByteArray extends OutputStream {
  /** The longest array that every JVM can allocate. */
  static final int MAX_BYTES = Integer.MAX_VALUE - 8;

  /** Without a pool, the content is copied if the array's unused part exceeds a quarter of it. */
  private static final int MAX_UNUSED_DIVISOR = 4;

  private static final byte[] EMPTY_ARRAY = new byte[0];

  private final int headerBytes;

  /** The pool that supplies the arrays, or null if they are allocated. */
  private final @Nullable ByteArrayPool pool;

  private byte[] array;
  private int size;

  /**
   * The size of the last detached batch, which is the minimum size of the next array, or 0 if there
   * is none.
   */
  private int lastDetachedBytes;

  /**
   * Creates a buffer that allocates its own arrays.
   *
   * @param headerBytes where writing begins; the bytes before it are for the header
   */
  public GrowableByteArray(int initialBytes, int headerBytes) {
    this.headerBytes = headerBytes;
    array = new byte[Math.max(headerBytes, initialBytes)];
    size = headerBytes;
    pool = null;
  }

  /** Creates a buffer with pooled arrays. Whoever detaches an array must return it to the pool. */
  GrowableByteArray(ByteArrayPool pool, int initialBytes, int headerBytes) {
    this.headerBytes = headerBytes;
    this.pool = pool;
    array = pool.acquire(Math.max(headerBytes, initialBytes));
    size = headerBytes;
  }

  int headerBytes() {
    return headerBytes;
  }

  /** Returns the size in bytes, including the space for the header. */
  int size() {
    return size;
  }

  /** Returns the number of written bytes, without the space for the header. */
  public int writtenBytes() {
    return size - headerBytes;
  }

  byte[] array() {
    return array;
  }

  void clear() {
    size = headerBytes;
  }

  /**
   * Returns the header space and the written bytes as an array that is never written again. Copies
   * them only if a large part of the array is unused.
   */
  ByteBuffer detachBuffer() {
    int bytes = size;
    byte[] detached = array;
    clear();
    if (pool == null && detached.length - bytes > bytes / MAX_UNUSED_DIVISOR) {
      return ByteBuffer.wrap(Arrays.copyOf(detached, bytes));
    }
    array = EMPTY_ARRAY;
    lastDetachedBytes = bytes;
    return ByteBuffer.wrap(detached, 0, bytes).slice();
  }

  /** Makes space for more bytes without writing any. */
  void reserve(int extraBytes) {
    long needed = (long) size + extraBytes;
    if (needed > MAX_BYTES) {
      throw new RecordTooLargeException(
          "%s bytes do not fit into one buffer; the maximum is %s".formatted(needed, MAX_BYTES));
    }
    if (needed > array.length) {
      long newCapacity = Math.max(needed, Math.max(lastDetachedBytes, array.length * 2L));
      grow((int) Math.min(MAX_BYTES, newCapacity));
    }
  }

  private void grow(int bytes) {
    if (pool == null) {
      array = Arrays.copyOf(array, bytes);
      return;
    }
    byte[] larger = pool.acquire(bytes);
    System.arraycopy(array, 0, larger, 0, size);
    pool.release(array);
    array = larger;
  }

  /**
   * Increases the size by the number of bytes that the caller has written directly into {@link
   * #array}.
   */
  void advance(int writtenBytes) {
    size += writtenBytes;
  }

  @Override
  public void write(int b) {
    reserve(1);
    array[size++] = (byte) b;
  }

  @Override
  public void write(byte[] source, int from, int length) {
    reserve(length);
    System.arraycopy(source, from, array, size, length);
    size += length;
  }

  /** Copies the remaining bytes of a buffer. Does not change its position. */
  void write(ByteBuffer source) {
    int length = source.remaining();
    reserve(length);
    source.get(source.position(), array, size, length);
    size += length;
  }

  /** Compresses a part of an array, and writes the result. */
  void writeCompressed(Compressor compressor, byte[] source, int from, int length) {
    int bound = compressor.maxCompressedLength(length);
    reserve(bound);
    size += compressor.compress(source, from, length, array, size, bound);
  }

  /** Writes a text in UTF-8, after its length. */
  void writeLengthPrefixed(String text) {
    int length = Utf8Length.length(text);
    writeVarint(length);
    reserve(length);
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) >= 0x80) {
        write(text.getBytes(StandardCharsets.UTF_8), 0, length);
        return;
      }
      array[size + i] = (byte) text.charAt(i);
    }
    size += length;
  }

  void writeVarint(int value) {
    reserve(Varint.MAX_INT_BYTES);
    int raw = Varint.zigzag(value);
    while ((raw & ~0x7f) != 0) {
      array[size++] = (byte) (raw | 0x80);
      raw >>>= 7;
    }
    array[size++] = (byte) raw;
  }

  public void writeVarlong(long value) {
    reserve(Varint.MAX_LONG_BYTES);
    long raw = Varint.zigzag(value);
    while ((raw & ~0x7fL) != 0) {
      array[size++] = (byte) (raw | 0x80);
      raw >>>= 7;
    }
    array[size++] = (byte) raw;
  }
}
