package io.tidemark.internal.record.decompression;

import static io.tidemark.internal.record.decompression.InvalidPayloadException.require;

import java.nio.ByteBuffer;
import net.jpountz.xxhash.XXHash32;
import net.jpountz.xxhash.XXHashFactory;

/**
 * Decodes one LZ4 frame whose blocks are independent and not empty, because Kafka's Java client
 * reads no other. It decodes the blocks itself, because libraries accept a match at distance 0, and
 * enforce the rules for the end of a block only if the block happens to fill their buffer.
 */
@SuppressWarnings("ByteBufferBackingArray") // PayloadFormat wraps the whole array.
final class Lz4Decoder {
  private static final int MAGIC = 0x184d2204;

  // The flags of the frame descriptor.
  private static final int VERSION_1 = 0x40;
  private static final int INDEPENDENT_BLOCKS = 0x20;
  private static final int BLOCK_CHECKSUMS = 0x10;
  private static final int CONTENT_SIZE = 0x08;
  private static final int CONTENT_CHECKSUM = 0x04;
  private static final int OPTIONS = BLOCK_CHECKSUMS | CONTENT_SIZE | CONTENT_CHECKSUM;

  /** The value of a token's half which says that further bytes add to the length. */
  private static final int LONG_LENGTH = 15;

  private static final int MAX_LENGTH_BYTE = 255;
  private static final int MIN_MATCH = 4;
  private static final int MIN_LAST_LITERALS = 5;
  private static final int MIN_BYTES_FROM_LAST_MATCH = 12;

  private static final XXHash32 HASH = XXHashFactory.fastestInstance().hash32();

  private Lz4Decoder() {}

  static void decode(ByteBuffer in, Output out) {
    require(in.getInt() == MAGIC, "the magic number is wrong, or is that of a skippable frame");
    int flags = in.get();
    require(
        (flags & INDEPENDENT_BLOCKS) != 0,
        "the blocks are linked, which Kafka's Java client cannot read; use independent blocks");
    require(
        (flags & ~OPTIONS) == (VERSION_1 | INDEPENDENT_BLOCKS),
        "the header has an unknown version, a reserved flag or a dictionary");
    int maxBlockBytes = maxBlockBytes(in.get());
    long declaredBytes = (flags & CONTENT_SIZE) == 0 ? 0 : in.getLong();
    int headerHash = HASH.hash(in.array(), Integer.BYTES, in.position() - Integer.BYTES, 0);
    require(in.get() == (byte) (headerHash >> 8), "the checksum of the header is wrong");
    out.expect(declaredBytes);

    for (int header = in.getInt(); header != 0; header = in.getInt()) {
      int from = in.position();
      int length = header & Integer.MAX_VALUE;
      require(length <= in.remaining(), "a block declares more bytes than are left");
      require(length <= maxBlockBytes, "a block is larger than the header allows");
      if (header < 0) {
        require(length > 0, "a block is empty");
        out.append(in.array(), from, length);
      } else {
        int sizeBefore = out.size();
        decodeBlock(in.array(), from, from + length, out);
        require(out.size() > sizeBefore, "a block is empty");
        require(
            out.size() - sizeBefore <= maxBlockBytes,
            "a block's content is larger than the header allows");
      }
      in.position(from + length);
      require(
          (flags & BLOCK_CHECKSUMS) == 0 || in.getInt() == HASH.hash(in.array(), from, length, 0),
          "the checksum of a block is wrong");
    }
    require(
        (flags & CONTENT_CHECKSUM) == 0 || in.getInt() == HASH.hash(out.array(), 0, out.size(), 0),
        "the checksum of the content is wrong");
    if ((flags & CONTENT_SIZE) != 0) {
      out.requireSize(declaredBytes);
    }
  }

  private static int maxBlockBytes(byte descriptor) {
    return switch (descriptor) {
      case 0x40 -> 64 << 10;
      case 0x50 -> 256 << 10;
      case 0x60 -> 1 << 20;
      case 0x70 -> 4 << 20;
      default -> throw new InvalidPayloadException("the header has an unknown block size");
    };
  }

  /**
   * Decodes a compressed block. Each of its sequences is a token with two lengths, literal bytes,
   * and the distance of a match. The last sequence ends after its literals.
   */
  private static void decodeBlock(byte[] in, int from, int end, Output out) {
    int blockStart = out.size();
    int position = from;
    int matchLength = 0;
    while (true) {
      int token = in[position++] & 0xff;
      int literals = token >>> 4;
      if (literals == LONG_LENGTH) {
        // Most lengths need only one more byte, and are much faster to read without a loop.
        if (in[position] == (byte) MAX_LENGTH_BYTE) {
          int fullBytes = countFullBytes(in, position);
          literals += fullBytes * MAX_LENGTH_BYTE;
          position += fullBytes;
        }
        literals += in[position++] & 0xff;
      }
      int firstLiteral = position;
      position += literals;
      if (position >= end) {
        require(position == end && (token & LONG_LENGTH) == 0, "a block ends inside a sequence");
        boolean hasRoomAfterMatch =
            literals >= MIN_LAST_LITERALS && matchLength + literals >= MIN_BYTES_FROM_LAST_MATCH;
        require(matchLength == 0 || hasRoomAfterMatch, "a match is too close to its block's end");
        out.append(in, firstLiteral, literals);
        return;
      }
      int distance = (int) (long) Output.WORD.get(in, position) & 0xffff;
      position += 2;
      matchLength = (token & LONG_LENGTH) + MIN_MATCH;
      if (matchLength == LONG_LENGTH + MIN_MATCH) {
        if (in[position] == (byte) MAX_LENGTH_BYTE) {
          int fullBytes = countFullBytes(in, position);
          matchLength += fullBytes * MAX_LENGTH_BYTE;
          position += fullBytes;
        }
        matchLength += in[position++] & 0xff;
      }
      require(
          distance > 0 && distance <= out.size() + literals - blockStart,
          "a match refers to bytes outside of its block");
      out.appendSequence(in, firstLiteral, literals, distance, matchLength);
    }
  }

  /** Counts the bytes of a length that have the maximum value, after which another one follows. */
  private static int countFullBytes(byte[] in, int position) {
    int count = 0;
    while (in[position + count] == (byte) MAX_LENGTH_BYTE) {
      count++;
    }
    require(count < 1 << 16, "a sequence is longer than any block");
    return count;
  }
}
