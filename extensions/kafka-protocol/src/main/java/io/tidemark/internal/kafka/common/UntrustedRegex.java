package io.tidemark.internal.kafka.common;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.function.Predicate;
import org.apache.kafka.common.errors.InvalidRegularExpression;

/**
 * Compiles a regular expression from a Kafka client, such as a topic subscription pattern, without
 * letting the client exhaust the node's CPU or memory.
 *
 * <p>It uses RE2, which matches in linear time. However, RE2 expands counted repetitions such as
 * <code>a{1000}</code> when it compiles them, so expressions that would expand too far are rejected
 * first.
 */
public final class UntrustedRegex {
  private static final int MAX_LENGTH = 1_000;
  private static final int MAX_EXPANDED_LENGTH = 2_000;
  private static final Pattern REPETITION = Pattern.compile("\\{([0-9]{1,9})(?:,([0-9]{0,9}))?}");
  private static final Pattern IGNORES_CASE = Pattern.compile("\\(\\?[a-zA-Z-]*i");

  /**
   * Finds syntax that can denote non-ASCII characters. In a case-insensitive expression, RE2 looks
   * up the other case of each character in a range, and loops forever on some of these.
   */
  private static final Pattern NON_ASCII = Pattern.compile("[^\\x00-\\x7f]|\\\\[pPx]");

  private UntrustedRegex() {}

  /**
   * Compiles the expression to a predicate that tests whether a whole string matches.
   *
   * @throws InvalidRegularExpression if the expression is invalid or too expensive to compile
   */
  public static Predicate<String> compile(String expression) {
    if (expression.length() > MAX_LENGTH || expandedLength(expression) > MAX_EXPANDED_LENGTH) {
      throw new InvalidRegularExpression(
          "the regular expression is too large; allowed: %s characters, and %s with all {n} written out"
              .formatted(MAX_LENGTH, MAX_EXPANDED_LENGTH));
    }
    if (IGNORES_CASE.matcher(expression).find() && NON_ASCII.matcher(expression).find()) {
      throw new InvalidRegularExpression(
          "a regular expression that ignores case may have only ASCII, and no \\p or \\x");
    }
    try {
      return Pattern.compile(expression)::matches;
    } catch (PatternSyntaxException e) {
      throw new InvalidRegularExpression(e.getMessage());
    }
  }

  /**
   * Estimates the expression's length with all counted repetitions written out. To get an upper
   * bound without parsing, a repeated group is assumed to include everything before it.
   */
  private static double expandedLength(String expression) {
    double length = 0;
    int end = 0;
    for (Matcher repetition = REPETITION.matcher(expression);
        repetition.find();
        end = repetition.end()) {
      String maxCount = repetition.group(2);
      int times =
          Integer.parseInt(maxCount == null || maxCount.isEmpty() ? repetition.group(1) : maxCount);
      length += repetition.start() - end;
      // A repetition after an empty quotation, \Q\E, applies to whatever precedes the quotation,
      // which may be a group.
      boolean repeatsGroup =
          repetition.start() > 0 && ")E".indexOf(expression.charAt(repetition.start() - 1)) >= 0;
      length = repeatsGroup ? length * Math.max(1, times) : length + times;
    }
    return length + expression.length() - end;
  }
}
