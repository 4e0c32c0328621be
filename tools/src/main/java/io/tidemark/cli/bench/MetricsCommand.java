package io.tidemark.cli.bench;

import static io.tidemark.cli.local.Answers.await;

import java.io.InputStream;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** What metrics cost. */
@Command(
    name = "metrics",
    description = {
      "Compares the throughput of a cluster with all metrics and of one without. Both run, and are"
          + " written to in turns of a second. In each of its turns, one node of the first is scraped."
    })
final class MetricsCommand implements Callable<Integer> {
  private static final String TOPIC = "throughput";
  private static final int WARM_UP_PAIRS = 15;
  private static final long RAMP_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(1);

  @Mixin private ClusterOptions cluster;
  @Mixin private LoadOptions load = new LoadOptions(8);

  @Option(
      names = "--pairs",
      paramLabel = "N",
      description = "How many pairs of turns count (default: ${DEFAULT-VALUE}).")
  private int pairs = 45;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    load.check(cluster);
    cluster.require("--pairs", pairs, 1, 1_000);
    Map<String, Object> parameters = new LinkedHashMap<>(Map.of("pairs", pairs));
    load.addTo(parameters);
    cluster.addTo(parameters);
    List<String> settings = List.of("-Dtidemark.topic-defaults.retention-bytes=" + (16 << 20));
    return Runs.execute(
        cluster,
        parameters,
        settings,
        without ->
            BenchCluster.runWithHttp(
                cluster, settings, without.progress(), with -> compare(with, without)));
  }

  private Figures compare(BenchCluster with, BenchCluster without) throws Exception {
    with.createTopic(TOPIC, load.partitions());
    without.createTopic(TOPIC, load.partitions());
    double[] on = new double[pairs];
    double[] off = new double[pairs];
    for (int pair = -WARM_UP_PAIRS; pair < pairs; pair++) {
      int at = Math.max(0, pair);
      List<String> scraped =
          List.of(with.nodes().httpOf(1 + Math.floorMod(pair, BenchCluster.NODES)));
      if (pair % 2 == 0) {
        on[at] = turn(with, scraped);
        off[at] = turn(without, List.of());
      } else {
        off[at] = turn(without, List.of());
        on[at] = turn(with, scraped);
      }
      with.progress()
          .say(
              "%s: %.0f records/s with metrics, %.0f without"
                  .formatted(pair < 0 ? "warming up" : "pair " + (pair + 1), on[at], off[at]));
    }
    double[] ratios = IntStream.range(0, pairs).mapToDouble(i -> on[i] / off[i]).sorted().toArray();
    return new Figures()
        .add("with", "records/s with metrics, median", Window.median(on), 0)
        .add("without", "records/s without, median", Window.median(off), 0)
        .add("ratio", "ratio, median of the pairs", Window.median(ratios), 3)
        .add("lowerQuartile", "ratio, lower quartile", ratios[pairs / 4], 3)
        .add("upperQuartile", "ratio, upper quartile", ratios[pairs * 3 / 4], 3);
  }

  /** Returns the records a second. */
  private double turn(BenchCluster bench, List<String> scraped) throws Exception {
    Tally tally = new Tally(load.partitions());
    Room room = load.room(1);
    Writer writer =
        new Writer(
            load.target(bench.client(), TOPIC),
            tally,
            room,
            Pace.asRoomAllows(room),
            Writer.Key.NONE);
    bench.pauseUntil(System.nanoTime() + RAMP_NANOS);
    long first = tally.acknowledged();
    long start = System.nanoTime();
    for (String address : scraped) {
      try (InputStream metrics =
          URI.create("http://" + address + "/metrics").toURL().openStream()) {
        metrics.readAllBytes();
      }
    }
    bench.pauseUntil(start + TURN_NANOS);
    double rate = (tally.acknowledged() - first) * 1e9 / (System.nanoTime() - start);
    await(writer.stop());
    if (tally.failed() > 0) {
      throw new IllegalStateException("a record failed: " + tally.firstFailure());
    }
    return rate;
  }
}
