package io.tidemark.internal.cli.console;

import io.tidemark.internal.text.EscapingPrinter;
import io.tidemark.internal.text.UntrustedText;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Collects the rows of a table, and prints them on standard output with aligned columns. */
public final class Columns {
  private final List<List<String>> rows = new ArrayList<>();
  private final int[] widths;

  public Columns(String... headings) {
    widths = new int[headings.length];
    add((Object[]) headings);
  }

  /** Adds a row, which has a cell for each heading. */
  public void add(Object... cells) {
    List<String> row = Arrays.stream(cells).map(it -> UntrustedText.escape(it.toString())).toList();
    Arrays.setAll(widths, column -> Math.max(widths[column], row.get(column).length()));
    rows.add(row);
  }

  public void print() {
    for (List<String> row : rows) {
      StringBuilder line = new StringBuilder();
      for (int column = 0; column < widths.length; column++) {
        String cell = row.get(column);
        line.append(cell).repeat(' ', widths[column] - cell.length() + 2);
      }
      EscapingPrinter.out().println(line.toString().stripTrailing());
    }
  }
}
