package io.tidemark.machines.internal.codec.json;

import io.tidemark.machines.internal.codec.schema.CodecException;
import io.tidemark.machines.internal.codec.schema.ScalarFormat;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.Locale;

/**
 * Limits the nesting depth and the size of numeric values in the JSON of state machines' commands
 * and queries, so that a few bytes from a client cannot keep a partition's thread busy for a long
 * time. The limits also apply when such JSON is written, so a timer cannot store a command that
 * would be rejected when it fires. They do not apply to states and events, which the application's
 * own code creates.
 */
public final class CallerValueLimits {
  /**
   * The maximum nesting of arrays and objects. Deep nesting could overflow the stack, and each
   * nested set hashes all of its contents again.
   */
  private static final int MAX_DEPTH = 100;

  /**
   * The maximum scale and precision of a decimal. Adding 1 to the short number 1e999999999 would
   * compute a billion digits.
   */
  private static final int MAX_DIGITS = 1_000;

  /**
   * The maximum length of a locale's language tag. The JDK caches the locales that it has parsed,
   * so long language tags could fill the heap.
   */
  private static final int MAX_LANGUAGE_TAG_LENGTH = 255;

  /** Multiplying a byte by this number repeats it in all eight bytes of a long. */
  private static final long EACH_BYTE = 0x0101010101010101L;

  private CallerValueLimits() {}

  /** Throws if arrays and objects are nested too deeply. The JSON need not be valid. */
  public static void checkDepth(ByteBuffer json) {
    if (!mayExceedMaxDepth(json)) {
      return;
    }
    int depth = 0;
    boolean isInString = false;
    for (int index = json.position(); index < json.limit(); index++) {
      byte character = json.get(index);
      if (character == '"') {
        isInString = !isInString;
      } else if (isInString) {
        if (character == '\\') {
          // Skip the escaped character, which may be a quote.
          index++;
        }
      } else if (character == ']' || character == '}') {
        depth--;
      } else if ((character == '[' || character == '{') && ++depth > MAX_DEPTH) {
        throw new CodecException(
            "its JSON is nested more than %s levels deep; use a flatter structure", MAX_DEPTH);
      }
    }
  }

  /**
   * Returns false if the JSON has too few opening brackets and braces to be nested too deeply. It
   * counts them in eight bytes at a time, which is far cheaper than keeping track of strings.
   */
  private static boolean mayExceedMaxDepth(ByteBuffer json) {
    // Assume the worst for the last bytes, which do not fill a long.
    int openings = json.remaining() % Long.BYTES;
    int end = json.limit() - openings;
    for (int index = json.position(); index < end && openings <= MAX_DEPTH; index += Long.BYTES) {
      // '[' and '{' differ only in the bit 0x20, so exactly these two bytes become zero.
      long bytes = (json.getLong(index) | (0x20 * EACH_BYTE)) ^ ('{' * EACH_BYTE);
      // The addition carries into the highest bit of each byte that has one of its lower bits set.
      long nonZero = ((bytes & (0x7f * EACH_BYTE)) + 0x7f * EACH_BYTE) | bytes;
      openings += Long.bitCount(~nonZero & (EACH_BYTE << 7));
    }
    return openings > MAX_DEPTH;
  }

  /** Adds the limits to the format, if its type needs any. */
  static ScalarFormat applyTo(ScalarFormat format) {
    Class<?> type = format.type();
    if (type == Locale.class) {
      return new ScalarFormat(
          type,
          format.token(),
          format.print().andThen(CallerValueLimits::checkLanguageTag),
          format.parse().compose(CallerValueLimits::checkLanguageTag));
    }
    if (type == BigDecimal.class || type == scala.math.BigDecimal.class) {
      return new ScalarFormat(
          type,
          format.token(),
          format.print().compose(CallerValueLimits::checkDecimal),
          format.parse().andThen(CallerValueLimits::checkDecimal));
    }
    return format;
  }

  private static String checkLanguageTag(String tag) {
    if (tag.length() > MAX_LANGUAGE_TAG_LENGTH) {
      throw new CodecException(
          "a locale has %s characters, but the limit is %s", tag.length(), MAX_LANGUAGE_TAG_LENGTH);
    }
    return tag;
  }

  /**
   * Returns a Java or Scala decimal unchanged, or throws if its scale or precision exceeds the
   * limit.
   */
  static Object checkDecimal(Object number) {
    long digits = 0;
    if (number instanceof BigDecimal decimal) {
      digits = Math.abs((long) decimal.scale());
    } else if (number instanceof scala.math.BigDecimal decimal) {
      digits = Math.max(Math.abs((long) decimal.scale()), decimal.mc().getPrecision());
    }
    if (digits > MAX_DIGITS) {
      throw new CodecException(
          "a decimal has a scale or precision of %s digits, but the limit is %s; round it",
          digits, MAX_DIGITS);
    }
    return number;
  }
}
