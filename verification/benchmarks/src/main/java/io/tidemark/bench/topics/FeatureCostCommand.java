package io.tidemark.bench.topics;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchCluster.Benchmark;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.MeasurementWindow;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.bench.workload.InFlightLimit;
import io.tidemark.bench.workload.LoadOptions;
import io.tidemark.bench.workload.RecordWriter;
import io.tidemark.bench.workload.SendSchedule;
import io.tidemark.client.Producer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code bench cost}, which measures how much write throughput is lost by enabling
 * backups, metrics, TLS or transactions. It alternates between short measurements with and without
 * the feature, so that changes in the host's speed affect both equally.
 */
@Command(
    name = "cost",
    description = {
      "Compares the throughput with a feature and without it, in alternating turns of one second.",
      "With metrics, one node is scraped in each turn. Transactions are committed every 100 ms.",
      "With backup, turns take three seconds. A backup follows each, so that no upload falls into"
          + " the other side's turn. If that backup takes long, the uploads have not kept up."
    })
public final class FeatureCostCommand implements Callable<Integer> {
  private static final String TOPIC = "throughput";
  private static final long RAMP_NANOS = TimeUnit.MILLISECONDS.toNanos(300);
  private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long COMMIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final List<String> SETTINGS =
      List.of("-Dtidemark.topic-defaults.retention-bytes=" + (16 << 20));

  @Mixin private ClusterOptions cluster;
  @Mixin private LoadOptions load = new LoadOptions(8);

  @Mixin private BenchObjectStore store;

  @Parameters(paramLabel = "FEATURE", description = "backup, metrics, tls or transactions.")
  private String feature;

  @Option(
      names = "--pairs",
      paramLabel = "N",
      description = "Number of measured pairs of turns (default: ${DEFAULT-VALUE}).")
  private int pairs = 45;

