package io.tidemark.bench.topics;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.DurationOptions;
import io.tidemark.bench.harness.MeasurementWindow;
import io.tidemark.bench.harness.RepeatedMeasurement;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.bench.workload.InFlightLimit;
import io.tidemark.bench.workload.LoadOptions;
import io.tidemark.bench.workload.RecordCountCheck;
import io.tidemark.bench.workload.RecordWriter;
import io.tidemark.bench.workload.SendSchedule;
import io.tidemark.client.Producer;
import io.tidemark.common.Acks;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code bench throughput}, which writes records to a replicated topic as fast as the
 * cluster acknowledges them, and reports the throughput and the resource usage per record.
 */
@Command(
    name = "throughput",
    description = {
      "Writes as fast as the cluster acknowledges, with 32 MiB in flight (a closed loop), and"
          + " reports how many records were acknowledged in each second.",
      "Latencies are those of a full queue; for others see bench latency. Records are counted at"
          + " the end, by their offsets. Without --retention, each node needs disk space for all that is written."
    })
public final class ThroughputCommand implements Callable<Integer> {
  private static final int MAX_PRODUCERS = 16;
  private static final String TOPIC = "throughput";

  @Mixin private ClusterOptions cluster;
  @Mixin private LoadOptions load = new LoadOptions(8);
  @Mixin private DurationOptions time;
  @Mixin private RepeatedMeasurement turns;

  @Option(
      names = "--producers",
      paramLabel = "N",
      description =
          "Number of producers that share the 32 MiB, each with its own thread (default:"
              + " ${DEFAULT-VALUE}).")
  private int producers = 1;

  @Option(
      names = "--commit-interval",
      paramLabel = "MS",
      description = "Writes in transactions, and commits this often (default: no transactions).")
  private int commitMs;

  @Option(
      names = "--retention",
      paramLabel = "MIB",
      description =
          "How much of each partition is kept. With a limit, the nodes keep reusing the same"
              + " memory and disk space (default: no limit).")
  private int retentionMib;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    load.check(cluster);
    time.check(cluster);
    cluster.require("--producers", producers, 1, MAX_PRODUCERS);
    cluster.require("--commit-interval", commitMs, 0, load.acks() == Acks.ALL ? 10_000 : 0);
    cluster.require("--retention", retentionMib, 0, 1 << 20);
    Map<String, Object> parameters = new LinkedHashMap<>();
    load.addTo(parameters);
    time.addTo(parameters);
    parameters.put("producers", producers);
    parameters.put("commitInterval", commitMs);
    parameters.put("retentionMib", retentionMib);
    cluster.addTo(parameters);
    // All turns write to one topic, so that its retention reaches a steady state.
    return BenchmarkRunner.execute(
        cluster,
        parameters,
        List.of(),
        bench -> {
          String retention =
              retentionMib == 0 ? "unlimited" : String.valueOf((long) retentionMib << 20);
          bench.createTopic(TOPIC, load.partitions(), Map.of("retention-bytes", retention));
          AckRecorder tally = new AckRecorder(load.partitions());
          return turns.of(cluster, parameters, running -> measure(running, tally)).run(bench);
        });
  }

  private RunResults measure(BenchCluster bench, AckRecorder tally) throws Exception {
    List<RecordWriter> writers = new ArrayList<>();
    for (int i = 0; i < producers; i++) {
      var settings =
          load.settings(bench.client()).withTransactionalId(commitMs == 0 ? "" : "bench-" + i);
      InFlightLimit inFlight = load.inFlightLimit(producers);
      writers.add(
          new RecordWriter(
              new RecordWriter.Target(
                  Producer.create(settings), TOPIC, load.size(), commitMs * 1_000_000L),
              tally,
              inFlight,
              SendSchedule.closedLoop(inFlight),
              RecordWriter.Key.NONE));
    }
    MeasurementWindow window =
        MeasurementWindow.measure(bench, tally, time.warmup(), time.seconds());
    for (RecordWriter writer : writers) {
      await(writer.stop());
    }
    RunResults figures = new RunResults();
    window.addThroughput(figures, load.size());
    window.addLatencies(figures);
    window.used().addTo(figures, window.records());
    RecordCountCheck.of(bench, TOPIC, tally).addTo(figures, load.acks(), tally);
    return figures;
  }
}
