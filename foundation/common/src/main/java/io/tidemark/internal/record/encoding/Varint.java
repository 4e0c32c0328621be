package io.tidemark.internal.record.encoding;

import java.nio.ByteBuffer;

/**
 * Encodes integers with a variable length. Each byte has seven bits, lowest first, and its top bit
 * is set if another byte follows. Zig-zag encoding moves the sign into the lowest bit, so that −1
 * is short.
 */
public final class Varint {
  public static final int MAX_INT_BYTES = 5;
  public static final int MAX_LONG_BYTES = 10;

  private Varint() {}

  public static void put(ByteBuffer out, long value) {
    long raw = zigzag(value);
    for (; (raw & ~0x7fL) != 0; raw >>>= 7) {
      out.put((byte) (raw | 0x80));
    }
    out.put((byte) raw);
  }

  /**
   * Reads a varint from trusted bytes, without limiting its length. Bytes from clients are read by
   * {@code RecordReader}, which does check it.
   */
  public static long get(ByteBuffer in) {
    long raw = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = in.get();
      raw |= (next & 0x7fL) << shift;
      if (next >= 0) {
        return unzigzag(raw);
      }
    }
  }

  public static int zigzag(int value) {
    return (value << 1) ^ (value >> 31);
  }

  public static long zigzag(long value) {
    return (value << 1) ^ (value >> 63);
  }

  public static int unzigzag(int raw) {
    return (raw >>> 1) ^ -(raw & 1);
  }

  public static long unzigzag(long raw) {
    return (raw >>> 1) ^ -(raw & 1);
  }

  public static int sizeOf(int value) {
    return sizeOfRaw(zigzag(value) & 0xffff_ffffL);
  }

  public static int sizeOf(long value) {
    return sizeOfRaw(zigzag(value));
  }

  /** Returns the number of bytes that a zig-zag encoded value takes. */
  private static int sizeOfRaw(long raw) {
    int highestBit = 63 - Long.numberOfLeadingZeros(raw | 1);
    // This equals the highest bit's position divided by 7, plus 1, but needs no division.
    return (highestBit * 9 + 73) >>> 6;
  }
}
