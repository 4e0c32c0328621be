package io.tidemark.internal.record;

import io.airlift.compress.MalformedInputException;
import io.airlift.compress.snappy.SnappyCompressor;
import io.airlift.compress.snappy.SnappyDecompressor;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Handles the two ways in which Kafka's clients frame Snappy-compressed records. The Java client
 * and most others write blocks after a header of 16 bytes (snappy-java's format). Some clients
 * write a single block without a header.
 */
final class SnappyFormat {
  private static final byte[] MAGIC = {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};
  private static final int HEADER_BYTES = 16;
  private static final int BLOCK_BYTES = 32 * 1024;

  /** The rest of the header: the framing's version, and the lowest version that can read it. */
  private static final byte[] AFTER_MAGIC = {0, 0, 0, 1, 0, 0, 0, 1};

  /**
   * In Snappy, 3 bytes can copy up to 64 bytes. So no block decompresses to more than this many
   * times its size.
   */
  private static final int MAX_COMPRESSION_RATIO = 22;

  private SnappyFormat() {}

  static void compress(GrowableByteArray source, GrowableByteArray target) {
    target.write(MAGIC, 0, MAGIC.length);
    target.write(AFTER_MAGIC, 0, AFTER_MAGIC.length);
    SnappyCompressor compressor = new SnappyCompressor();
    for (int from = source.headerBytes(); from < source.size(); ) {
      int length = Math.min(BLOCK_BYTES, source.size() - from);
      int lengthField = target.size();
      target.write(ByteBuffer.allocate(Integer.BYTES));
      target.writeCompressed(compressor, source.array(), from, length);
      ByteBuffer.wrap(target.array())
          .putInt(lengthField, target.size() - lengthField - Integer.BYTES);
      from += length;
    }
  }

  /**
   * Decompresses a payload in either framing. It allocates the result only after checking that all
   * declared sizes are possible.
   */
  static ByteBuffer decompress(ByteBuffer payload, int maxBytes) {
    byte[] compressed = new byte[payload.remaining()];
    payload.duplicate().get(compressed);
    try {
      byte[] bytes = new byte[decompressBlocks(compressed, maxBytes, null)];
      decompressBlocks(compressed, maxBytes, bytes);
      return ByteBuffer.wrap(bytes).asReadOnlyBuffer();
    } catch (IOException | MalformedInputException | IllegalArgumentException e) {
      throw new CorruptRecordException("cannot decompress as SNAPPY: " + e, e);
    }
  }

  /**
   * Checks the declared size of each block, and decompresses the blocks into the target.
   *
   * @param target the array to fill, or null to compute only the size
   * @return the total size after decompression
   */
  private static int decompressBlocks(byte[] compressed, int maxBytes, byte @Nullable [] target)
      throws IOException {
    ByteBuffer in = ByteBuffer.wrap(compressed);
    boolean isFramed = startsWithMagic(compressed);
    if (isFramed) {
      in.position(HEADER_BYTES);
    }
    int size = 0;
    while (in.hasRemaining()) {
      int length = isFramed ? readBlockLength(in) : in.remaining();
      int decompressedBytes = SnappyDecompressor.getUncompressedLength(compressed, in.position());
      // Reject an impossible size before memory is allocated for it.
      if (decompressedBytes < 0 || decompressedBytes > (long) length * MAX_COMPRESSION_RATIO) {
        throw new IOException(
            "%s compressed bytes cannot contain %s bytes, as they declare"
                .formatted(length, decompressedBytes));
      }
      if (decompressedBytes > maxBytes - size) {
        throw new DecompressionLimitException(compressed.length, maxBytes);
      }
      if (target != null) {
        new SnappyDecompressor()
            .decompress(compressed, in.position(), length, target, size, decompressedBytes);
      }
      size += decompressedBytes;
      in.position(in.position() + length);
    }
    return size;
  }

  private static int readBlockLength(ByteBuffer in) throws IOException {
    int length = in.remaining() < Integer.BYTES ? -1 : in.getInt();
    if (length < 1 || length > in.remaining()) {
      throw new IOException(
          "a block declares %s bytes, but only %s are left".formatted(length, in.remaining()));
    }
    return length;
  }

  private static boolean startsWithMagic(byte[] compressed) {
    return compressed.length >= HEADER_BYTES
        && ByteBuffer.wrap(compressed, 0, MAGIC.length).equals(ByteBuffer.wrap(MAGIC));
  }
}
