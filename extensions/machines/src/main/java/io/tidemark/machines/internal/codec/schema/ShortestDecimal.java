package io.tidemark.machines.internal.codec.schema;

import com.fasterxml.jackson.core.io.NumberOutput;
import io.tidemark.internal.protocol.codec.JacksonVersion;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Prints a floating-point number as the shortest decimal that identifies it, as {@link
 * Double#toString} does from Java 19 on. All replicas must print the same digits, because the JSON
 * codec detects a loss of precision by printing each number that it has parsed and comparing it
 * with the input. Java 17's own method sometimes prints other digits. Jackson has a fast
 * implementation from version 2.14 on, and for older versions this class computes the same text
 * more slowly.
 */
final class ShortestDecimal {
  // Two decimals with at most this many digits never denote the same normal number.
  private static final int UNIQUE_DOUBLE_DIGITS = 15;
  private static final int UNIQUE_FLOAT_DIGITS = 6;

  private ShortestDecimal() {}

  static String ofDouble(double value) {
    return JacksonVersion.PRINTS_SHORTEST_DECIMALS
        ? NumberOutput.toString(value, true)
        : computeDouble(value);
  }

  static String ofFloat(float value) {
    return JacksonVersion.PRINTS_SHORTEST_DECIMALS
        ? NumberOutput.toString(value, true)
        : computeFloat(value);
  }

  /** Prints a double as its shortest decimal without Jackson's help. */
  static String computeDouble(double value) {
    int uniqueDigits = Math.abs(value) < Double.MIN_NORMAL ? 0 : UNIQUE_DOUBLE_DIGITS;
    return shorten(
        value, Double.toString(value), uniqueDigits, text -> Double.parseDouble(text) == value);
  }

  /** Prints a float as its shortest decimal without Jackson's help. */
  static String computeFloat(float value) {
    int uniqueDigits = Math.abs(value) < Float.MIN_NORMAL ? 0 : UNIQUE_FLOAT_DIGITS;
    return shorten(
        value, Float.toString(value), uniqueDigits, text -> Float.parseFloat(text) == value);
  }

  /**
   * Removes digits from the JDK's text of a number for as long as it parses to the same value.
   *
   * @param uniqueDigits the precision up to which the JDK's text is known to be the shortest
   */
  private static String shorten(
      double value, String jdkText, int uniqueDigits, Predicate<String> parsesToSameValue) {
    if (value == 0 || !Double.isFinite(value)) {
      return jdkText;
    }
    BigDecimal shortest = new BigDecimal(jdkText);
    if (shortest.precision() > uniqueDigits) {
      BigDecimal exact = new BigDecimal(value);
      // Stop at two digits, because Java's notation always prints at least two.
      for (int digits = shortest.precision(); digits >= 2; digits--) {
        Optional<BigDecimal> rounded = round(exact, digits, parsesToSameValue);
        if (rounded.isEmpty()) {
          break;
        }
        shortest = rounded.get();
      }
    }
    return inJavaNotation(shortest.stripTrailingZeros());
  }

  /**
   * Rounds to this many digits, if the result still parses to the same value. Floating-point
   * numbers are further apart above a power of two, so rounding up may work when rounding to the
   * nearest does not.
   */
  private static Optional<BigDecimal> round(
      BigDecimal exact, int digits, Predicate<String> parsesToSameValue) {
    return Stream.of(RoundingMode.HALF_EVEN, RoundingMode.UP)
        .map(mode -> exact.round(new MathContext(digits, mode)))
        .filter(rounded -> parsesToSameValue.test(rounded.toString()))
        .findFirst();
  }

  /**
   * Formats a decimal as {@link Double#toString} does, with an exponent if it is very large or
   * small.
   */
  private static String inJavaNotation(BigDecimal decimal) {
    int exponent = decimal.precision() - decimal.scale() - 1;
    return exponent >= -3 && exponent < 7
        ? withFraction(decimal)
        : withFraction(decimal.scaleByPowerOfTen(-exponent)) + "E" + exponent;
  }

  /** Formats a decimal without an exponent, and with at least one digit after the point. */
  private static String withFraction(BigDecimal decimal) {
    return decimal.toPlainString() + (decimal.scale() > 0 ? "" : ".0");
  }
}
