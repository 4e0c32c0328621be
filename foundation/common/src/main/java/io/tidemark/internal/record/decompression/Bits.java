package io.tidemark.internal.record.decompression;

import static io.tidemark.internal.record.decompression.InvalidPayloadException.require;

import java.nio.ByteBuffer;

/**
 * Reads Zstandard's bit streams, most of which run backwards from their last byte. A position
 * counts bits from the start of the array. Callers keep it in a local variable for speed, and check
 * at the end that they have arrived exactly at the stream's first bit.
 */
final class Bits {
  /** The largest array in which a position fits into an {@code int}. */
  static final int MAX_BYTES = 128 << 20;

  private Bits() {}

  /** Moves past a part of the input, and returns the position at which that part begins. */
  static int skip(ByteBuffer in, int length) {
    require(length <= in.remaining(), "a block or a part of it declares more bytes than are left");
    int from = in.position();
    in.position(from + length);
    return from;
  }

  /** Returns the position of the marker bit with which the stream in [from, end) ends. */
  static int endOfStream(byte[] in, int from, int end) {
    require(end > from && in[end - 1] != 0, "a bit stream has no end marker");
    return (end - 1) * Byte.SIZE + log2(in[end - 1] & 0xff);
  }

  /** Returns a word whose highest 57 bits, at least, are those that precede the position. */
  static long before(byte[] in, int position) {
    return (long) Output.WORD.get(in, ((position + 7) >> 3) - Long.BYTES) << (-position & 7);
  }

  /** Returns the highest bits of a word. The count is between 0 and 31. */
  static int highest(long word, int count) {
    return (int) ((word >>> 1) >>> (63 - count));
  }

  /** Returns up to 31 bits of a stream that runs forwards. */
  static int after(byte[] in, int position, int count) {
    long word = (long) Output.WORD.get(in, position >> 3) >>> (position & 7);
    return (int) word & ((1 << count) - 1);
  }

  /** Returns the index of the highest bit that is set. */
  static int log2(int value) {
    return 31 - Integer.numberOfLeadingZeros(value);
  }
}
