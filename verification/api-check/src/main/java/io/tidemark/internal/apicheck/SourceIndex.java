package io.tidemark.internal.apicheck;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Finds the lines of a source file from which a guide's snippet was copied. White space is ignored,
 * because a guide indents and wraps its snippets differently.
 */
final class SourceIndex {
  /** The lines from {@code first} to {@code last}, inclusive, which count from 1. */
  record Lines(int first, int last) {
    boolean contains(long line) {
      return first <= line && line <= last;
    }
  }

  /** The source without white space. */
  private final StringBuilder text = new StringBuilder();

  /** For each line, the length of the text up to the end of that line. */
  private final List<Integer> lineEnds = new ArrayList<>();

  SourceIndex(String source) {
    for (String line : source.lines().toList()) {
      // The compiler does not check a snippet that appears only in a Javadoc comment.
      if (!line.strip().startsWith("*")) {
        text.append(line.replaceAll("\\s", ""));
      }
      lineEnds.add(text.length());
    }
  }

  /** Returns the lines of each part of the snippet. A line {@code // ...} separates the parts. */
  Optional<List<Lines>> find(String snippet) {
    List<Lines> parts = new ArrayList<>();
    int end = 0;
    for (String part : snippet.split("(?m)^\\s*// \\.\\.\\.$", -1)) {
      String wanted = new SourceIndex(part).text.toString();
      if (!wanted.isEmpty()) {
        int start = text.indexOf(wanted, end);
        if (start < 0) {
          return Optional.empty();
        }
        end = start + wanted.length();
        parts.add(new Lines(lineAt(start), lineAt(end - 1)));
      }
    }
    return Optional.of(parts);
  }

  private int lineAt(int offset) {
    return 1 + (int) lineEnds.stream().filter(end -> end <= offset).count();
  }
}
