package io.tidemark.internal.protocol.codec;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import java.nio.ByteBuffer;

/**
 * Rejects CBOR input that contains tags (RFC 8949), before Jackson parses it. Tidemark never writes
 * tags, but an attacker could use them to exhaust memory or CPU time: a three-byte reference can
 * expand to a long string, and parsing a huge number takes more than linear time. Deep nesting is
 * rejected too, because each level costs the parser an object, and old versions of Jackson have no
 * limit.
 */
public final class CborTagCheck {
  private static final int BYTES = 2;
  private static final int TEXT = 3;
  private static final int ARRAY = 4;
  private static final int MAP = 5;
  private static final int TAG = 6;
  private static final int SIMPLE = 7;

  /** In the lower five bits, this begins an item of unknown length, or ends it with type SIMPLE. */
  private static final int INDEFINITE = 31;

  /**
   * The maximum nesting depth. No message or record is recursive, and none comes near this depth.
   */
  private static final int MAX_DEPTH = 32;

  /** From this value of an item's lower five bits on, 1, 2, 4 or 8 bytes of argument follow. */
  private static final int ONE_BYTE_ARGUMENT = 24;

  private static final int EIGHT_BYTE_ARGUMENT = 27;

  private CborTagCheck() {}

  /**
   * Creates a factory whose parsers do not intern field names. An attacker could otherwise fill the
   * JVM's string table with names whose hash codes collide.
   */
  public static CBORFactory newFactory() {
    return CBORFactory.builder()
        .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
        // An old Jackson would keep names of any length in the factory's own table.
        .configure(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES, JacksonVersion.LIMITS_STRUCTURE)
        .build();
  }

  /**
   * Checks the input without changing the buffer's position. Other malformed input is left for the
   * parser to reject.
   *
   * @throws IllegalArgumentException for a tag, for deep nesting, and for a string whose declared
   *     length exceeds the remaining input
   */
  public static void check(ByteBuffer cbor) {
    Nesting nesting = new Nesting();
    for (int position = cbor.position(); position < cbor.limit(); ) {
      int majorType = (cbor.get(position) & 0xff) >> 5;
      int additionalInfo = cbor.get(position++) & 0x1f;
      long argument = additionalInfo < ONE_BYTE_ARGUMENT ? additionalInfo : 0;
      if (additionalInfo >= ONE_BYTE_ARGUMENT && additionalInfo <= EIGHT_BYTE_ARGUMENT) {
        for (int remainingBytes = 1 << (additionalInfo - ONE_BYTE_ARGUMENT);
            remainingBytes > 0 && position < cbor.limit();
            remainingBytes--) {
          argument = (argument << 8) | (cbor.get(position++) & 0xff);
        }
      }
      if (majorType == TAG) {
        throw new IllegalArgumentException("CBOR with the tag " + argument + "; allowed: no tags");
      } else if (majorType == BYTES || majorType == TEXT) {
        if (argument < 0 || argument > cbor.limit() - position) {
          throw new IllegalArgumentException(
              "CBOR declares %s bytes, but only %s are left"
                  .formatted(argument, cbor.limit() - position));
        }
        position += (int) argument;
      }
      nesting.addItem(majorType, additionalInfo == INDEFINITE, argument);
    }
  }

  /** Counts the items that each open array, map or chunked text still expects. */
  private static final class Nesting {
    private final int[] remainingItems = new int[MAX_DEPTH + 1];
    private int depth;

    /**
     * Counts the next CBOR item, which may open or complete an array, a map or a chunked string.
     *
     * @throws IllegalArgumentException if the nesting becomes too deep
     */
    void addItem(int majorType, boolean isIndefinite, long length) {
      remainingItems[depth]--;
      if (isIndefinite && majorType == SIMPLE) {
        remainingItems[depth] = 0;
      } else if (isIndefinite || majorType == ARRAY || majorType == MAP) {
        if (++depth > MAX_DEPTH) {
          throw new IllegalArgumentException(
              "CBOR is nested more than " + MAX_DEPTH + " levels deep");
        }
        boolean isUnbounded = isIndefinite || length < 0 || length > Integer.MAX_VALUE / 2;
        int itemsPerEntry = majorType == MAP ? 2 : 1;
        remainingItems[depth] = isUnbounded ? Integer.MAX_VALUE : (int) length * itemsPerEntry;
      }
      while (depth > 0 && remainingItems[depth] == 0) {
        depth--;
      }
    }
  }
}
