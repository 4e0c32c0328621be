package io.tidemark.bench.harness;

import io.tidemark.bench.harness.BenchCluster.Benchmark;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Option;

/** Measures the same processes again and again, so that their compilers warm up only once. */
public final class RepeatedMeasurement {
  @Option(
      names = "--turns",
      description = "Measures once for each line of standard input, and prints a line of JSON.")
  private boolean turns;

  /** Ends with the first turn that fails. */
  public Benchmark of(ClusterOptions cluster, Map<String, Object> parameters, Benchmark turn) {
    if (!turns) {
      return turn;
    }
    return bench -> {
      var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
      while (in.readLine() != null) {
        BenchmarkReport report =
            new BenchmarkReport(cluster.name(), parameters, List.of(turn.run(bench)));
        if (!report.isOk()) {
          return report.runs().get(0);
        }
        System.out.println(report.json());
      }
      return new RunResults();
    };
  }
}
