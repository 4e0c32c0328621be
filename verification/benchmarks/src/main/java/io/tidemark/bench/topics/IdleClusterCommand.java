package io.tidemark.bench.topics;

import io.tidemark.bench.budget.SequentialCommandWorkload;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.DurationOptions;
import io.tidemark.bench.harness.HostStatistics;
import io.tidemark.bench.harness.MeasurementWindow;
import io.tidemark.bench.harness.ResourceUsage;
import io.tidemark.bench.harness.ResourceUsageDelta;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code bench idle}, which measures the CPU time and heap that nodes use while they
 * host partitions but receive no requests. It can also compare the CPU time with that of a plain
 * Akka cluster.
 */
@Command(
    name = "idle",
    description = {
      "Creates a topic, writes nothing, and reports the CPU seconds a minute that each node takes, and"
          + " its heap after a garbage collection."
    })
public final class IdleClusterCommand implements Callable<Integer> {
  private static final String TOPIC = "idle";
  private static final int MAX_PARTITIONS = 5_000;
  private static final double MINUTE = 60;
  private static final double MIB = 1 << 20;
  private static final int WINDOWS = 5;
  private static final List<String> JVM = List.of("-XX:-UseDynamicNumberOfCompilerThreads");

  /** In the comparison, Tidemark's nodes host one state machine type. */
  private static final List<String> JVM_WITH_STATE_MACHINE =
      List.of(
          JVM.get(0), "-Dakka.extensions.0=" + SequentialCommandWorkload.OnNode.class.getName());

  @Mixin private ClusterOptions cluster;
  @Mixin private DurationOptions time;

  @Option(
      names = "--partitions",
      paramLabel = "N",
      description =
          "Number of partitions, each with a replica on every node (default: ${DEFAULT-VALUE}).")
  private int partitions = 100;

  @Option(
      names = "--against-plain",
      description =
          "Compares nodes with and without fast failover five times with a cluster without Tidemark,"
              + " not counting compilers. It needs Linux.")
  private boolean againstPlain;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    time.check(cluster);
    cluster.require("--partitions", partitions, 1, MAX_PARTITIONS);
    Map<String, Object> parameters = new LinkedHashMap<>();
    parameters.put("partitions", partitions);
    time.addTo(parameters);
    cluster.addTo(parameters);
    return BenchmarkRunner.execute(
        cluster, parameters, againstPlain ? JVM_WITH_STATE_MACHINE : JVM, this::measure);
  }

  private RunResults measure(BenchCluster bench) throws Exception {
    bench.createTopic(TOPIC, partitions);
    return againstPlain ? compare(bench) : measureIdle(bench, time, new RunResults());
  }

  /** Runs all three clusters at the same time, so that changes in the host's speed affect each. */
  private RunResults compare(BenchCluster bench) throws Exception {
    List<String> jvm = Stream.concat(JVM.stream(), cluster.nodeOptions().stream()).toList();
    return bench.runBesideWithFastFailover(
        cluster,
        (nodes, id) -> JVM_WITH_STATE_MACHINE,
        failover -> {
          failover.createTopic(TOPIC, partitions);
          try (NodeProcesses plain =
              PlainAkkaNode.start(bench.nodes().directoryOf(1).resolveSibling("plain"), jvm)) {
            return compare(bench, failover, plain);
          }
        });
  }

  private RunResults compare(BenchCluster bench, BenchCluster failover, NodeProcesses plain)
      throws Exception {
    RunResults figures = new RunResults();
    double[] ratios = new double[WINDOWS];
    double[] failoverRatios = new double[WINDOWS];
    bench.pauseUntil(System.nanoTime() + TimeUnit.SECONDS.toNanos(time.warmup()));
    for (int window = 1; window <= WINDOWS; window++) {
      double ours = secondsOf(bench.nodes());
      double withFailover = secondsOf(failover.nodes());
      double theirs = secondsOf(plain);
      failover.pauseUntil(System.nanoTime() + TimeUnit.SECONDS.toNanos(time.seconds()));
      ours = (secondsOf(bench.nodes()) - ours) * MINUTE / time.seconds();
      withFailover = (secondsOf(failover.nodes()) - withFailover) * MINUTE / time.seconds();
      theirs = (secondsOf(plain) - theirs) * MINUTE / time.seconds();
      ratios[window - 1] = ours / theirs;
      failoverRatios[window - 1] = withFailover / theirs;
      figures
          .add("tidemark" + window, "CPU seconds a minute of a node, window " + window, ours, 2)
          .add("fastFailover" + window, "the same with fast failover", withFailover, 2)
          .add("plain" + window, "the same without Tidemark", theirs, 2);
    }
    double failoverRatio = MeasurementWindow.median(failoverRatios);
    return figures
        .add("ratio", "median ratio to plain Akka", MeasurementWindow.median(ratios), 2)
        .add("fastFailoverRatio", "the same with fast failover", failoverRatio, 2);
  }

  private static double secondsOf(NodeProcesses nodes) throws IOException {
    double seconds = 0;
    for (int id : BenchCluster.IDS) {
      seconds += HostStatistics.secondsWithoutCompilers(nodes.process(id));
    }
    return seconds / BenchCluster.NODES;
  }

  static RunResults measureIdle(BenchCluster bench, DurationOptions time, RunResults figures)
      throws Exception {
    bench.progress().printMessage("settling for " + time.warmup() + " s");
    bench.pauseUntil(System.nanoTime() + TimeUnit.SECONDS.toNanos(time.warmup()));
    bench.progress().printMessage("measuring for " + time.seconds() + " s");
    ResourceUsage before = ResourceUsage.of(bench);
    bench.pauseUntil(System.nanoTime() + TimeUnit.SECONDS.toNanos(time.seconds()));
    ResourceUsageDelta used = ResourceUsageDelta.between(before, ResourceUsage.of(bench));
    for (int id : BenchCluster.IDS) {
      double minutes = time.seconds() / MINUTE;
      figures.add(
          "node" + id + "CpuSecondsPerMinute",
          "CPU seconds a minute, node " + id,
          used.nodes().get(id - 1).cpu() / minutes,
          2);
    }
    for (int id : BenchCluster.IDS) {
      figures.add(
          "node" + id + "HeapMiB",
          "MiB of heap in use, node " + id,
          bench.countsOf(id, true).heapBytes() / MIB,
          1);
    }
    return figures.add(
        "othersCpuPercent", "CPU share of other processes, %", used.othersPercent(), 1);
  }
}
