package io.tidemark.benchmark;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The data for one panel of a performance chart: the values of one metric, such as records per
 * second, for Tidemark and the other systems that were measured with the same parameters.
 *
 * @param chart the name of the chart that contains the panel
 * @param values for each system, the results of its runs in chronological order
 */
record Comparison(String chart, String title, String unit, Map<String, List<Double>> values) {
  static final String TIDEMARK = "Tidemark";

  /**
   * Groups the lines of one result file, from {@link ClusterBenchmark} or {@code
   * verification/benchmarks/journals/run}. Runs of other builds of Tidemark are left out.
   */
  static List<Comparison> allOf(List<Measurement> lines) {
    if (lines.stream().allMatch(it -> it.fields().containsKey("journal"))) {
      return List.of(
          ofJournals("200 entities persist events", "events/s", lines, "busyEventsPerSecond"),
          ofJournals("One entity persists events", "events/s", lines, "loneEventsPerSecond"),
          ofJournals(
              "Entities recover from 20 events", "entities/s", lines, "recoveriesPerSecond"));
    }
    List<Comparison> all = new ArrayList<>();
    lines.stream()
        .collect(groupingBy(Setup::of, LinkedHashMap::new, toList()))
        .forEach((setup, runs) -> all.add(of(setup, runs).labelledIfTuned(runs)));
    return all;
  }

  private static Comparison ofJournals(
      String title, String unit, List<Measurement> runs, String field) {
    return new Comparison("entities", title, unit, values(runs, "journal", field))
        .labelledIfTuned(runs);
  }

  /** Says in the title if the runs did not use the default settings. */
  private Comparison labelledIfTuned(List<Measurement> runs) {
    boolean usesDefaults = runs.get(0).fields().getOrDefault("tuning", "").equals("");
    String tuning = usesDefaults ? "" : runs.get(0).text("tuning");
    String label = tuning.matches("\\d+ partitions?") ? ", " + tuning : " (tuned)";
    return usesDefaults ? this : new Comparison(chart, title + label, unit, values);
  }

  private static Comparison of(Setup setup, List<Measurement> runs) {
    Plan.Workload workload = setup.workload();
    String size = setup.size() % 1024 == 0 ? setup.size() / 1024 + " KiB" : setup.size() + " B";
    String flush = setup.flush().equals("os") ? "not flushed" : "flushed";
    String inFlight = String.format(Locale.ROOT, "%,d", setup.inFlight());
    String title =
        switch (workload) {
          case THROUGHPUT -> "Write records of " + size + ", " + flush;
          case LATENCY ->
              throw new IllegalArgumentException("latencies belong into " + LatencyChart.FILE);
          case READ -> "Read records of " + size;
          case COMMANDS ->
              "Commands, " + inFlight + (setup.onNodes() ? " callers on the nodes" : " in flight");
          case ORDERS ->
              setup.types() > 1
                  ? "Orders for " + setup.types() + " state machine types"
                  : "Orders, " + inFlight + " callers on the nodes";
          case QUERIES -> "Linearizable queries, " + inFlight + " in flight";
          case PUTS -> "Puts into the map, " + inFlight + " in flight";
          case GETS -> "Gets from the map, " + inFlight + " in flight";
        };
    if (setup.roundTripMs() > 0) {
      title += ", round trip of " + setup.roundTripMs() + " ms";
    }
    return new Comparison(
        workload.callsMachine() ? "machines" : "log",
        title,
        workload.callsMachine() ? "calls/s" : "records/s",
        values(runs, "contestant", "recordsPerSecond"));
  }

  private static Map<String, List<Double>> values(
      List<Measurement> runs, String contestant, String field) {
    return runs.stream()
        .filter(run -> !run.text(contestant).startsWith(Contestant.BASELINE_PREFIX))
        .collect(
            groupingBy(
                it -> nameOf(it.text(contestant)),
                LinkedHashMap::new,
                mapping(it -> it.number(field), toList())));
  }

  static String nameOf(String contestant) {
    return switch (contestant) {
      case "tidemark" -> TIDEMARK;
      case "tidemark-committable" -> TIDEMARK + ", committing";

      case "kafka" -> "Kafka";
      case "kafka-committing" -> "Kafka, committing";
      case "kafka-unflushed" -> "Kafka, not flushed";
      case "jraft" -> "JRaft";
      case "jraft-groups" -> "JRaft, split into groups";
      case "jraft-batched" -> "JRaft, batched entries";
      case "etcd" -> "etcd";
      case "r2dbc" -> "PostgreSQL";
      case "r2dbc-replicated" -> "PostgreSQL, 2 standbys";
      default -> throw new IllegalArgumentException("unknown contestant '" + contestant + "'");
    };
  }

  /** Returns Tidemark's rate divided by the other system's, in each round. */
  List<Double> speedAgainst(String other) {
    List<Double> ours = values.getOrDefault(TIDEMARK, List.of());
    List<Double> theirs = values.getOrDefault(other, List.of());
    return Spread.ratios(ours, theirs);
  }
}
