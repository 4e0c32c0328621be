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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code bench latency}, which writes records at a fixed rate and measures how long
 * their acknowledgements take. Latency counts from each record's scheduled send time, so that a
 * stall also counts for the records that it delays.
 */
@Command(
    name = "latency",
    description = {
      "Writes at a fixed rate without waiting for earlier records (an open loop), and reports how"
          + " long acknowledgements took from the time at which each record was to be sent. This"
          + " includes the time that a record waited behind a slow one.",
      "The producer's linger, 5 ms by default, is part of it; --linger 0 shows the cluster's own"
          + " share."
    })
public final class LatencyCommand implements Callable<Integer> {
  private static final String TOPIC = "latency";
  private static final int MAX_RATE = 10_000_000;

  @Mixin private ClusterOptions cluster;
  @Mixin private LoadOptions load = new LoadOptions(8);
  @Mixin private DurationOptions time;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description = "Records a second, to all partitions together (default: ${DEFAULT-VALUE}).")
  private int rate = 1_000;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    load.check(cluster);
    time.check(cluster);
    cluster.require("--rate", rate, 1, MAX_RATE);
    Map<String, Object> parameters = new LinkedHashMap<>();
    parameters.put("rate", rate);
    load.addTo(parameters);
    time.addTo(parameters);
    cluster.addTo(parameters);
    return BenchmarkRunner.execute(cluster, parameters, List.of(), this::measure);
  }

  private RunResults measure(BenchCluster bench) throws Exception {
    bench.createTopic(TOPIC, load.partitions());
    AckRecorder tally = new AckRecorder(load.partitions());
    RecordWriter writer =
        RecordWriter.atRate(bench, load, TOPIC, tally, rate, RecordWriter.Key.NONE);
    MeasurementWindow window =
        MeasurementWindow.measure(bench, tally, time.warmup(), time.seconds());
    await(writer.stop());
    RunResults figures = new RunResults();
    window.addLatencies(figures);
    window.addThroughput(figures, load.size());
    window.used().addTo(figures, window.records());
    RecordCountCheck.of(bench, TOPIC, tally).addTo(figures, load.acks(), tally);
    return figures;
  }
}
