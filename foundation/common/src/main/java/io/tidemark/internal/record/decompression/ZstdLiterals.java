package io.tidemark.internal.record.decompression;

import static io.tidemark.internal.record.decompression.InvalidPayloadException.require;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the first section of each compressed block in a Zstandard frame, which has the bytes that
 * are no copy of earlier output (RFC 8878, section 3.1.1.3.1).
 */
@SuppressWarnings("ByteBufferBackingArray") // PayloadFormat wraps the whole array.
final class ZstdLiterals {
  // The types of the section. The fourth type uses the Huffman table of an earlier block.
  private static final int RAW = 0;
  private static final int REPEATED_BYTE = 1;
  private static final int WITH_HUFFMAN_TABLE = 2;

  private byte[] bytes = new byte[0];
  private int count;
  private @Nullable HuffmanTable table;

  /** Returns the current block's literals, followed by at least {@link Output#PADDING}. */
  byte[] bytes() {
    return bytes;
  }

  int count() {
    return count;
  }

  /** Decodes the section at the block's position, and moves past it. */
  void decode(ByteBuffer block, int maxCount) {
    int header = block.position() * Byte.SIZE;
    int type = Bits.after(block.array(), header, 2);
    int sizeFormat = Bits.after(block.array(), header + 2, 2);
    if (type == RAW || type == REPEATED_BYTE) {
      int flagBits = sizeFormat % 2 == 0 ? 3 : 4;
      int sizeBits = sizeFormat % 2 == 0 ? 5 : 8 + 4 * sizeFormat;
      Bits.skip(block, (flagBits + sizeBits) / Byte.SIZE);
      setCount(Bits.after(block.array(), header + flagBits, sizeBits), maxCount);
      if (type == RAW) {
        block.get(bytes, 0, count);
      } else {
        Arrays.fill(bytes, 0, count, block.get());
      }
      return;
    }
    int sizeBits = 6 + 4 * Math.max(sizeFormat, 1);
    Bits.skip(block, (4 + 2 * sizeBits) / Byte.SIZE);
    setCount(Bits.after(block.array(), header + 4, sizeBits), maxCount);
    require(count > 0, "a block has Huffman streams without literals");
    int length = Bits.after(block.array(), header + 4 + sizeBits, sizeBits);
    int from = Bits.skip(block, length);
    ByteBuffer section = block.duplicate().order(block.order()).position(from).limit(from + length);
    if (type == WITH_HUFFMAN_TABLE) {
      table = new HuffmanTable(section);
    }
    if (table == null) {
      throw new InvalidPayloadException("a block repeats a Huffman table that does not exist");
    }
    if (sizeFormat == 0) {
      table.decodeOneStream(section, bytes, count);
    } else {
      table.decodeFourStreams(section, bytes, count);
    }
  }

  private void setCount(int newCount, int maxCount) {
    require(newCount <= maxCount, "a block has more literals than its content may have bytes");
    count = newCount;
    if (bytes.length < count + Output.PADDING) {
      bytes = new byte[count + Output.PADDING];
    }
  }
}
