package io.tidemark.bench.recovery;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.LeaderPlacement;
import io.tidemark.bench.harness.MeasurementWindow;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.bench.workload.AckedRecordTracker;
import io.tidemark.bench.workload.LoadOptions;
import io.tidemark.bench.workload.RecordCountCheck;
import io.tidemark.bench.workload.RecordWriter;
import io.tidemark.client.TopicDescription;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code bench failover}, which measures how long writes to a topic are interrupted when
 * the partition leader or the active controller is killed, and again when that node rejoins.
 */
@Command(
    name = "failover",
    description = {
      "Writes at a fixed rate, kills a node with SIGKILL, restarts it after 5 seconds, waits"
          + " until all replicas are in sync, and does it again. A gap is the longest time in which"
          + " a partition had no record acknowledged, from the kill on. At the end everything is"
          + " read back: each acknowledged record must be there once.",
      "All partitions are led by one node. The nodes' leader-balance-interval is 1 s instead of 30,"
          + " so that leaderships can be arranged for the next kill."
    })
public final class FailoverCommand implements Callable<Integer> {
  private static final String TOPIC = "failover";
  private static final int MAX_RATE = 100_000;
  private static final int MAX_KILLS = 200;
  private static final int MAX_WARMUP_SECONDS = 600;
  private static final int DOWN_SECONDS = 5;
  private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long RESUMED_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(60);
  private static final double MILLI = 1e6;

  /** The node that dies. */
  private enum Victim {
    /** It leads the partitions; the controller is on another one. */
    LEADER,
    /** It has the controller, and follows the partitions. */
    CONTROLLER,
    BOTH
  }

  /**
   * The cost of one kill, in milliseconds.
   *
   * @param inSyncMs from the start of the node's process until all replicas were in sync
   */
  private record Kill(int node, double gapMs, double returnGapMs, double inSyncMs) {
    String text() {
      return String.format(
          Locale.ROOT,
          "node %d, gap %.0f ms, at its return %.0f ms, in sync %.0f ms after its start",
          node,
          gapMs,
          returnGapMs,
          inSyncMs);
    }
  }

  @Mixin private ClusterOptions cluster;
  @Mixin private LoadOptions load = new LoadOptions(1);

  @Option(
      names = "--kill",
      paramLabel = "NODE",
      description =
          "The node to kill. leader: the partitions' leader; controller: a follower that"
              + " is the active controller; both: a leader that is also the active controller"
              + " (default: ${DEFAULT-VALUE}).")
  private String kill = "leader";

  @Option(
      names = "--kills",
      paramLabel = "N",
      description = "Number of kills in each run (default: ${DEFAULT-VALUE}).")
  private int kills = 5;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description = "Records a second, to all partitions together (default: ${DEFAULT-VALUE}).")
  private int rate = 1_000;

  @Option(
      names = "--warmup",
      paramLabel = "S",
      description = "How long to write before the first kill (default: ${DEFAULT-VALUE}).")
  private int warmup = 10;

  private Victim victim;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    load.check(cluster);
    cluster.require(
        List.of("leader", "controller", "both").contains(kill),
        "--kill " + kill + "; allowed: leader, controller, both");
    cluster.require("--kills", kills, 1, MAX_KILLS);
    cluster.require("--rate", rate, 1, MAX_RATE);
    cluster.require("--warmup", warmup, 0, MAX_WARMUP_SECONDS);
    victim = Victim.valueOf(kill.toUpperCase(Locale.ROOT));
    Map<String, Object> parameters = new LinkedHashMap<>();
    parameters.put("kill", kill);
    parameters.put("kills", kills);
    parameters.put("down", DOWN_SECONDS);
    parameters.put("rate", rate);
    load.addTo(parameters);
    cluster.addTo(parameters);
    return BenchmarkRunner.execute(cluster, parameters, LeaderPlacement.SETTINGS, this::measure);
  }

  private RunResults measure(BenchCluster bench) throws Exception {
    bench.createTopic(TOPIC, load.partitions());
    AckedRecordTracker tally = new AckedRecordTracker(load.partitions(), System.nanoTime());
    RecordWriter writer =
        RecordWriter.atRate(bench, load, TOPIC, tally, rate, RecordWriter.Key.NUMBER);
    bench.progress().printMessage("warming up for " + warmup + " s");
    bench.pauseUntil(System.nanoTime() + TimeUnit.SECONDS.toNanos(warmup));
    List<Kill> all = new ArrayList<>();
    for (int i = 1; i <= kills; i++) {
      Kill kill = killOnce(bench, tally);
      bench.progress().printMessage("kill " + i + ": " + kill.text());
      all.add(kill);
    }
    await(writer.stop());
    RecordCountCheck kept = tally.readBack(bench, TOPIC);
    RunResults figures = new RunResults();
    add(figures, "gap", "gap after the kill", all, Kill::gapMs);
    add(figures, "returnGap", "gap at the return", all, Kill::returnGapMs);
    add(figures, "inSync", "from start to in sync", all, Kill::inSyncMs);
    figures.add("acknowledged", "acknowledged", tally.acknowledged(), 0);
    MeasurementWindow.addLatencies(figures, "", " (all the time)", tally.takeLatencies());
    kept.addTo(figures, load.acks(), tally);
    return figures;
  }

  private static void add(
      RunResults figures,
      String name,
      String label,
      List<Kill> kills,
      ToDoubleFunction<Kill> figure) {
    double[] values = kills.stream().mapToDouble(figure).sorted().toArray();
    figures
        .add(name + "P50Ms", label + ", p50, ms", MeasurementWindow.median(values), 0)
        .add(name + "MaxMs", label + ", max, ms", values[values.length - 1], 0);
  }

  private Kill killOnce(BenchCluster bench, AckedRecordTracker tally) throws Exception {
    TopicDescription topic =
        new LeaderPlacement(bench, TOPIC)
            .arrange(
                controller ->
                    victim == Victim.BOTH ? controller : LeaderPlacement.other(controller));
    int dying =
        victim == Victim.CONTROLLER ? topic.controllerId() : topic.partitions().get(0).leader();
    bench.pauseUntil(System.nanoTime() + SETTLE_NANOS);

    tally.gaps().begin();
    long killedAt = System.nanoTime();
    bench.nodes().kill(dying);
    bench.pauseUntil(killedAt + TimeUnit.SECONDS.toNanos(DOWN_SECONDS));
    while (tally.gaps().open(System.nanoTime()) > RESUMED_NANOS) {
      if (System.nanoTime() - killedAt > TIMEOUT_NANOS) {
        throw new IllegalStateException(
            "nothing was acknowledged for %s s after node %s was killed"
                .formatted(TimeUnit.NANOSECONDS.toSeconds(TIMEOUT_NANOS), dying));
      }
      bench.pauseUntil(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(50));
    }
    double gap = tally.gaps().longest(System.nanoTime()) / MILLI;

    tally.gaps().begin();
    long startedAt = System.nanoTime();
    bench.nodes().start(dying);
    bench.processes().awaitInSync("replicas in sync", TOPIC);
    double inSync = (System.nanoTime() - startedAt) / MILLI;
    bench.pauseUntil(System.nanoTime() + SETTLE_NANOS);
    return new Kill(dying, gap, tally.gaps().longest(System.nanoTime()) / MILLI, inSync);
  }
}
