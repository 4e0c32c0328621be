package io.tidemark.benchmark;

import static io.tidemark.benchmark.Charts.MARGIN;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Draws the latencies at a fixed rate, with a panel for each round-trip time. Each system has a bar
 * from its p50 to its p99. The scale is logarithmic, so equal ratios look equal in all panels.
 */
final class LatencyChart {
  /** The results, relative to the directory of the published ones. */
  static final String FILE = "latency/latency.jsonl";

  private static final List<Integer> GRID_MS = List.of(1, 3, 10, 30, 100, 300, 1_000);
  private static final int ROW = 17;

  private final Svg svg = new Svg();
  private int y = 50;

  private LatencyChart() {}

  static String draw(Path results) throws IOException {
    LatencyChart chart = new LatencyChart();
    chart.svg.text(MARGIN, 28, "title", "How long does a write take?");
    chart.svg.text(
        MARGIN,
        47,
        "note",
        "Each bar runs from the p50 to the p99, in ms until the acknowledgement. Medians of five alternating runs.");
    Files.readAllLines(results.resolve(FILE)).stream()
        .map(Measurement::parse)
        .collect(groupingBy(run -> Setup.of(run).roundTripMs(), TreeMap::new, toList()))
        .forEach(chart::drawPanel);
    chart.y += ROW + 4;
    GRID_MS.forEach(ms -> chart.svg.text(x(ms), chart.y, "note middle", String.valueOf(ms)));
    return chart.svg.document(chart.y + MARGIN);
  }

  private void drawPanel(int roundTripMs, List<Measurement> runs) {
    y += ROW + 10;
    svg.text(MARGIN, y, "heading", "Round trip of " + roundTripMs + " ms");
    Map<String, List<Measurement>> byWorkload =
        runs.stream()
            .collect(
                groupingBy(
                    run -> Setup.of(run).describeLatencyWorkload(), LinkedHashMap::new, toList()));
    byWorkload.forEach(
        (workload, ofWorkload) -> {
          y += 5;
          svg.text(MARGIN, y + ROW, "", workload);
          ofWorkload.stream()
              .collect(groupingBy(run -> run.text("contestant"), LinkedHashMap::new, toList()))
              .forEach(this::drawBar);
        });
  }

  private void drawBar(String contestant, List<Measurement> runs) {
    y += ROW;
    double p50 = median(runs, "p50Ms");
    double p99 = median(runs, "p99Ms");
    GRID_MS.forEach(ms -> svg.line(x(ms), y - 13, x(ms), y + 4, "#e4e7eb"));
    svg.text(180, y, "note", Comparison.nameOf(contestant));
    svg.bar(
        x(p50), x(p99), y - 4, contestant.equals(Contestant.TIDEMARK) ? Charts.BLUE : Charts.GRAY);
    svg.text(Svg.WIDTH - MARGIN, y, "end", Charts.number(p50, 2) + " to " + Charts.number(p99, 2));
  }

  private static double median(List<Measurement> runs, String field) {
    return Spread.of(runs.stream().map(run -> run.number(field)).toList()).median();
  }

  private static double x(double millis) {
    return 345 + 120 * Math.log10(millis);
  }
}
