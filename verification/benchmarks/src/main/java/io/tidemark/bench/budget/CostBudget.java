package io.tidemark.bench.budget;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Parses {@code budget.txt} and checks measured costs against it. For each workload of the
 * performance regression check {@code bench budget}, that file limits counts such as the flushes or
 * allocated bytes per operation.
 */
public final class CostBudget {
  private static final String FILE = "verification/benchmarks/src/main/resources/budget.txt";

  /**
   * @param usual the count when the line was written
   */
  record Line(double usual, double limit) {}

  private final Map<String, Line> lines = new HashMap<>();

  CostBudget(String text) {
    text.lines().filter(it -> !it.isBlank() && !it.startsWith("#")).forEach(this::add);
  }

  public static CostBudget load() throws IOException {
    try (InputStream in = CostBudget.class.getResourceAsStream("/budget.txt")) {
      return new CostBudget(new String(in.readAllBytes(), UTF_8));
    }
  }

  private void add(String line) {
    if (!line.matches("\\w+ +\\w+( +\\d+(\\.\\d+)?){2}")) {
      throw new IllegalArgumentException(
          "%s has the line '%s'; expected: work, count, usual value, limit".formatted(FILE, line));
    }
    String[] words = line.split(" +");
    lines.put(
        words[0] + " " + words[1],
        new Line(Double.parseDouble(words[2]), Double.parseDouble(words[3])));
  }

  /** Null when the file has none. */
  Line lineOf(String work, CostMetric count) {
    return lines.get(work + " " + count);
  }

  /** Says what is wrong with this measured count, if anything. */
  public Optional<String> check(String work, CostMetric count, double measured) {
    Line line = lineOf(work, count);
    if (line == null) {
      return Optional.of("%s %s has no budget; add a line to %s".formatted(work, count, FILE));
    }
    boolean isMinimum = count == CostMetric.OPERATIONS_PER_FLUSH;
    if (isMinimum ? measured >= line.limit() : measured <= line.limit()) {
      return Optional.empty();
    }
    return Optional.of(
        String.format(
            Locale.ROOT,
            "%s %s is %.4f, usually %.4f, and at %s %.4f. Remove the new cost, or change the line in %s"
                + " and say why",
            work,
            count,
            measured,
            line.usual(),
            isMinimum ? "least" : "most",
            line.limit(),
            FILE));
  }
}
