package io.tidemark.internal.record.decompression;

import static io.tidemark.internal.record.decompression.InvalidPayloadException.require;

import java.nio.ByteBuffer;
import java.util.Arrays;
import net.jpountz.xxhash.XXHash64;
import net.jpountz.xxhash.XXHashFactory;

/**
 * Decodes one Zstandard frame (RFC 8878) without a dictionary, and with a window of at most 128
 * MiB. The reference implementation cannot decide whether a frame is valid. For speed, it omits
 * checks inside the blocks, and which ones depends on its version, the processor and the size of
 * the caller's buffer.
 */
@SuppressWarnings("ByteBufferBackingArray") // PayloadFormat wraps the whole array.
final class ZstdDecoder {
  private static final int MAGIC = 0xfd2fb528;

  // The flags of the frame header.
  private static final int SINGLE_SEGMENT = 0x20;
  private static final int RESERVED = 0x18;
  private static final int CONTENT_CHECKSUM = 0x04;
  private static final int DICTIONARY = 0x03;

  // The types of blocks.
  private static final int RAW = 0;
  private static final int REPEATED_BYTE = 1;
  private static final int COMPRESSED = 2;

  /** The most that the reference implementation reads by default, and writes at level 22. */
  private static final int MAX_WINDOW_BYTES = 128 << 20;

  private static final int MAX_BLOCK_BYTES = 128 << 10;
  private static final int MIN_COMPRESSED_BLOCK_BYTES = 3;

  private static final XXHash64 HASH = XXHashFactory.fastestInstance().hash64();

  private final ByteBuffer in;
  private final Output out;
  private final int windowBytes;
  private final int maxBlockBytes;
  private final ZstdLiterals literals = new ZstdLiterals();
  private final ZstdSequences sequences = new ZstdSequences();

  private ZstdDecoder(ByteBuffer in, Output out, int windowBytes) {
    this.in = in;
    this.out = out;
    this.windowBytes = windowBytes;
    maxBlockBytes = Math.min(windowBytes, MAX_BLOCK_BYTES);
  }

  static void decode(ByteBuffer in, Output out) {
    require(in.limit() <= Bits.MAX_BYTES, "the frame is larger than 128 MiB");
    require(in.getInt() == MAGIC, "the magic number is wrong, or is that of a skippable frame");
    int flags = in.get() & 0xff;
    require(
        (flags & (RESERVED | DICTIONARY)) == 0, "the header has a reserved flag or a dictionary");
    boolean isSingleSegment = (flags & SINGLE_SEGMENT) != 0;
    long declaredWindow = isSingleSegment ? 0 : windowBytes(in.get() & 0xff);
    int sizeFormat = flags >>> 6;
    long declaredBytes =
        switch (sizeFormat) {
          case 0 -> isSingleSegment ? in.get() & 0xff : 0;
          case 1 -> in.getChar() + 256;
          case 2 -> Integer.toUnsignedLong(in.getInt());
          default -> in.getLong();
        };
    long window = isSingleSegment ? declaredBytes : declaredWindow;
    require(
        window >= 0 && window <= MAX_WINDOW_BYTES,
        "the window is larger than 128 MiB, which Kafka's Java client cannot read");
    out.expect(declaredBytes);

    new ZstdDecoder(in, out, (int) window).decodeBlocks();

    if (isSingleSegment || sizeFormat != 0) {
      out.requireSize(declaredBytes);
    }
    require(
        (flags & CONTENT_CHECKSUM) == 0
            || in.getInt() == (int) HASH.hash(out.array(), 0, out.size(), 0),
        "the checksum of the content is wrong");
  }

  private static long windowBytes(int descriptor) {
    long base = 1L << (10 + (descriptor >>> 3));
    return base + base / 8 * (descriptor & 7);
  }

  private void decodeBlocks() {
    boolean isLast = false;
    while (!isLast) {
      int header = in.getChar() | ((in.get() & 0xff) << 16);
      isLast = (header & 1) != 0;
      int length = header >>> 3;
      require(length <= maxBlockBytes, "a block is larger than the window, or than 128 KiB");
      switch ((header >>> 1) & 3) {
        case RAW -> out.append(in.array(), Bits.skip(in, length), length);
        case REPEATED_BYTE -> {
          out.reserve(length);
          Arrays.fill(out.array(), out.size(), out.size() + length, in.get());
          out.advance(length);
        }
        case COMPRESSED -> decodeCompressedBlock(length);
        default -> throw new InvalidPayloadException("a block has the reserved type");
      }
    }
  }

  private void decodeCompressedBlock(int length) {
    // Older versions of the reference implementation reject these sizes, and no encoder needs them.
    require(
        length >= MIN_COMPRESSED_BLOCK_BYTES && length < MAX_BLOCK_BYTES,
        "a compressed block is empty, or not smaller than 128 KiB");
    int from = Bits.skip(in, length);
    ByteBuffer block = in.duplicate().order(in.order()).position(from).limit(from + length);
    int sizeBefore = out.size();
    literals.decode(block, maxBlockBytes);
    sequences.decode(block, literals, windowBytes, out);
    require(
        out.size() - sizeBefore <= maxBlockBytes,
        "a block's content is larger than the window, or than 128 KiB");
  }
}
