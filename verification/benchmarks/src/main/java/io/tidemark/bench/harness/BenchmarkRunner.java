package io.tidemark.bench.harness;

import io.tidemark.bench.harness.BenchCluster.Benchmark;
import io.tidemark.internal.cli.console.ProgressBar;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;

/**
 * Runs a benchmark as often as {@code --runs} specifies, each time on a new cluster, and prints the
 * report. The exit code is 1 if a correctness check failed in any run.
 */
public final class BenchmarkRunner {
  private BenchmarkRunner() {}

  /**
   * @param settings of the nodes, as JVM options
   * @return the exit code
   */
  public static int execute(
      ClusterOptions options,
      Map<String, Object> parameters,
      List<String> settings,
      Benchmark benchmark)
      throws Exception {
    return execute(options, parameters, (nodes, id) -> settings, benchmark);
  }

  /** The same with settings that differ between the nodes. */
  public static int execute(
      ClusterOptions options,
      Map<String, Object> parameters,
      BenchCluster.NodeOptions settings,
      Benchmark benchmark)
      throws Exception {
    ProgressBar progress = ProgressBar.onStandardError();
    return repeat(
        options,
        parameters,
        progress,
        () -> BenchCluster.run(options, settings, progress, benchmark));
  }

  /** Runs a benchmark that starts its own processes, and returns the exit code. */
  public static int executeWithoutCluster(
      ClusterOptions options, Map<String, Object> parameters, Callable<RunResults> run)
      throws Exception {
    return repeat(options, parameters, ProgressBar.onStandardError(), run);
  }

  private static int repeat(
      ClusterOptions options,
      Map<String, Object> parameters,
      ProgressBar progress,
      Callable<RunResults> run)
      throws Exception {
    describeMachine(options);
    List<RunResults> all = new ArrayList<>();
    for (int i = 1; i <= options.runs(); i++) {
      if (options.runs() > 1) {
        progress.printMessage("run " + i + " of " + options.runs());
      }
      all.add(run.call());
      progress.endLine();
    }
    BenchmarkReport report = new BenchmarkReport(options.name(), parameters, all);
    report.print(System.out);
    if (options.json()) {
      System.out.println(report.json());
    }
    return report.isOk() ? 0 : 1;
  }

  private static void describeMachine(ClusterOptions options) throws IOException {
    System.out.printf(
        Locale.ROOT,
        "host     %s cores, %s, JVM %s, disk %s; load average before: %s%n",
        Runtime.getRuntime().availableProcessors(),
        System.getProperty("os.name") + " " + System.getProperty("os.version"),
        System.getProperty("java.version"),
        Files.getFileStore(options.parent()).type(),
        HostStatistics.loadAverage());
  }
}
