package io.tidemark.benchmark;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;

/**
 * Implements {@code verification/benchmarks/run series}, which runs one {@link ClusterBenchmark}
 * for each line of standard input. Warming up a cluster takes longer than measuring it, so
 * consecutive lines with {@code --turns} share their clusters where they can. An empty line stops
 * all clusters, and a line that starts with {@code #} is a comment.
 */
public final class BenchmarkSeries {
  private BenchmarkSeries() {}

  /** Exits with 1 if any line has failed. The later lines still run. */
  public static void main(String[] args) throws IOException, InterruptedException {
    RunningClusters clusters = new RunningClusters();
    boolean failed = false;
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      System.out.println(line);
      if (line.isBlank()) {
        clusters.stopAll();
      } else if (!line.startsWith("#")) {
        failed |= ClusterBenchmark.run(clusters, line.strip().split(" +")) != 0;
      }
    }
    clusters.stopAll();
    System.exit(failed ? 1 : 0);
  }
}
