package io.tidemark.bench.topics;

import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.DurationOptions;
import io.tidemark.bench.harness.MeasurementWindow;
import io.tidemark.bench.harness.RepeatedMeasurement;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.bench.workload.BacklogReader;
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
 * Implements {@code bench read}, which fills a topic and measures how fast one consumer reads it,
 * with or without committing offsets. The comparison with Kafka runs this command for the figures
 * of Tidemark.
 */
@Command(
    name = "read",
    description = {
      "Writes a backlog, and reads all of it again and again with one consumer. Reports how many"
          + " records the consumer emitted in each second.",
      "The operating system's page cache has the records, if it is large enough."
    })
public final class ReadBacklogCommand implements Callable<Integer> {
  private static final String TOPIC = "read";
  private static final int MAX_BACKLOG = 100_000;

  @Mixin private ClusterOptions cluster;
  @Mixin private LoadOptions load = new LoadOptions(8);
  @Mixin private DurationOptions time;
  @Mixin private RepeatedMeasurement turns;

  @Option(
      names = "--source",
      paramLabel = "NAME",
      description =
          "The Consumer source to use: plain, or committable with a commit of all offsets (default:"
              + " ${DEFAULT-VALUE}). With --turns, each line of input names the source.")
  private String source = "plain";

  @Option(
      names = "--backlog",
      paramLabel = "MIB",
      description = "Total size of the values in all partitions (default: ${DEFAULT-VALUE}).")
  private int backlog = 1_024;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    load.check(cluster);
    time.check(cluster);
    Map<String, Object> parameters = selectSource(source);
    cluster.require("--backlog", backlog, 1, MAX_BACKLOG);
    cluster.requireSpace(
        "--backlog " + backlog, 2.0 * BenchCluster.NODES * records() * (load.size() + 20));
    return BenchmarkRunner.execute(cluster, parameters, List.of(), this::measure);
  }

  /** Makes the next measurement use the named source, and returns the parameters to report. */
  private Map<String, Object> selectSource(String name) {
    cluster.require(
        name.equals("plain") || name.equals("committable"),
        "--source " + name + "; allowed: plain, committable");
    source = name;
    Map<String, Object> parameters = new LinkedHashMap<>();
    parameters.put("source", name);
    parameters.put("backlog", backlog);
    load.addTo(parameters);
    time.addTo(parameters);
    cluster.addTo(parameters);
    return parameters;
  }

  private long records() {
    return Math.max(1, ((long) backlog << 20) / load.size());
  }

  private RunResults measure(BenchCluster bench) throws Exception {
    bench.createTopic(TOPIC, load.partitions());
    AckRecorder written = RecordWriter.backlog(bench, load, TOPIC, backlog);
    RunResults figures =
        turns.of(cluster, this::selectSource, running -> read(running, written)).run(bench);
    RecordCountCheck.of(bench, TOPIC, written).addTo(figures, load.acks(), written);
    return figures;
  }

  private RunResults read(BenchCluster bench, AckRecorder written) throws Exception {
    AckRecorder read = new AckRecorder(load.partitions());
    BacklogReader reader =
        new BacklogReader(
            bench.client(),
            bench.processes().system(),
            new BacklogReader.Backlog(TOPIC, load.partitions(), written.acknowledged()),
            source.equals("committable"),
            read);
    MeasurementWindow window =
        MeasurementWindow.measure(bench, read, time.warmup(), time.seconds());
    reader.stop();
    RunResults figures = new RunResults();
    window.addThroughput(figures, load.size());
    window.used().addTo(figures, window.records());
    return figures.faultIf(read.failed() > 0, "the consumer failed: " + read.firstFailure());
  }
}
