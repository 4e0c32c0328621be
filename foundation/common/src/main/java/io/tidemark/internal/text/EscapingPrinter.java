package io.tidemark.internal.text;

import java.io.PrintStream;
import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Prints the output of command-line tools, which show IDs, values and failure reasons that end
 * users may have chosen. Line breaks and control characters are escaped everywhere except in format
 * strings, so that such text cannot forge output lines or control the terminal.
 */
public record EscapingPrinter(PrintStream stream) {
  public static EscapingPrinter out() {
    return new EscapingPrinter(System.out);
  }

  public static EscapingPrinter err() {
    return new EscapingPrinter(System.err);
  }

  public void println() {
    stream.println();
  }

  /** Prints the value as exactly one line, by escaping any line breaks in it. */
  public void println(@Nullable Object line) {
    stream.println(UntrustedText.escape(String.valueOf(line)));
  }

  /**
   * Prints formatted text in the root locale, and escapes the arguments. The format must be a
   * constant, because it is not escaped.
   */
  @SuppressWarnings("AnnotateFormatMethod") // The library does not depend on that annotation.
  public void printf(String format, @Nullable Object... arguments) {
    stream.printf(
        Locale.ROOT, format, Arrays.stream(arguments).map(EscapingPrinter::escape).toArray());
  }

  /** Escapes an argument. A safe one keeps its type, which numeric and time specifiers need. */
  private static @Nullable Object escape(@Nullable Object argument) {
    String text = String.valueOf(argument);
    return UntrustedText.isSafe(text) ? argument : UntrustedText.escape(text);
  }
}
