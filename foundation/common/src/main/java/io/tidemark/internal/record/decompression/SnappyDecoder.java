package io.tidemark.internal.record.decompression;

import static io.tidemark.internal.record.decompression.InvalidPayloadException.require;

import io.airlift.compress.MalformedInputException;
import io.airlift.compress.snappy.SnappyDecompressor;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Decodes the two ways in which Kafka's clients frame Snappy. The Java client and most others write
 * blocks after a header of 16 bytes (snappy-java's format). Some clients write a single block
 * without a header. No block may be empty, because snappy-java calls itself for each such block.
 */
final class SnappyDecoder {
  /** The byte 0x82, the letters "SNAPPY" and a zero. */
  private static final long MAGIC = 0x82_53_4e_41_50_50_59_00L;

  /** The framing's version, and the lowest version that can read it. */
  private static final long VERSIONS = 0x00000001_00000001L;

  /**
   * In Snappy, 3 bytes can copy up to 64 bytes. So no block decompresses to more than this many
   * times its size.
   */
  private static final int MAX_COMPRESSION_RATIO = 22;

  private SnappyDecoder() {}

  static void decode(ByteBuffer in, Output out) {
    in.order(ByteOrder.BIG_ENDIAN);
    boolean isFramed = in.remaining() >= Long.BYTES && in.getLong(0) == MAGIC;
    if (isFramed) {
      require(in.position(Long.BYTES).getLong() == VERSIONS, "the header's versions are not 1");
    }
    // Adding up the sizes first allows a single allocation.
    long total = 0;
    for (ByteBuffer blocks = in.duplicate(); blocks.hasRemaining(); ) {
      total += declaredSize(nextBlock(blocks, isFramed));
    }
    out.expect(total);
    while (in.hasRemaining()) {
      decodeBlock(nextBlock(in, isFramed), out);
    }
  }

  private static ByteBuffer nextBlock(ByteBuffer in, boolean isFramed) {
    int length = isFramed ? in.getInt() : in.remaining();
    if (length < 1 || length > in.remaining()) {
      throw new InvalidPayloadException(
          "a block declares %s bytes, but only %s are left".formatted(length, in.remaining()));
    }
    ByteBuffer block = in.slice(in.position(), length);
    in.position(in.position() + length);
    return block;
  }

  /** Returns a block's size after decompression, having checked that this size is possible. */
  private static int declaredSize(ByteBuffer block) {
    int size = 0;
    byte next = -1;
    for (int i = 0; next < 0; i++) {
      // Libraries disagree about the bits of a fifth byte, which no size below 256 MiB needs.
      require(i < Integer.BYTES, "the size of a block's content takes more than 4 bytes");
      next = block.get(i);
      size |= (next & 0x7f) << (7 * i);
    }
    require(size > 0, "a block is empty");
    if (size > (long) block.limit() * MAX_COMPRESSION_RATIO) {
      throw new InvalidPayloadException(
          "%s compressed bytes cannot contain %s bytes, as they declare"
              .formatted(block.limit(), size));
    }
    return size;
  }

  private static void decodeBlock(ByteBuffer block, Output out) {
    int size = declaredSize(block);
    out.reserve(size);
    try {
      new SnappyDecompressor()
          .decompress(
              block.array(), block.arrayOffset(), block.limit(), out.array(), out.size(), size);
    } catch (MalformedInputException e) {
      throw new InvalidPayloadException("a block is damaged: " + e.getMessage());
    }
    out.advance(size);
  }
}
