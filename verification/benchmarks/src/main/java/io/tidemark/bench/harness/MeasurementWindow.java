package io.tidemark.bench.harness;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * The throughput, latencies and resource usage during the measured part of a benchmark, which
 * follows the warmup. {@link #measure} collects them while the load runs on other threads.
 *
 * @param seconds the length of the measurement
 * @param records the number of records acknowledged during the measurement
 * @param perSecond the throughput in each second
 * @param latencies the latencies of those records, in nanoseconds
 */
public record MeasurementWindow(
    double seconds,
    long records,
    double[] perSecond,
    Histogram latencies,
    ResourceUsageDelta used) {
  private static final double MB = 1e6;
  private static final double MILLI = 1e6;
  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(2);

  /** Warms up and then measures. The warmup begins with the first acknowledgement. */
  public static MeasurementWindow measure(
      BenchCluster cluster, AckRecorder tally, int warmup, int seconds) throws Exception {
    warmUp(cluster, tally, warmup);
    cluster.progress().printMessage("measuring for " + seconds + " s");
    ResourceUsage before = ResourceUsage.of(cluster);
    tally.takeLatencies();
    long first = tally.acknowledged();
    long start = System.nanoTime();
    List<Double> perSecond = new ArrayList<>();
    long last = first;
    long lastAt = start;
    for (int i = 1; i <= seconds; i++) {
      cluster.pauseUntil(start + TimeUnit.SECONDS.toNanos(i));
      long now = System.nanoTime();
      long count = tally.acknowledged();
      perSecond.add((count - last) * 1e9 / (now - lastAt));
      last = count;
      lastAt = now;
    }
    Histogram latencies = tally.takeLatencies();
    ResourceUsageDelta used = ResourceUsageDelta.between(before, ResourceUsage.of(cluster));
    return new MeasurementWindow(
        (lastAt - start) / 1e9,
        last - first,
        perSecond.stream().mapToDouble(Double::doubleValue).toArray(),
        latencies,
        used);
  }

  /** Waits for the first result, and then for so many seconds. */
  public static void warmUp(BenchCluster cluster, AckRecorder tally, int seconds)
      throws InterruptedException {
    awaitFirstResult(cluster, tally);
    if (seconds > 0) {
      cluster.progress().printMessage("warming up for " + seconds + " s");
      cluster.pauseUntil(System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds));
    }
  }

  /** Waits until an operation has been acknowledged or has failed. */
  public static void awaitFirstResult(BenchCluster cluster, AckRecorder tally)
      throws InterruptedException {
    long until = System.nanoTime() + TIMEOUT_NANOS;
    while (tally.acknowledged() == 0 && tally.failed() == 0) {
      if (System.nanoTime() > until) {
        throw new IllegalStateException(
            "nothing was acknowledged within %s s"
                .formatted(TimeUnit.NANOSECONDS.toSeconds(TIMEOUT_NANOS)));
      }
      cluster.pauseUntil(System.nanoTime() + LOOK_NANOS);
    }
  }

  public void addThroughput(RunResults figures, int size) {
    double rate = records / seconds;
    figures
        .add("recordsPerSecond", "records/s", rate, 0)
        .add("mbPerSecond", "MB/s", rate * size / MB, 2)
        .add("medianSecond", "records/s, median second", median(perSecond), 0)
        .add("worstSecond", "records/s, worst second", Arrays.stream(perSecond).min().orElse(0), 0);
  }

  public static double median(double[] values) {
    double[] sorted = values.clone();
    Arrays.sort(sorted);
    return sorted[(sorted.length - 1) / 2];
  }

  public void addLatencies(RunResults figures) {
    addLatencies(figures, "", "", latencies);
  }

  /**
   * @param prefix of the names, empty for none
   * @param suffix of the labels
   */
  public static void addLatencies(
      RunResults figures, String prefix, String suffix, Histogram latencies) {
    boolean none = latencies.getTotalCount() == 0;
    figures
        .add(prefix + "p50Ms", "p50, ms" + suffix, percentile(latencies, 50), 2)
        .add(prefix + "p99Ms", "p99, ms" + suffix, percentile(latencies, 99), 2)
        .add(prefix + "p999Ms", "p99.9, ms" + suffix, percentile(latencies, 99.9), 2)
        .add(prefix + "maxMs", "max, ms" + suffix, percentile(latencies, 100), 2)
        .faultIf(none, "nothing was acknowledged while it was measured" + suffix);
  }

  /** Returns milliseconds, or NaN without samples, because 0 would look like a perfect result. */
  private static double percentile(Histogram latencies, double percentile) {
    return latencies.getTotalCount() == 0
        ? Double.NaN
        : latencies.getValueAtPercentile(percentile) / MILLI;
  }
}