  @Option(
      names = "--warmup",
      paramLabel = "N",
      description = "Number of warm-up pairs (default: ${DEFAULT-VALUE}).")
  private int warmup = 30;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    load.check(cluster);
    cluster.require(
        List.of("backup", "metrics", "tls", "transactions").contains(feature),
        feature + "; allowed: backup, metrics, tls, transactions");
    cluster.require("--pairs", pairs, 1, 1_000);
    cluster.require("--warmup", warmup, 0, 1_000);
    Map<String, Object> parameters = new LinkedHashMap<>();
    parameters.put("feature", feature);
    parameters.put("pairs", pairs);
    if (feature.equals("backup")) {
      store.prepare(cluster);
      parameters.put("store", store.kind());
    }
    load.addTo(parameters);
    cluster.addTo(parameters);
    return BenchmarkRunner.execute(cluster, parameters, SETTINGS, this::measure);
  }

  private RunResults measure(BenchCluster plain) throws Exception {
    plain.createTopic(TOPIC, load.partitions());
    Side without = new Side(plain, "");
    Benchmark second =
        other -> {
          other.createTopic(TOPIC, load.partitions());
          return compare(new Side(other, feature), without);
        };
    return switch (feature) {
      case "backup" ->
          BenchCluster.run(cluster, (nodes, id) -> withBackup(), plain.progress(), second);
      case "metrics" -> BenchCluster.runWithHttp(cluster, SETTINGS, plain.progress(), second);
      case "tls" -> BenchCluster.runWithTls(cluster, SETTINGS, plain.progress(), second);
      default -> compare(new Side(plain, feature), without);
    };
  }

  /** Backups expire soon, or the store would need room for all that is written. */
  private List<String> withBackup() {
    List<String> all = new ArrayList<>(SETTINGS);
    all.addAll(List.of(store.nodeOption(), "-Dtidemark.backup.retention=10s"));
    return all;
  }

  /** Uploads need the longer turns to reach their steady state. */
  private int turnFactor() {
    return feature.equals("backup") ? 3 : 1;
  }

  private RunResults compare(Side with, Side without) throws Exception {
    for (int pair = -warmup; pair < pairs; pair++) {
      for (Side side : pair % 2 == 0 ? List.of(with, without) : List.of(without, with)) {
        side.turn(pair);
      }
      int at = Math.max(0, pair);
      with.bench
          .progress()
          .printMessage(
              String.format(
                  Locale.ROOT,
                  "%s: %.0f records/s with %s, %.0f without",
                  pair < 0 ? "warming up" : "pair " + (pair + 1),
                  with.rates[at],
                  feature,
                  without.rates[at]));
    }
    double[] ratios =
        IntStream.range(0, pairs)
            .mapToDouble(i -> with.rates[i] / without.rates[i])
            .sorted()
            .toArray();
    RunResults figures =
        new RunResults()
            .add("with", "records/s with it, median", MeasurementWindow.median(with.rates), 0)
            .add("without", "records/s without, median", MeasurementWindow.median(without.rates), 0)
            .add("ratio", "ratio, median of the pairs", MeasurementWindow.median(ratios), 3)
            .add("lowerQuartile", "ratio, lower quartile", ratios[pairs / 4], 3)
            .add("upperQuartile", "ratio, upper quartile", ratios[pairs * 3 / 4], 3);
    if (with.backedUp) {
      figures.add(
          "backupSeconds",
          "backup after a turn, median, s",
          MeasurementWindow.median(with.backupSeconds),
          2);
    }
    MeasurementWindow.addLatencies(figures, "with", " with it", with.latencies);
    MeasurementWindow.addLatencies(figures, "without", " without", without.latencies);
    return figures;
  }

  private final class Side {
    private final BenchCluster bench;
    private final boolean scraped;
    private final boolean commits;
    private final boolean backedUp;
    private final double[] backupSeconds = new double[pairs];
    private final double[] rates = new double[pairs];
    private final Histogram latencies = new Histogram(3);

    Side(BenchCluster bench, String used) {
      this.bench = bench;
      this.scraped = used.equals("metrics");
      this.backedUp = used.equals("backup");
      this.commits = used.equals("transactions");
    }

    /**
     * Returns the commit interval. Early in the warmup it is minimal, so that the commit path runs
     * often enough to be JIT-compiled.
     */
    private long commitNanos(int pair) {
      return !commits ? 0 : isEarly(pair) ? 1 : COMMIT_NANOS;
    }

    private boolean isEarly(int pair) {
      return pair < -warmup / 2;
    }

    /**
     * @param pair negative while it warms up
     */
    void turn(int pair) throws Exception {
      AckRecorder tally = new AckRecorder(load.partitions());
      InFlightLimit inFlight =
          commits && isEarly(pair)
              ? new InFlightLimit(64L * load.size(), load.size())
              : load.inFlightLimit(1);
      var settings = load.settings(bench.client()).withTransactionalId(commits ? "bench" : "");
      RecordWriter writer =
          new RecordWriter(
              new RecordWriter.Target(
                  Producer.create(settings), TOPIC, load.size(), commitNanos(pair)),
              tally,
              inFlight,
              SendSchedule.closedLoop(inFlight),
              RecordWriter.Key.NONE);
      bench.pauseUntil(System.nanoTime() + RAMP_NANOS * turnFactor());
      tally.takeLatencies();
      long first = tally.acknowledged();
      long start = System.nanoTime();
      if (scraped) {
        bench.metricsOf(1 + Math.floorMod(pair, BenchCluster.NODES));
      }
      bench.pauseUntil(start + TURN_NANOS * turnFactor());
      rates[Math.max(0, pair)] = (tally.acknowledged() - first) * 1e9 / (System.nanoTime() - start);
      if (pair >= 0) {
        latencies.add(tally.takeLatencies());
      }
      await(writer.stop());
      if (backedUp) {
        long stopped = System.nanoTime();
        BackupBenchCommand.finish(bench, bench.client().admin().backups().take(progress -> {}));
        backupSeconds[Math.max(0, pair)] = (System.nanoTime() - stopped) / 1e9;
      }
      if (tally.failed() > 0) {
        throw new IllegalStateException("a record failed: " + tally.firstFailure());
      }
    }
  }
}
