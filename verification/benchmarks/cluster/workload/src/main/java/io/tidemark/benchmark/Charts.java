package io.tidemark.benchmark;

import static java.util.stream.Collectors.groupingBy;

import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.Stream;

/**
 * Implements {@code verification/benchmarks/run charts}, which draws the documentation's SVG
 * performance charts from the results in {@code verification/benchmarks/results}. Runs are compared
 * only within one file, because the host's speed changes from one file to the next.
 */
public final class Charts {
  private static final List<String> PEERS =
      List.of(
          "Kafka",
          "Kafka, not flushed",
          "JRaft",
          "JRaft, split into groups",
          "JRaft, batched entries",
          "etcd",
          "PostgreSQL, 2 standbys",
          "PostgreSQL");
  static final String BLUE = "#56a8e0";
  private static final String ORANGE = "#e69f00";
  static final String GRAY = "#c4cad1";
  static final int MARGIN = 16;
  static final int ROW = 22;

  private Charts() {}

  /** The argument is the directory for the charts; docs/images by default. */
  public static void main(String[] args) throws IOException {
    if (args.length > 1 || args.length == 1 && !Files.isDirectory(Path.of(args[0]))) {
      System.err.println("usage: verification/benchmarks/run charts [EXISTING_DIRECTORY]");
      System.exit(2);
    }
    Path home = Path.of(System.getProperty("benchmark.home"));
    Path target = args.length == 1 ? Path.of(args[0]) : home.resolve("docs/images");
    Path results = home.resolve("verification/benchmarks/results");
    List<Comparison> all = read(results);
    Files.writeString(target.resolve("chart-ratios.svg"), ratios(all));
    Files.writeString(target.resolve("chart-latency.svg"), LatencyChart.draw(results));
    for (Map.Entry<String, List<Comparison>> chart :
        all.stream().collect(groupingBy(Comparison::chart)).entrySet()) {
      Files.writeString(target.resolve("chart-" + chart.getKey() + ".svg"), bars(chart.getValue()));
    }
  }

  private static List<Comparison> read(Path directory) throws IOException {
    List<Comparison> all = new ArrayList<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.filter(it -> it.toString().endsWith(".jsonl")).sorted().toList()) {
        try {
          all.addAll(
              Comparison.allOf(Files.readAllLines(file).stream().map(Measurement::parse).toList()));
        } catch (IllegalArgumentException e) {
          throw new IllegalArgumentException(file + ": " + e.getMessage(), e);
        }
      }
    }
    return all;
  }

  /** Each bar starts at 1, on a logarithmic scale: half as fast is as long as twice as fast. */
  private static String ratios(List<Comparison> all) {
    DoubleSummaryStatistics ratios =
        all.stream()
            .flatMap(it -> PEERS.stream().flatMap(peer -> it.speedAgainst(peer).stream()))
            .mapToDouble(Charts::log2)
            .summaryStatistics();
    int lowest = (int) Math.min(-1, Math.floor(ratios.getMin()));
    int highest = (int) Math.max(1, Math.ceil(ratios.getMax()));
    DoubleUnaryOperator x = ratio -> 300 + 310 * (log2(ratio) - lowest) / (highest - lowest);

    Svg svg = new Svg();
    svg.text(MARGIN, 28, "title", "How many times as fast is Tidemark?");
    svg.text(
        MARGIN,
        47,
        "note",
        "One build, one host, and default settings unless marked as tuned. Median and range of alternating runs.");
    int y = 56;
    for (String peer : PEERS) {
      if (all.stream().allMatch(it -> it.speedAgainst(peer).isEmpty())) {
        continue;
      }
      y += ROW + 6;
      svg.text(MARGIN, y, "heading", "Against " + peer);
      for (Comparison comparison : all) {
        if (!comparison.speedAgainst(peer).isEmpty()) {
          y += ROW;
          Spread speed = Spread.of(comparison.speedAgainst(peer));
          for (int power = lowest; power <= highest; power++) {
            double at = x.applyAsDouble(Math.pow(2, power));
            svg.line(at, y - 15, at, y + 7, power == 0 ? "#1f2328" : "#e4e7eb");
          }
          svg.text(MARGIN, y, "", comparison.title());
          svg.bar(
              x.applyAsDouble(1),
              x.applyAsDouble(speed.median()),
              y - 4,
              speed.median() < 1 ? ORANGE : BLUE);
          svg.range(x.applyAsDouble(speed.least()), x.applyAsDouble(speed.most()), y - 4);
          figures(svg, 660, y, speed, 2);
          int pairs = comparison.speedAgainst(peer).size();
          svg.text(Svg.WIDTH - MARGIN, y, "note end", pairs + (pairs == 1 ? " pair" : " pairs"));
        }
      }
    }
    y += ROW;
    for (int power = lowest; power <= highest; power++) {
      String label = power < 0 ? "1/" + (1 << -power) : String.valueOf(1 << power);
      svg.text(x.applyAsDouble(Math.pow(2, power)), y, "note middle", label);
    }
    svg.text(x.applyAsDouble(1) - 8, y + 17, "note end", "slower");
    svg.text(x.applyAsDouble(1) + 8, y + 17, "note", "faster");
    return svg.document(y + 17 + MARGIN);
  }

  /** A panel for each comparison, with a scale of its own that starts at 0. */
  private static String bars(List<Comparison> comparisons) {
    Svg svg = new Svg();
    int y = 0;
    for (Comparison comparison : comparisons) {
      y += ROW + 8;
      svg.text(MARGIN, y, "heading", comparison.title());
      int runs = comparison.values().values().stream().mapToInt(List::size).min().orElseThrow();
      String note = "%s, more is better; median and range of %s runs";
      svg.text(Svg.WIDTH - MARGIN, y, "note end", note.formatted(comparison.unit(), runs));
      double most =
          comparison.values().values().stream().flatMap(List::stream).reduce(0.0, Math::max);
      DoubleUnaryOperator x = value -> 160 + 400 * value / most;
      for (Map.Entry<String, List<Double>> contestant : comparison.values().entrySet()) {
        y += ROW;
        Spread spread = Spread.of(contestant.getValue());
        String color = contestant.getKey().startsWith(Comparison.TIDEMARK) ? BLUE : GRAY;
        svg.text(MARGIN, y, "", contestant.getKey());
        svg.bar(x.applyAsDouble(0), x.applyAsDouble(spread.median()), y - 4, color);
        svg.range(x.applyAsDouble(spread.least()), x.applyAsDouble(spread.most()), y - 4);
        figures(svg, 650, y, spread, 3);
      }
    }
    return svg.document(y + MARGIN);
  }

  /** Prints the median right-aligned at the x coordinate {@code left}, followed by the range. */
  private static void figures(Svg svg, int left, int y, Spread spread, int digits) {
    svg.text(left, y, "heading end", number(spread.median(), digits));
    svg.text(
        left + 12,
        y,
        "note",
        number(spread.least(), digits) + " to " + number(spread.most(), digits));
  }

  static String number(double value, int significantDigits) {
    BigDecimal rounded = BigDecimal.valueOf(value).round(new MathContext(significantDigits));
    return String.format(Locale.ROOT, "%,." + Math.max(0, rounded.scale()) + "f", rounded);
  }

  private static double log2(double value) {
    return Math.log(value) / Math.log(2);
  }
}
