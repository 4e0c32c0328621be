package io.tidemark.internal.record;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** Limits the memory for a decompressed payload, whatever size a client has declared for it. */
final class BoundedDecompression {
  private static final int ESTIMATED_COMPRESSION_RATIO = 4;
  private static final int MIN_INITIAL_BYTES = 512;

  private BoundedDecompression() {}

  /**
   * Reads a decompressing stream. The buffer grows with the actual data, so that a forged size
   * field cannot cause a huge allocation.
   */
  static ByteBuffer readAll(InputStream in, int compressedBytes, int maxBytes) throws IOException {
    byte[] bytes = new byte[estimateSize(compressedBytes, maxBytes)];
    int size = 0;
    while (true) {
      if (size == bytes.length) {
        int nextByte = in.read();
        if (nextByte < 0) {
          break;
        }
        if (size == maxBytes) {
          throw new DecompressionLimitException(compressedBytes, maxBytes);
        }
        bytes = Arrays.copyOf(bytes, (int) Math.min(bytes.length * 2L, maxBytes));
        bytes[size++] = (byte) nextByte;
        continue;
      }
      int read = in.read(bytes, size, bytes.length - size);
      if (read < 0) {
        break;
      }
      size += read;
    }
    return ByteBuffer.wrap(bytes, 0, size).asReadOnlyBuffer();
  }

  /** Returns the size of the first array that a payload is decompressed into. */
  static int estimateSize(int compressedBytes, int maxBytes) {
    long estimate = (long) compressedBytes * ESTIMATED_COMPRESSION_RATIO;
    return (int) Math.min(Math.max(estimate, MIN_INITIAL_BYTES), maxBytes);
  }
}
