package io.tidemark.benchmark;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Formats benchmark results as Markdown tables, with the median and range of each metric and the
 * ratio between Tidemark and the other systems. Ratios pair the n-th runs of two systems, because
 * those ran in the same round and thus under similar conditions.
 */
public final class Table {
  private static final String KAFKA = "kafka";
  private static final String BUSIEST_NODE = "busiestNodeMicrosPerRecord";
  private static final String CALLS =
      "| in flight | partitions | flush | contestant | runs | %s/s | p50, ms | p99, ms | µs of CPU a call"
          + " | of the busiest node | Tidemark to it | its CPU time to it | its p99 to it |\n"
          + "|--:|--:|---|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|\n";

  private Table() {}

  /** Prints the tables for the result file that the only argument names. */
  public static void main(String[] args) throws Exception {
    if (args.length != 1) {
      System.err.println("usage: verification/benchmarks/run table RESULTS");
      System.exit(2);
    }
    try (Stream<String> lines = Files.lines(Path.of(args[0]))) {
      System.out.print(of(lines.map(Measurement::parse).toList()));
    }
  }

  static String of(List<Measurement> measurements) {
    return part(
            measurements,
            "throughput",
            "| size | partitions | flush | contestant | runs | records/s | MB/s | µs of CPU a record"
                + " | Tidemark to it |\n|--:|--:|---|---|--:|--:|--:|--:|--:|\n")
        + part(
            measurements,
            "latency",
            "| round trip, ms | workload | contestant | runs | p50, ms | p99, ms | end to end: p50 | p99"
                + " | Tidemark's p50 to it | its p99 to it |\n|--:|---|---|--:|--:|--:|--:|--:|--:|--:|\n")
        + part(
            measurements,
            "read",
            "| size | partitions | flush | contestant | runs | records/s | MB/s"
                + " | µs of CPU a record, client | nodes | it to Kafka |\n"
                + "|--:|--:|---|---|--:|--:|--:|--:|--:|--:|\n")
        + Stream.of(Plan.Workload.values())
            .filter(Plan.Workload::callsMachine)
            .map(it -> part(measurements, it.toString(), CALLS.formatted(it)))
            .collect(Collectors.joining());
  }

  private static String part(List<Measurement> all, String workload, String heading) {
    Map<Setup, Map<String, List<Measurement>>> groups =
        all.stream()
            .filter(it -> it.text("workload").equals(workload))
            .collect(
                Collectors.groupingBy(
                    Setup::of,
                    LinkedHashMap::new,
                    Collectors.groupingBy(
                        it -> it.text("contestant"), LinkedHashMap::new, Collectors.toList())));
    if (groups.isEmpty()) {
      return "";
    }
    StringBuilder table = new StringBuilder(heading);
    groups.forEach(
        (setup, contestants) ->
            contestants.forEach((name, runs) -> table.append(row(setup, name, runs, contestants))));
    return table.append('\n').toString();
  }

  private static String row(
      Setup setup,
      String name,
      List<Measurement> runs,
      Map<String, List<Measurement>> contestants) {
    List<Measurement> tidemark = contestants.get(Contestant.TIDEMARK);
    if (setup.workload().callsMachine()) {
      return String.format(
          Locale.ROOT,
          "| %,d | %d | %s | %s | %d | %s | %s | %s | %s | %s | %s | %s | %s |%n",
          setup.inFlight(),
          (int) runs.get(0).number("partitions"),
          setup.flush(),
          name,
          runs.size(),
          cell(runs, "recordsPerSecond"),
          cell(runs, "p50Ms"),
          cell(runs, "p99Ms"),
          cell(runs, "cpuMicrosPerRecord"),
          runs.get(0).fields().containsKey(BUSIEST_NODE) ? cell(runs, BUSIEST_NODE) : "",
          ratio(tidemark, runs, "recordsPerSecond"),
          ratio(tidemark, runs, "cpuMicrosPerRecord"),
          ratio(tidemark, runs, "p99Ms"));
    }
    if (setup.workload() == Plan.Workload.LATENCY) {
      return "| %s | %s | %s | %s | %s | %s | %s | %s | %s | %s |%n"
          .formatted(
              setup.roundTripMs(),
              setup.describeLatencyWorkload(),
              name,
              runs.size(),
              cell(runs, "p50Ms"),
              cell(runs, "p99Ms"),
              cell(runs, "endToEndp50Ms"),
              cell(runs, "endToEndp99Ms"),
              ratio(tidemark, runs, "p50Ms"),
              ratio(tidemark, runs, "p99Ms"));
    }
    String start =
        String.format(
            Locale.ROOT,
            "| %,d B | %d | %s | %s | %d",
            setup.size(),
            setup.partitions(),
            setup.flush(),
            name,
            runs.size());
    if (setup.workload() == Plan.Workload.READ) {
      return start
          + " | %s | %s | %s | %s | %s |%n"
              .formatted(
                  cell(runs, "recordsPerSecond"),
                  cell(runs, "mbPerSecond"),
                  cell(runs, "clientMicrosPerRecord"),
                  cell(runs, "nodesMicrosPerRecord"),
                  ratio(runs, contestants.get(KAFKA), "recordsPerSecond"));
    }
    return start
        + " | %s | %s | %s | %s |%n"
            .formatted(
                cell(runs, "recordsPerSecond"),
                cell(runs, "mbPerSecond"),
                cell(runs, "cpuMicrosPerRecord"),
                ratio(tidemark, runs, "recordsPerSecond"));
  }

  private static String cell(List<Measurement> runs, String field) {
    return cell(values(runs, field));
  }

  private static String cell(List<Double> values) {
    Spread spread = Spread.of(values);
    String median = number(spread.median());
    return values.size() == 1
        ? median
        : median + " (" + number(spread.least()) + "–" + number(spread.most()) + ")";
  }

  private static String ratio(List<Measurement> of, List<Measurement> to, String field) {
    if (of == null || to == null || of == to) {
      return "";
    }
    return cell(Spread.ratios(values(of, field), values(to, field)));
  }

  private static List<Double> values(List<Measurement> runs, String field) {
    return runs.stream().map(it -> it.number(field)).toList();
  }

  private static String number(double value) {
    return String.format(Locale.ROOT, value < 100 ? "%.2f" : "%,.0f", value);
  }
}
