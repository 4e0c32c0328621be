package io.tidemark.bench.topics;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.DurationOptions;
import io.tidemark.bench.harness.MeasurementWindow;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.bench.workload.LoadOptions;
import io.tidemark.bench.workload.RecordCountCheck;
import io.tidemark.bench.workload.RecordWriter;
import io.tidemark.client.CompactionResult;
import io.tidemark.client.TopicDescription;
import io.tidemark.internal.cli.local.ReplicaContentComparison;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code bench compaction}, which checks that a compacted topic's disk usage stays
 * bounded while a fixed set of keys is overwritten, and measures the producer's latency during and
 * between compaction passes.
 */
@Command(
    name = "compaction",
    description = {
      "Overwrites a fixed set of keys at a fixed rate, and reports the largest size of the topic's"
          + " files on a node. It fails above three times the live records plus two segments for"
          + " each partition.",
      "Then it requests compaction passes while it keeps writing, and reports the producer's latency during"
          + " them and between them."
    })
public final class CompactionCommand implements Callable<Integer> {
  private static final String TOPIC = "compaction";
  private static final long SEGMENT_BYTES = 64 << 20;
  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long BETWEEN_PASSES_NANOS = TimeUnit.SECONDS.toNanos(3);
  private static final double MB = 1e6;

  @Mixin private ClusterOptions cluster;
  @Mixin private LoadOptions load = new LoadOptions(1);
  @Mixin private DurationOptions time;

  @Option(
      names = "--keys",
      paramLabel = "N",
      description =
          "Number of keys, which must be a multiple of --partitions (default:"
              + " ${DEFAULT-VALUE}).")
  private int keys = 100_000;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description = "Records a second (default: ${DEFAULT-VALUE}).")
  private int rate = 2_000;

  @Option(
      names = "--passes",
      paramLabel = "N",
      description =
          "Number of compaction passes during which latency is measured (default:"
              + " ${DEFAULT-VALUE}).")
  private int passes = 5;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    load.check(cluster);
    time.check(cluster);
    cluster.require("--keys", keys, 1, 10_000_000);
    cluster.require(keys % load.partitions() == 0, "--keys must be a multiple of --partitions");
    cluster.require("--rate", rate, 1, 10_000_000);
    cluster.require("--passes", passes, 1, 1_000);
    cluster.requireSpace("--keys " + keys, (double) BenchCluster.NODES * allowedBytes());
    Map<String, Object> parameters = new LinkedHashMap<>();
    parameters.put("keys", keys);
    parameters.put("rate", rate);
    load.addTo(parameters);
    time.addTo(parameters);
    cluster.addTo(parameters);
    return BenchmarkRunner.execute(cluster, parameters, List.of(), this::measure);
  }

  private long liveBytes() {
    return (long) keys * (Long.BYTES + load.size());
  }

  private long allowedBytes() {
    return 3 * liveBytes() + 2 * SEGMENT_BYTES * load.partitions();
  }

  private RunResults measure(BenchCluster bench) throws Exception {
    TopicDescription topic = bench.createTopic(TOPIC, load.partitions(), "compact");
    AckRecorder tally = new AckRecorder(load.partitions());
    RecordWriter writer =
        RecordWriter.atRate(bench, load, TOPIC, tally, rate, RecordWriter.Key.among(keys));
    RunResults figures = new RunResults();
    measureDisk(bench, topic, tally, figures);
    measurePasses(bench, tally, figures);
    await(writer.stop());
    RecordCountCheck.of(bench, TOPIC, tally).addTo(figures, load.acks(), tally);
    for (int i = 0; i < load.partitions(); i++) {
      figures.faultIf(
          !ReplicaContentComparison.isIdentical(bench.client(), topic, i, tally.acknowledgedOf(i)),
          "the replicas of partition " + i + " have different values");
    }
    return figures;
  }

  /** Measures the peak disk usage while compaction runs only on the nodes' own schedule. */
  private void measureDisk(
      BenchCluster bench, TopicDescription topic, AckRecorder tally, RunResults figures)
      throws InterruptedException {
    MeasurementWindow.awaitFirstResult(bench, tally);
    bench.progress().printMessage("overwriting for " + (time.warmup() + time.seconds()) + " s");
    bench.pauseUntil(System.nanoTime() + TimeUnit.SECONDS.toNanos(time.warmup()));
    tally.takeLatencies();
    long until = System.nanoTime() + TimeUnit.SECONDS.toNanos(time.seconds());
    long largest = 0;
    while (System.nanoTime() < until) {
      bench.pauseUntil(System.nanoTime() + LOOK_NANOS);
      for (int id : BenchCluster.IDS) {
        largest = Math.max(largest, bench.diskBytesOf(id, topic.topicId().toString()));
      }
    }
    bench
        .progress()
        .printMessage(String.format(Locale.ROOT, "largest size on a node: %,.1f MB", largest / MB));
    figures
        .add("writtenMb", "written, MB", tally.acknowledged() * load.size() / MB, 0)
        .add("liveMb", "live keys and values, MB", liveBytes() / MB, 1)
        .add("largestLogMb", "largest size on a node, MB", largest / MB, 1)
        .add("allowedMb", "allowed, MB", allowedBytes() / MB, 1)
        .faultIf(largest > allowedBytes(), "the topic takes more disk space than allowed");
    MeasurementWindow.addLatencies(figures, "", "", tally.takeLatencies());
  }

  private void measurePasses(BenchCluster bench, AckRecorder tally, RunResults figures)
      throws Exception {
    bench.progress().printMessage("requesting " + passes + " passes");
    // Compact once first, so that the nodes have no reason to start a pass of their own during the
    // measurement.
    await(bench.client().admin().compact(TOPIC));
    Histogram between = tally.takeLatencies();
    between.reset();
    Histogram during = between.copy();
    long nanos = 0;
    for (int i = 0; i < passes; i++) {
      bench.pauseUntil(System.nanoTime() + BETWEEN_PASSES_NANOS);
      between.add(tally.takeLatencies());
      long start = System.nanoTime();
      CompactionResult result = await(bench.client().admin().compact(TOPIC));
      nanos += System.nanoTime() - start;
      during.add(tally.takeLatencies());
      figures.faultIf(!result.skipped().isEmpty(), "a pass skipped " + result.skipped());
    }
    figures.add("passSeconds", "a pass on all nodes, s", nanos / 1e9 / passes, 1);
    MeasurementWindow.addLatencies(figures, "between", ", between passes", between);
    MeasurementWindow.addLatencies(figures, "during", ", during passes", during);
  }
}
