package io.tidemark.bench.overload;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.DurationOptions;
import io.tidemark.bench.harness.MeasurementWindow;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.bench.workload.InFlightLimit;
import io.tidemark.bench.workload.LoadOptions;
import io.tidemark.bench.workload.RecordCountCheck;
import io.tidemark.bench.workload.RecordWriter;
import io.tidemark.bench.workload.SendSchedule;
import io.tidemark.common.PartitionDescription;
import java.io.IOException;
import java.nio.file.Files;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code bench busy}, which checks that Tidemark's failure detection does not mistake a
 * busy node for a faulty one. It writes at full speed while extra threads saturate the CPUs, and
 * fails if an in-sync replica set, a partition leader or the active controller changes after the
 * warmup.
 */
@Command(
    name = "busy",
    description = {
      "Writes as fast as the cluster acknowledges, beside threads that spin. It fails if in-sync"
          + " replicas, a leader or the controller change after the warm-up.",
      "Each node needs disk space for about a minute of writing."
    })
public final class BusyClusterCommand implements Callable<Integer> {
  private static final String TOPIC = "busy";
  private static final long RETENTION_BYTES = 1L << 30;
  private static final int SHOWN_WARNINGS = 20;

  @Mixin private ClusterOptions cluster;
  @Mixin private LoadOptions load = new LoadOptions(8);
  @Mixin private DurationOptions time = new DurationOptions(60, 540);

  @Option(
      names = "--spinners",
      paramLabel = "N",
      description = "Number of threads that only consume CPU time (default: ${DEFAULT-VALUE}).")
  private int spinners = 2;

  /** Sums of epochs. They also count a change that was undone before the next look. */
  private record Epochs(int partitions, int leaders, int controller) {
    static Epochs of(BenchCluster bench) throws Exception {
      List<PartitionDescription> states = await(bench.client().describeTopic(TOPIC)).partitions();
      return new Epochs(
          states.stream().mapToInt(PartitionDescription::partitionEpoch).sum(),
          states.stream().mapToInt(PartitionDescription::leaderEpoch).sum(),
          await(bench.client().admin().describeQuorum()).leaderEpoch());
    }
  }

  @Override
  public Integer call() throws Exception {
    cluster.check();
    load.check(cluster);
    time.check(cluster);
    cluster.require("--spinners", spinners, 0, 1_000);
    Map<String, Object> parameters = new LinkedHashMap<>();
    load.addTo(parameters);
    time.addTo(parameters);
    parameters.put("spinners", spinners);
    cluster.addTo(parameters);
    return BenchmarkRunner.execute(cluster, parameters, List.of(), this::run);
  }

  private RunResults run(BenchCluster bench) throws Exception {
    var configs = Map.of("retention-bytes", String.valueOf(RETENTION_BYTES / load.partitions()));
    await(bench.client().createTopic(TOPIC, load.partitions(), BenchCluster.NODES, configs));
    bench.processes().awaitInSync("topic ready", TOPIC);
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      for (int i = 0; i < spinners; i++) {
        threads.execute(BusyClusterCommand::spin);
      }
      return measure(bench);
    } finally {
      threads.shutdownNow();
    }
  }

  private static void spin() {
    while (!Thread.currentThread().isInterrupted()) {
      // No Thread.onSpinWait: a hypervisor would take that as a hint to run others.
    }
  }

  private RunResults measure(BenchCluster bench) throws Exception {
    AckRecorder tally = new AckRecorder(load.partitions());
    InFlightLimit inFlight = load.inFlightLimit(1);
    RecordWriter writer =
        new RecordWriter(
            load.target(bench.client(), TOPIC),
            tally,
            inFlight,
            SendSchedule.closedLoop(inFlight),
            RecordWriter.Key.NONE);
    bench.progress().printMessage("warming up for " + time.warmup() + " s");
    bench.pauseUntil(System.nanoTime() + TimeUnit.SECONDS.toNanos(time.warmup()));
    Epochs before = Epochs.of(bench);
    MeasurementWindow window = MeasurementWindow.measure(bench, tally, 0, time.seconds());
    await(writer.stop());
    // A replica that has been outside all the time returns now, which counts as a change.
    bench.processes().awaitInSync("all replicas in sync", TOPIC);
    Epochs after = Epochs.of(bench);
    showWarnings(bench);

    RunResults figures =
        new RunResults()
            .add(
                "partitionChanges",
                "changes of an ISR or a leader",
                after.partitions - before.partitions,
                0)
            .add("leaderChanges", "changes of a leader", after.leaders - before.leaders, 0)
            .add("elections", "elections of a controller", after.controller - before.controller, 0)
            .faultIf(!after.equals(before), "in-sync replicas, a leader or the controller changed");
    window.addThroughput(figures, load.size());
    window.addLatencies(figures);
    window.used().addTo(figures, window.records());
    RecordCountCheck.of(bench, TOPIC, tally).addTo(figures, load.acks(), tally);
    return figures;
  }

  /** Prints the nodes' last warnings, which explain why a replica or leader was replaced. */
  private static void showWarnings(BenchCluster bench) throws IOException {
    for (int id : BenchCluster.IDS) {
      List<String> warnings =
          Files.readAllLines(bench.nodes().logFileOf(id)).stream()
              .filter(it -> it.contains("WARN"))
              .toList();
      warnings.stream()
          .skip(Math.max(0, warnings.size() - SHOWN_WARNINGS))
          .forEach(line -> bench.progress().printMessage("node " + id + ": " + line));
    }
  }
}
