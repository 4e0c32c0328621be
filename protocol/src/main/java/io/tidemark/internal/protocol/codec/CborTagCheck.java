package io.tidemark.internal.protocol.codec;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import java.nio.ByteBuffer;

/**
 * Rejects CBOR input that contains tags (RFC 8949), before Jackson parses it. Tidemark never writes
 * tags, but an attacker could use them to exhaust memory or CPU time: a three-byte reference can
 * expand to a long string, and parsing a huge number takes more than linear time.
 */
public final class CborTagCheck {
  private static final int BYTES = 2;
  private static final int TEXT = 3;
  private static final int TAG = 6;

  /** From this value of an item's lower five bits on, 1, 2, 4 or 8 bytes of argument follow. */
  private static final int ARGUMENT = 24;

  private static final int LONGEST_ARGUMENT = 27;

  private CborTagCheck() {}

  /**
   * Its parsers keep a sender's field names out of the JVM's table of strings: they may collide.
   */
  public static CBORFactory factory() {
    return CBORFactory.builder().disable(JsonFactory.Feature.INTERN_FIELD_NAMES).build();
  }

  /**
   * Does not change the buffer's position. The parser finds all other faults.
   *
   * @throws IllegalArgumentException for a tag, and for a text that is longer than the rest
   */
  public static void check(ByteBuffer cbor) {
    for (int at = cbor.position(); at < cbor.limit(); ) {
      int type = (cbor.get(at) & 0xff) >> 5;
      int low = cbor.get(at++) & 0x1f;
      long argument = low < ARGUMENT ? low : 0;
      if (low >= ARGUMENT && low <= LONGEST_ARGUMENT) {
        for (int left = 1 << (low - ARGUMENT); left > 0 && at < cbor.limit(); left--) {
          argument = argument << 8 | (cbor.get(at++) & 0xff);
        }
      }
      if (type == TAG) {
        throw new IllegalArgumentException("CBOR with the tag " + argument + "; allowed: no tags");
      } else if (type == BYTES || type == TEXT) {
        if (argument < 0 || argument > cbor.limit() - at) {
          throw new IllegalArgumentException(
              "CBOR declares %s bytes, but only %s are left"
                  .formatted(argument, cbor.limit() - at));
        }
        at += (int) argument;
      }
    }
  }
}
