package io.tidemark.internal.record;

import io.airlift.compress.snappy.SnappyCompressor;
import java.nio.ByteBuffer;

/** Writes Snappy as Kafka's Java client does: in blocks, after snappy-java's header of 16 bytes. */
final class SnappyEncoder {
  private static final byte[] MAGIC = {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};
  private static final int BLOCK_BYTES = 32 * 1024;

  /** The rest of the header: the framing's version, and the lowest version that can read it. */
  private static final byte[] AFTER_MAGIC = {0, 0, 0, 1, 0, 0, 0, 1};

  private SnappyEncoder() {}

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
}
