package io.tidemark.bench.topics;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import akka.Done;
import akka.actor.typed.ActorSystem;
import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.DurationOptions;
import io.tidemark.bench.harness.MeasurementWindow;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.bench.security.ClusterSecurity;
import io.tidemark.bench.workload.InFlightLimit;
import io.tidemark.bench.workload.LoadOptions;
import io.tidemark.bench.workload.RecordCountCheck;
import io.tidemark.bench.workload.RecordWriter;
import io.tidemark.bench.workload.SendSchedule;
import io.tidemark.client.PartitionReader;
import io.tidemark.client.TidemarkClient;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code bench endtoend}, which measures the time from when a producer was due to send a
 * record until a consumer receives it.
 */
@Command(
    name = "endtoend",
    description = {
      "Writes while one reader per partition reads. Reports how many records arrived,"
          + " and how long each took from the time at which it was to be sent until its reader had"
          + " it.",
      "Without --rate it writes as fast as the cluster acknowledges: the latencies are then those"
          + " of a full queue."
    })
public final class EndToEndLatencyCommand implements Callable<Integer> {
  private static final String TOPIC = "endtoend";
  private static final int MAX_RATE = 10_000_000;
  private static final long DRAIN_NANOS = TimeUnit.SECONDS.toNanos(60);

  @Mixin private ClusterOptions cluster;
  @Mixin private LoadOptions load = new LoadOptions(8);
  @Mixin private DurationOptions time;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description = "Records a second, to all partitions together; 0 for no limit (default).")
  private int rate;

  @Option(
      names = "--as-node",
      description =
          "Uses the connections between nodes, like an embedded client, instead of the client port."
              + " Needs --security none.")
  private boolean asNode;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    load.check(cluster);
    time.check(cluster);
    cluster.require("--rate", rate, 0, MAX_RATE);
    cluster.require(
        !asNode || cluster.security() == ClusterSecurity.Mode.NONE,
        "--as-node needs --security none, because the client cannot log in as a node");
    Map<String, Object> parameters = new LinkedHashMap<>();
    parameters.put("rate", rate);
    parameters.put("asNode", asNode);
    load.addTo(parameters);
    time.addTo(parameters);
    cluster.addTo(parameters);
    return BenchmarkRunner.execute(cluster, parameters, List.of(), this::measure);
  }

  private RunResults measure(BenchCluster bench) throws Exception {
    bench.createTopic(TOPIC, load.partitions());
    AckRecorder read = new AckRecorder(load.partitions());
    ActorSystem<?> system = bench.processes().system();
    TidemarkClient client =
        asNode
            ? TidemarkClient.connectByRemoting(system, bench.nodes().remotingAddresses())
            : bench.client();
    List<CompletionStage<Done>> streams = readAlong(client, system, read);
    AckRecorder written = new AckRecorder(load.partitions());
    InFlightLimit inFlight = load.inFlightLimit(1);
    RecordWriter writer =
        new RecordWriter(
            load.target(client, TOPIC),
            written,
            inFlight,
            rate == 0
                ? SendSchedule.closedLoop(inFlight)
                : SendSchedule.atRate(inFlight, rate, System.nanoTime()),
            RecordWriter.Key.TIME);
    MeasurementWindow window =
        MeasurementWindow.measure(bench, read, time.warmup(), time.seconds());
    await(writer.stop());
    drain(bench, read, written);
    RunResults figures = new RunResults();
    window.addThroughput(figures, load.size());
    window.addLatencies(figures);
    window.used().addTo(figures, window.records());
    long missed = Math.max(0, written.acknowledged() - read.acknowledged());
    figures
        .add("missed", "acknowledged, but not read", missed, 0)
        .faultIf(missed > 0, missed + " acknowledged records did not reach their readers")
        .faultIf(
            streams.stream().anyMatch(it -> it.toCompletableFuture().isCompletedExceptionally()),
            "a reader's stream has failed");
    RecordCountCheck.of(bench, TOPIC, written).addTo(figures, load.acks(), written);
    return figures;
  }

  private List<CompletionStage<Done>> readAlong(
      TidemarkClient client, ActorSystem<?> system, AckRecorder read) throws Exception {
    List<CompletionStage<Done>> streams = new ArrayList<>();
    for (int i = 0; i < load.partitions(); i++) {
      int partition = i;
      PartitionReader reader = await(client.reader(TOPIC, partition));
      streams.add(
          reader
              .source(0)
              .runForeach(
                  record ->
                      read.acknowledged(
                          partition,
                          record.key().getLong(record.key().position()),
                          System.nanoTime()),
                  system));
    }
    return streams;
  }

  private static void drain(BenchCluster bench, AckRecorder read, AckRecorder written)
      throws InterruptedException {
    long until = System.nanoTime() + DRAIN_NANOS;
    while (read.acknowledged() < written.acknowledged() && System.nanoTime() < until) {
      bench.pauseUntil(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(50));
    }
  }
}
