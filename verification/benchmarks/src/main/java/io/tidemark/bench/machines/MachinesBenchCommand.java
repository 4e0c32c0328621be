package io.tidemark.bench.machines;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.callers.RemoteCallers;
import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.DurationOptions;
import io.tidemark.bench.harness.LeaderPlacement;
import io.tidemark.bench.harness.MeasurementWindow;
import io.tidemark.bench.harness.RepeatedMeasurement;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.machines.Machines;
import io.tidemark.recipes.ReplicatedMap;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.DoubleStream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code bench machines}, which measures the throughput and latency of replicated state
 * machines and, with {@code --kills}, how long requests wait during a leader failover. It also
 * checks that no command is lost or runs twice, and that the replicated map and the locks are
 * linearizable.
 */
@Command(
    name = "machines",
    description = {
      "Sends requests to 1,000 replicated state machines as fast as they reply. Then it kills leaders, and"
          + " restarts them. A stall is the longest time that any request waited.",
      "Meanwhile other callers compete for keys of a map and for locks. OpenSearch's checker decides"
          + " whether their history is linearizable."
    })
public final class MachinesBenchCommand implements Callable<Integer> {
  private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final double MILLI = 1e6;

  /** The map stores a value in Base64, so each of these takes 64 KiB. */
  private static final int FILLER_BYTES = 48 << 10;

  private static final int FILLERS_PER_MIB = 16;

  @Mixin private ClusterOptions cluster;
  @Mixin private MachineLoadOptions requests;
  @Mixin private RepeatedMeasurement turns;

  @Option(
      names = "--kills",
      paramLabel = "N",
      description = "Leaders to kill after the rate is measured (default: ${DEFAULT-VALUE}).")
  private int kills;

  @Option(
      names = "--state",
      paramLabel = "MIB",
      description =
          "Fills the map first. The nodes get a larger heap for it (default: ${DEFAULT-VALUE}).")
  private int stateMib;

  @Option(
      names = "--callers",
      paramLabel = "N",
      description =
          "Number of callers whose history is checked for linearizability; 0 to measure"
              + " only the rate (default: ${DEFAULT-VALUE}).")
  private int callers = 3;

  @Option(names = "--plant", description = "Plants a stale read, so that the check must fail.")
  private boolean plant;

  /** The longest wait of a checked caller since it was last reset, in nanoseconds. */
  private final AtomicLong longestWait = new AtomicLong();

  @Override
  public Integer call() throws Exception {
    cluster.check();

    cluster.require("--kills", kills, 0, 200);
    cluster.require("--state", stateMib, 0, 10_000);
    cluster.require("--callers", callers, plant ? 1 : 0, 8);
    Map<String, Object> parameters = checkedParameters();
    List<String> settings = new ArrayList<>();
    if (kills > 0) {
      // Each kill waits until the restarted node leads its partitions again.
      settings.addAll(LeaderPlacement.SETTINGS);
    }
    settings.add("-Dakka.extensions.0=" + BenchMachinesExtension.class.getName());
    settings.add("-D" + BenchMachinesExtension.PARTITIONS + "=" + requests.partitions());
    settings.add("-Xmx" + (1024 + 2 * stateMib) + "m");
    RemoteCallers remote = new RemoteCallers();
    if (allowsCallersOnNodes()) {
      settings.add("-D" + BenchMachinesExtension.CALLERS_PORT + "=" + remote.port());
    }
    return BenchmarkRunner.execute(cluster, parameters, settings, bench -> measure(bench, remote));
  }

  private boolean allowsCallersOnNodes() {
    return cluster.runs() == 1 && kills == 0 && stateMib == 0 && !plant;
  }

  private Map<String, Object> checkedParameters() {
    requests.check(cluster);
    cluster.require(
        !requests.runsOnNodes() || allowsCallersOnNodes(),
        "callers on the nodes do not work with --runs, --kills, --state or --plant");
    Map<String, Object> parameters = new LinkedHashMap<>();
    requests.addTo(parameters);
    parameters.put("kills", kills);
    parameters.put("stateMib", stateMib);
    cluster.addTo(parameters);
    return parameters;
  }

  /** Replaces the options for the requests with those in a line of input, unless it is empty. */
  private Map<String, Object> configureTurn(String line) {
    if (!line.isBlank()) {
      requests = CommandLine.populateCommand(new MachineLoadOptions(), line.strip().split(" +"));
    }
    return checkedParameters();
  }

  private RunResults measure(BenchCluster bench, RemoteCallers remote) throws Exception {
    var onNodes = new InNodeRequestMeasurement(bench, remote);
    BenchCluster.Benchmark turn =
        running ->
            requests.runsOnNodes()
                ? onNodes.run(requests.forNodes(), requests.time())
                : measureFromClient(running);
    return turns.of(cluster, this::configureTurn, turn).run(bench);
  }

