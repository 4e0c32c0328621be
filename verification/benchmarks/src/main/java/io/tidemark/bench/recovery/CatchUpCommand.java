package io.tidemark.bench.recovery;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.LeaderPlacement;
import io.tidemark.bench.harness.MeasurementWindow;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.bench.workload.LoadOptions;
import io.tidemark.bench.workload.RecordCountCheck;
import io.tidemark.bench.workload.RecordWriter;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code bench catchup}, which measures how fast a follower that restarts with an empty
 * disk copies its partitions from the leader, and how much that increases a producer's latency.
 */
@Command(
    name = "catchup",
    description = {
      "Fills the partitions, then writes 5 MB/s, kills the node that leads none of them, empties"
          + " its disk, and restarts it: reports how fast it catches up, and what that costs the"
          + " writer.",
      "The time begins with the first bytes that the node gets, and ends when all its replicas are"
          + " in sync. The delay between rejoining the cluster and the first bytes is reported separately."
    })
public final class CatchUpCommand implements Callable<Integer> {
  private static final String TOPIC = "catchup";
  private static final double GIB = 1 << 30;
  private static final double MB = 1e6;
  private static final double WRITTEN_MB_PER_SECOND = 5;

  /** More than a node writes at startup, so exceeding it shows that replication has begun. */
  private static final long COPYING_BYTES = 1 << 20;

  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final double MAX_GIB = 1_000;
  private static final double MIN_GIB = 0.01;
  private static final Duration TIMEOUT = Duration.ofHours(1);

  @Mixin private ClusterOptions cluster;
  @Mixin private LoadOptions load = new LoadOptions(8);

  @Option(
      names = "--gib",
      paramLabel = "N",
      description = "GiB that the restarted node has to copy (default: ${DEFAULT-VALUE}).")
  private double gib = 1;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      description = "How long the writer is measured before the kill (default: ${DEFAULT-VALUE}).")
  private int seconds = 10;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    load.check(cluster);
    cluster.require(gib >= MIN_GIB && gib <= MAX_GIB, "--gib " + gib + "; allowed: 0.01 to 1000");
    cluster.require("--seconds", seconds, 1, 3_600);
    cluster.requireSpace("--gib " + gib, gib * GIB * BenchCluster.NODES);
    Map<String, Object> parameters = new LinkedHashMap<>();
    parameters.put("gib", gib);
    load.addTo(parameters);
    cluster.addTo(parameters);
    return BenchmarkRunner.execute(cluster, parameters, LeaderPlacement.SETTINGS, this::measure);
  }

  private RunResults measure(BenchCluster bench) throws Exception {
    bench.createTopic(TOPIC, load.partitions());
    AckRecorder tally = RecordWriter.backlog(bench, load, TOPIC, (int) Math.ceil(gib * 1_024));
    int controller = new LeaderPlacement(bench, TOPIC).arrange(it -> it).controllerId();
    int emptied = LeaderPlacement.other(controller);

    double rate = WRITTEN_MB_PER_SECOND * MB / load.size();
    RecordWriter writer =
        RecordWriter.atRate(bench, load, TOPIC, tally, rate, RecordWriter.Key.NONE);
    bench.pauseUntil(System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds));
    tally.takeLatencies();
    bench.pauseUntil(System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds));
    Histogram before = tally.takeLatencies();

    bench.nodes().kill(emptied);
    TemporaryDirectories.delete(bench.nodes().dataDirectoryOf(emptied));
    bench.processes().awaitTopic("node away", TOPIC, it -> !it.unfenced().contains(emptied));
    bench.nodes().start(emptied);
    bench.processes().awaitTopic("node back", TOPIC, it -> it.unfenced().contains(emptied));
    long back = System.nanoTime();
    tally.takeLatencies();
    long had = awaitCopying(bench, emptied);
    long start = System.nanoTime();
    bench.processes().awaitInSync("replicas in sync", TOPIC, TIMEOUT);
    double took = (System.nanoTime() - start) / 1e9;
    Histogram during = tally.takeLatencies();
    long copied = bench.countsOf(emptied, false).bytes() - had;
    await(writer.stop());

    RunResults figures = new RunResults();
    figures
        .add("catchUpMbPerSecond", "MB/s of catching up", copied / MB / took, 1)
        .add("catchUpSeconds", "seconds", took, 1)
        .add("placedSeconds", "seconds before, until the first bytes", (start - back) / 1e9, 1);
    MeasurementWindow.addLatencies(figures, "before", " (before)", before);
    MeasurementWindow.addLatencies(figures, "during", " (during)", during);
    RecordCountCheck.of(bench, TOPIC, tally).addTo(figures, load.acks(), tally);
    return figures;
  }

  /** Waits until the node has begun to copy records, and returns the bytes that it has written. */
  private static long awaitCopying(BenchCluster bench, int node) throws Exception {
    long until = System.nanoTime() + TIMEOUT.toNanos();
    long had = bench.countsOf(node, false).bytes();
    while (had < COPYING_BYTES) {
      if (System.nanoTime() > until) {
        throw new IllegalStateException(
            "node %s has copied nothing within %s".formatted(node, TIMEOUT));
      }
      bench.pauseUntil(System.nanoTime() + LOOK_NANOS);
      had = bench.countsOf(node, false).bytes();
    }
    return had;
  }
}
