package io.tidemark.bench.features;

import io.tidemark.bench.features.MeasuringMain.Job;
import io.tidemark.bench.features.Rounds.Round;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.RunResults;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code bench features}, which prints a table that compares each of the {@link Rows}
 * with its peer or limit. A wrong result fails the command. A missed target does not, because
 * timings depend on the host.
 */
@Command(
    name = "features",
    description = {
      "Measures features such as ActorConsumer and the journal's queries on a small and a large"
          + " input, in turns with a peer, and says whether each meets its target.",
      "The three nodes are embedded in one JVM. --security has no effect."
    })
public final class FeaturesCommand implements Callable<Integer> {
  private static final String LINE = "%-15s %-44s %15s %15s %-17s %7s %14s %6s  %s%n";
  private static final int MIN_SCALED_SIZE = 2;

  @Mixin private ClusterOptions options;

  @Option(
      names = "--rows",
      paramLabel = "ROW",
      split = ",",
      description = "The rows to measure, for example actorResume,liveQuery (default: all).")
  private @Nullable List<String> names;

  @Option(
      names = "--scale",
      paramLabel = "FACTOR",
      description = "Multiplies the sizes of the inputs (default: ${DEFAULT-VALUE}).")
  private double scale = 1;

  @Option(
      names = "--patience",
      paramLabel = "FACTOR",
      description =
          "Multiplies the time for each warmup and measurement (default: ${DEFAULT-VALUE}).")
  private double patience = 1;

  @Option(
      names = "--kafka",
      paramLabel = "DIR",
      description =
          "The build directory with Kafka's broker, which 'verification/benchmarks/run features'"
              + " passes. Without it, the rows for Kafka's clients are left out.")
  private @Nullable Path kafka;

  @Override
  public Integer call() throws Exception {
    options.check();
    options.require(scale >= 0.001 && scale <= 10, "--scale " + scale + "; allowed: 0.001 to 10");
    options.require(
        patience >= 0.01 && patience <= 100, "--patience " + patience + "; allowed: 0.01 to 100");
    options.require(
        kafka == null || Files.isDirectory(kafka.resolve("lib")),
        "--kafka " + kafka + ": not a build directory with a folder lib");
    options.require(Files.exists(Path.of("/proc/self/io")), "it needs Linux's /proc/self/io");
    List<String> available =
        Rows.all().stream()
            .filter(row -> kafka != null || !row.needsKafka())
            .map(Row::name)
            .toList();
    List<Row> rows = options.choose("--rows", names, available).stream().map(Rows::named).toList();
    return BenchmarkRunner.executeWithoutCluster(
        options, Map.of("scale", scale), () -> printTable(rows));
  }

  /** Returns each row's ratio at its largest size, which {@code --runs} and {@code --json} use. */
  private RunResults printTable(List<Row> rows) throws IOException {
    RunResults ratios = new RunResults();
    try (var process = new MeasuringProcess(options, kafka, directory -> List.of())) {
      print("row", "operation", "cost", "peer", "", "ratio", "quartiles", "target", "met");
      for (Row row : rows) {
        for (int size : row.operation().sizes().stream().map(this::scaled).distinct().toList()) {
          Metric metric = row.operation().metric();
          Rounds rounds = process.measure(new Job(row.name(), size, metric, patience, true));
          printLine(row, size, rounds);
          ratios.add(row.name(), row.name() + ": ratio", rounds.quantile(0.5, Round::ratio), 2);
        }
      }
    }
    return ratios;
  }

  /** Keeps a size of at least 2, because two members of a group need a partition each. */
  private int scaled(int size) {
    return Math.max(Math.min(size, MIN_SCALED_SIZE), (int) Math.round(scale * size));
  }

  private static void printLine(Row row, int size, Rounds rounds) {
    Metric metric = row.operation().metric();
    print(
        row.name(),
        row.operation().describe(size),
        metric.format(rounds.quantile(0.5, Round::cost)),
        metric.format(rounds.quantile(0.5, Round::peerCost)),
        row.target().peerName(),
        ratio(rounds, 0.5),
        ratio(rounds, 0.25) + "-" + ratio(rounds, 0.75),
        row.target().maxRatio(),
        rounds.verdict(row.target().maxRatio()));
  }

  private static String ratio(Rounds rounds, double share) {
    return String.format(Locale.ROOT, "%.2f", rounds.quantile(share, Round::ratio));
  }

  private static void print(Object... cells) {
    System.out.printf(Locale.ROOT, LINE, cells);
  }
}