  private RunResults measureFromClient(BenchCluster bench) throws Exception {
    MachineRequestLoad.Plan plan = requests.forClient();
    int partitions = plan.partitions();
    DurationOptions time = requests.time();
    Machines machines =
        Machines.connect(bench.processes().system(), bench.nodes().clientAddresses());
    MachineRequestLoad load = new MachineRequestLoad(machines, plan);
    ReplicatedMap<ByteBuffer> map = BenchMachinesExtension.map(machines, partitions);
    bench.processes().awaitInSync("machines ready", load.topic());
    fill(bench, map);
    load.start();
    LinearizabilityLoad checked =
        callers == 0
            ? null
            : new LinearizabilityLoad(bench.processes(), callers, partitions, this::waited);

    MeasurementWindow window =
        MeasurementWindow.measure(bench, load.tally, time.warmup(), time.seconds());
    String unit = plan.kind().writes() ? "commands" : "queries";
    RunResults figures =
        new RunResults()
            .add(unit + "PerSecond", unit + "/s", window.records() / window.seconds(), 0);
    window.addLatencies(figures);
    window.used().addTo(figures, window.records());
    if (kills > 0) {
      killLeaders(bench, load, List.of(load.topic(), map.topic()), figures);
    }
    load.stopAndCheck(figures);
    if (checked != null) {
      check(checked, figures);
    }
    long heap = 0;
    long disk = 0;
    for (int id : BenchCluster.IDS) {
      heap = Math.max(heap, bench.processCountsOf(id, true).heapBytes());
      disk = Math.max(disk, bench.diskBytesOf(id, ""));
    }
    return figures
        .add("heapMiB", "most heap of a node at the end, MiB", heap >> 20, 0)
        .add("diskMiB", "most disk space of a node at the end, MiB", disk >> 20, 0);
  }

  private void waited(int lane, long startedAt) {
    longestWait.accumulateAndGet(System.nanoTime() - startedAt, Math::max);
  }

  private void fill(BenchCluster bench, ReplicatedMap<ByteBuffer> map) throws Exception {
    Deque<CompletionStage<Long>> writes = new ArrayDeque<>();
    int count = stateMib * FILLERS_PER_MIB;
    for (int i = 1; i <= count || !writes.isEmpty(); i++) {
      if (i <= count) {
        writes.add(map.put("filler-" + i, BenchMachinesExtension.value(i, FILLER_BYTES)));
        bench.progress().show("filling the map", i, count);
      }
      if (i > count || writes.size() > 2 * FILLERS_PER_MIB) {
        await(writes.remove());
      }
    }
  }

  private void killLeaders(
      BenchCluster bench, MachineRequestLoad load, List<String> topics, RunResults figures)
      throws Exception {
    double[] stalls = new double[kills];
    double[] returns = new double[kills];
    for (int i = 0; i < kills; i++) {
      String topic = topics.get(i % topics.size());
      int node =
          bench
              .processes()
              .awaitInSync("replicas in sync", topic)
              .partitions()
              .get(i % requests.partitions())
              .leader();
      takeStall(load);
      kill(bench, node, load.tally, requests.inFlight());
      stalls[i] = takeStall(load);
      restart(bench, node, topics);
      returns[i] = takeStall(load);
      bench
          .progress()
          .printMessage(
              String.format(
                  Locale.ROOT,
                  "kill %d: node %d, stall %.0f ms, at its return %.0f ms",
                  i + 1,
                  node,
                  stalls[i],
                  returns[i]));
    }
    figures
        .add("stallP50Ms", "stall after a kill, p50, ms", MeasurementWindow.median(stalls), 0)
        .add(
            "longestStallMs",
            "stall after a kill, max, ms",
            DoubleStream.of(stalls).max().orElseThrow(),
            0)
        .add(
            "returnStallMs",
            "stall at the return, max, ms",
            DoubleStream.of(returns).max().orElseThrow(),
            0);
  }

  /** Kills a node, and waits until requests succeed again or one has failed. */
  private static void kill(BenchCluster bench, int node, AckRecorder calls, int inFlight)
      throws Exception {
    bench.nodes().kill(node);
    long killedAt = calls.acknowledged();
    // Requests to a partition without a leader soon occupy all in-flight slots, so this many
    // replies show that every partition has a leader again.
    do {
      bench.pauseUntil(System.nanoTime() + SETTLE_NANOS);
    } while (calls.acknowledged() - killedAt < 4L * inFlight && calls.failed() == 0);
  }

  private static void restart(BenchCluster bench, int node, List<String> topics) throws Exception {
    bench.nodes().start(node);
    for (String each : topics) {
      bench.processes().awaitInSync("replicas in sync", each);
    }
    awaitPreferredLeaders(bench, topics);
  }

  /** The node leads again only when it has loaded its machines. */
  private static void awaitPreferredLeaders(BenchCluster bench, List<String> topics)
      throws Exception {
    for (String topic : topics) {
      bench
          .processes()
          .awaitTopic(
              "leaders balanced",
              topic,
              found ->
                  found.partitions().stream().allMatch(it -> it.leader() == it.replicas().get(0)));
    }
    bench.pauseUntil(System.nanoTime() + SETTLE_NANOS);
  }

  private double takeStall(MachineRequestLoad load) {
    return Math.max(load.tally.takeLatencies().getMaxValue(), longestWait.getAndSet(0)) / MILLI;
  }

  private void check(LinearizabilityLoad checked, RunResults figures) throws Exception {
    if (plant) {
      checked.plantStaleRead();
    }
    Map<String, String> violations = checked.stopAndCheck();
    figures
        .add("mapOperations", "checked operations of the map", checked.mapOperations(), 0)
        .add("lockOperations", "checked operations of locks", checked.lockOperations(), 0)
        .addFlag("linearizable", "linearizable", violations.isEmpty())
        .faultIf(checked.lockOperations() == 0, "no lock was ever granted");
    violations.forEach(
        (key, history) ->
            figures.faultIf(true, "'%s' is not linearizable: %s".formatted(key, history)));
  }
}
