package io.tidemark.bench.harness;

import java.util.Map;
import picocli.CommandLine.Option;

/** The command-line options for how long a benchmark warms up and how long it then measures. */
public final class DurationOptions {
  private static final int MAX_SECONDS = 3_600;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      description = "Duration of the measurement (default: ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(
      names = "--warmup",
      paramLabel = "S",
      description =
          "Duration of the JIT warm-up before the measurement (default:" + " ${DEFAULT-VALUE}).")
  private int warmup;

  DurationOptions() {
    this(15, 20);
  }

  /** With other defaults. */
  public DurationOptions(int warmup, int seconds) {
    this.warmup = warmup;
    this.seconds = seconds;
  }

  /** Validates the options. Call this before using them. */
  public void check(ClusterOptions cluster) {
    cluster.require("--seconds", seconds, 1, MAX_SECONDS);
    cluster.require("--warmup", warmup, 0, MAX_SECONDS);
  }

  public void addTo(Map<String, Object> parameters) {
    parameters.put("seconds", seconds);
    parameters.put("warmup", warmup);
  }

  public int seconds() {
    return seconds;
  }

  public int warmup() {
    return warmup;
  }
}
