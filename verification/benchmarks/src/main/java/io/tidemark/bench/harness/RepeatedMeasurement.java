package io.tidemark.bench.harness;

import io.tidemark.bench.harness.BenchCluster.Benchmark;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import picocli.CommandLine.Option;

/**
 * Implements the option {@code --turns}, which keeps a benchmark's cluster running and measures
 * once for each line on standard input. This lets {@code verification/benchmarks/run cluster}
 * alternate between Tidemark and another system without repeating the JIT warmup.
 */
public final class RepeatedMeasurement {
  @Option(
      names = "--turns",
      description = "Measures once for each line of standard input, and prints a line of JSON.")
  private boolean turns;

  /**
   * Wraps a benchmark so that, with {@code --turns}, it repeats until the input ends or a check
   * fails.
   */
  public Benchmark of(ClusterOptions cluster, Map<String, Object> parameters, Benchmark turn) {
    return of(cluster, line -> parameters, turn);
  }

  /**
   * Does the same for a benchmark whose options can change between the turns.
   *
   * @param configure applies a line of input before its turn, and returns the parameters to report
   */
  public Benchmark of(
      ClusterOptions cluster, Function<String, Map<String, Object>> configure, Benchmark turn) {
    if (!turns) {
      return turn;
    }
    return bench -> {
      var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        Map<String, Object> parameters = configure.apply(line);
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
