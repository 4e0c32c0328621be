package io.tidemark.internal.record.encoding;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Computes the CRC32C of two adjacent byte ranges from their separate checksums and the length of
 * the second range. The journal can thus reuse the checksum of a large record batch instead of
 * reading the batch again.
 *
 * <p>A checksum is a polynomial over GF(2) modulo Castagnoli's polynomial, with reflected bits: the
 * highest bit is the coefficient of x⁰. Each following byte multiplies the polynomial by x⁸.
 */
public final class Crc32cCombiner {
  /** Below this size, reading the bytes again is faster than joining two checksums. */
  public static final int MIN_BYTES_TO_COMBINE = 16 * 1024;

  private static final int CASTAGNOLI = 0x82f63b78;
  private static final int ONE = 1 << 31;

  /** The factors for 2⁰, 2¹, … 2³⁰ following bytes. */
  private static final int[] POWERS = new int[31];

  static {
    // x⁸
    POWERS[0] = ONE >>> 8;
    for (int i = 1; i < POWERS.length; i++) {
      POWERS[i] = multiply(POWERS[i - 1], POWERS[i - 1]);
    }
  }

  private Crc32cCombiner() {}

  /** Computes the checksum of a buffer's bytes between two absolute positions. */
  public static int checksum(ByteBuffer bytes, int from, int to) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(from, to - from));
    return (int) crc.getValue();
  }

  /**
   * Computes the checksum of two adjacent parts from their separate checksums.
   *
   * @param secondLength length of the second part in bytes
   */
  public static int combine(int firstCrc, int secondCrc, int secondLength) {
    int shifted = firstCrc;
    for (int i = 0, remaining = secondLength; remaining != 0; i++, remaining >>>= 1) {
      if ((remaining & 1) != 0) {
        shifted = multiply(shifted, POWERS[i]);
      }
    }
    return shifted ^ secondCrc;
  }

  /** Multiplies two polynomials modulo Castagnoli's polynomial. */
  private static int multiply(int a, int b) {
    int product = 0;
    int shifted = b;
    for (int coefficient = ONE; coefficient != 0; coefficient >>>= 1) {
      if ((a & coefficient) != 0) {
        product ^= shifted;
      }
      shifted = (shifted >>> 1) ^ ((shifted & 1) == 0 ? 0 : CASTAGNOLI);
    }
    return product;
  }
}
