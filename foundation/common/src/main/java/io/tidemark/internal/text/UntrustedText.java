package io.tidemark.internal.text;

import java.util.HexFormat;

/**
 * Escapes the characters with which text could forge a log line or control a terminal.
 *
 * <p>IDs, keys and exception messages often come from end users. A line break in such a text starts
 * what looks like another log line, an escape sequence can rewrite the operator's screen, and a
 * bidirectional override changes the order in which a line is displayed.
 *
 * <p>Invariant: escaping a text twice gives the same result as escaping it once. The notation is
 * JSON's, so a line of compact JSON keeps its meaning.
 */
public final class UntrustedText {
  private UntrustedText() {}

  /** Replaces each unsafe UTF-16 unit with a backslash, a {@code u} and four hexadecimal digits. */
  public static String escape(String text) {
    if (isSafe(text)) {
      return text;
    }
    StringBuilder escaped = new StringBuilder(text.length());
    text.codePoints().forEach(codePoint -> append(codePoint, escaped));
    return escaped.toString();
  }

  /** Returns whether the text has nothing to escape. */
  public static boolean isSafe(String text) {
    return text.codePoints().noneMatch(UntrustedText::isUnsafe);
  }

  private static void append(int codePoint, StringBuilder escaped) {
    if (isUnsafe(codePoint)) {
      for (char unit : Character.toChars(codePoint)) {
        escaped.append("\\u").append(HexFormat.of().toHexDigits(unit));
      }
    } else {
      escaped.appendCodePoint(codePoint);
    }
  }

  private static boolean isUnsafe(int codePoint) {
    int type = Character.getType(codePoint);
    return type == Character.CONTROL
        || type == Character.FORMAT
        || type == Character.SURROGATE
        || type == Character.LINE_SEPARATOR
        || type == Character.PARAGRAPH_SEPARATOR;
  }
}
