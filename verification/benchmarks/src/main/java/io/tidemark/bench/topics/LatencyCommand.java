package io.tidemark.bench.topics;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import akka.stream.javadsl.Sink;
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
import io.tidemark.client.Consumer;
import io.tidemark.client.Consumer.Control;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TopicPartition;
import io.tidemark.serialization.Deserializer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code bench latency}, which writes records at a fixed rate and measures how long it
 * takes until they are acknowledged, and until a consumer has them. Latency counts from each
 * record's scheduled send time, so that a stall also counts for the records that it delays.
 */
@Command(
    name = "latency",
    description = {
      "Writes at a fixed rate without waiting for earlier records (an open loop), and reports how"
          + " long it took from the time at which each record was to be sent until its acknowledgement, and until a consumer had it (end to end). This"
          + " includes the time that a record waited behind a slow one.",
      "Behind another request, a record also waits for up to the producer's linger, 5 ms by default."
    })
public final class LatencyCommand implements Callable<Integer> {
  private static final int MAX_RATE = 10_000_000;

  /** The options that each line of input can replace with {@code --turns}. */
  private static final class Turn {
    @Mixin private LoadOptions load = new LoadOptions(8);
    @Mixin private DurationOptions time;

    @Option(
        names = "--rate",
        paramLabel = "N",
        description = "Records a second, to all partitions together (default: ${DEFAULT-VALUE}).")
    private int rate = 1_000;
  }

  @Mixin private ClusterOptions cluster;
  @Mixin private Turn turn;
  @Mixin private RepeatedMeasurement turns;

  private int topics;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    return BenchmarkRunner.execute(
        cluster,
        configureTurn(""),
        List.of(),
        turns.of(cluster, this::configureTurn, this::measure));
  }

  /** Replaces the options with those in a line of input, unless it is empty. */
  private Map<String, Object> configureTurn(String line) {
    if (!line.isBlank()) {
      turn = CommandLine.populateCommand(new Turn(), line.strip().split(" +"));
    }
    turn.load.check(cluster);
    turn.time.check(cluster);
    cluster.require("--rate", turn.rate, 1, MAX_RATE);
    Map<String, Object> parameters = new LinkedHashMap<>();
    parameters.put("rate", turn.rate);
    turn.load.addTo(parameters);
    turn.time.addTo(parameters);
    cluster.addTo(parameters);
    return parameters;
  }

  private RunResults measure(BenchCluster bench) throws Exception {
    LoadOptions load = turn.load;
    String topic = "latency-" + ++topics;
    bench.createTopic(topic, load.partitions());
    RecordWriter.Target target = load.target(bench.client(), topic);
    InFlightLimit inFlight = load.inFlightLimit(1);
    AckRecorder tally = new AckRecorder(load.partitions());
    AckRecorder consumed = new AckRecorder(load.partitions());
    long start = System.nanoTime();
    Control consumer = consume(bench, topic, start, consumed);
    RecordWriter writer =
        new RecordWriter(
            target,
            tally,
            inFlight,
            SendSchedule.atRate(inFlight, turn.rate, start),
            RecordWriter.Key.NONE);

    MeasurementWindow.warmUp(bench, tally, turn.time.warmup());
    consumed.takeLatencies();
    MeasurementWindow window = MeasurementWindow.measure(bench, tally, 0, turn.time.seconds());
    Histogram endToEnd = consumed.takeLatencies();
    await(writer.stop());
    await(consumer.shutdown());

    RunResults figures = new RunResults();
    window.addLatencies(figures);
    MeasurementWindow.addLatencies(figures, "endToEnd", ", end to end", endToEnd);
    window.addThroughput(figures, load.size());
    window.used().addTo(figures, window.records());
    RecordCountCheck.of(bench, topic, tally).addTo(figures, load.acks(), tally);
    await(bench.client().admin().deleteTopic(topic));
    return figures;
  }

  /**
   * Starts a consumer of the new topic. The writer goes through the partitions in turn, so a
   * record's offset and partition tell its number, and thus when it was to be sent.
   */
  private Control consume(BenchCluster bench, String topic, long start, AckRecorder consumed) {
    int partitions = consumed.partitions();
    int rate = turn.rate;
    TopicPartition[] all =
        IntStream.range(0, partitions)
            .mapToObj(partition -> new TopicPartition(topic, partition))
            .toArray(TopicPartition[]::new);
    return Consumer.plainSource(
            ConsumerSettings.create(
                bench.client(), Deserializer.byteBuffer(), Deserializer.byteBuffer()),
            Subscriptions.assignmentFromEarliest(all))
        .to(
            Sink.foreach(
                record -> {
                  long number = record.offset() * partitions + record.partition();
                  consumed.acknowledged(
                      number, SendSchedule.intendedAt(start, rate, number), System.nanoTime());
                }))
        .run(bench.processes().system());
  }
}
