package io.tidemark.kafka.common;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.function.Predicate;
import org.apache.kafka.common.errors.InvalidRegularExpression;

/** A regular expression from a client. RE2 matches in linear time, so it cannot block a thread. */
public final class ClientPattern {
  private static final int MAX_LENGTH = 1_000;
  private static final int MAX_REPETITIONS = 10_000;
  private static final Pattern REPETITION = Pattern.compile("[{,]([0-9]{1,9}),?}");

  private ClientPattern() {}

  /**
   * @throws InvalidRegularExpression when it is invalid or too large
   */
  public static Predicate<String> compile(String expression) {
    if (expression.length() > MAX_LENGTH || repetitions(expression) > MAX_REPETITIONS) {
      throw new InvalidRegularExpression("the regular expression is too large; use a simpler one");
    }
    try {
      return Pattern.compile(expression)::matches;
    } catch (PatternSyntaxException e) {
      throw new InvalidRegularExpression(e.getMessage());
    }
  }

  /** An upper bound: RE2 expands counted repetitions, and nested ones multiply. */
  private static double repetitions(String expression) {
    double product = 1;
    for (Matcher counts = REPETITION.matcher(expression); counts.find(); ) {
      product *= Math.max(1, Integer.parseInt(counts.group(1)));
    }
    return product;
  }
}
