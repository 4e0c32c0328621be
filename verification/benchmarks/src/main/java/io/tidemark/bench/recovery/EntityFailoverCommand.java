package io.tidemark.bench.recovery;

import io.tidemark.bench.accounts.AccountLoad;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.MeasurementWindow;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.testkit.internal.faults.NodeFaults;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.DoubleStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code bench entities}, which measures how long sharded, persistent entities are
 * unavailable when their node fails, with Tidemark's failover or with Akka's split-brain resolver.
 * It also checks that no event is lost or duplicated, and that a failed node no longer replies once
 * another node has taken over its entities.
 */
@Command(
    name = "entities",
    description = {
      "Deposits into accounts, which are sharded entities of Akka on the replicated journal. It"
          + " injects node failures, and reports how long the accounts take to fail over."
          + " At the end it reads"
          + " each account's events.",
      "overlap: answers of a failed node after others had taken over. lost: deposits that were"
          + " acknowledged and are missing."
    })
public final class EntityFailoverCommand implements Callable<Integer> {
  private static final int MAX_ACCOUNTS = 10_000;
  private static final int MAX_RATE = 20_000;
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(300);
  private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(3);
  private static final double MILLI = 1e6;
  private static final String MOST = "backMaxMs";

  @Mixin private ClusterOptions cluster;

  @Option(
      names = "--fault",
      paramLabel = "FAULT",
      description =
          "kill: the node's process is killed; cut: a network partition isolates it;"
              + " suspend: it is paused for 10 s; stop: it shuts down gracefully"
              + " (default: ${DEFAULT-VALUE}).")
  private String fault = "kill";

  @Option(
      names = "--node",
      paramLabel = "NODE",
      description =
          "The node that fails. controller: the node with the active controller, and at"
              + " first the shard coordinator; other: another node (default: ${DEFAULT-VALUE}).")
  private String node = "other";

  @Option(
      names = "--by",
      paramLabel = "MEANS",
      description =
          "tidemark: Tidemark's fast failover; akka: Akka's split-brain resolver with its defaults; both:"
              + " one after the other (default: ${DEFAULT-VALUE}).")
  private String by = "tidemark";

  @Option(
      names = "--accounts",
      paramLabel = "N",
      description = "How many entities (default: ${DEFAULT-VALUE}).")
  private int accounts = 100;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description = "Approximate number of deposits per second (default: ${DEFAULT-VALUE}).")
  private int rate = 500;

  @Option(
      names = "--kills",
      paramLabel = "N",
      description =
          "Number of faults, injected into one node at a time (default: ${DEFAULT-VALUE}).")
  private int kills = 1;

  private final Map<Integer, NodeFaults> faults = new HashMap<>();
  private double stayed;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    require("--fault", fault, List.of("kill", "cut", "suspend", "stop"));
    require("--node", node, List.of("controller", "other"));
    require("--by", by, List.of("tidemark", "akka", "both"));
    cluster.require("--accounts", accounts, 3, MAX_ACCOUNTS);
    cluster.require("--rate", rate, 1, MAX_RATE);
    cluster.require("--kills", kills, 1, 1_000);
    Map<String, Object> parameters = new LinkedHashMap<>();
    parameters.put("fault", fault);
    parameters.put("kills", kills);
    parameters.put("node", node);
    parameters.put("by", by);
    parameters.put("accounts", accounts);
    parameters.put("rate", rate);
    cluster.addTo(parameters);
    return BenchmarkRunner.execute(cluster, parameters, nodeOptions(by), this::measure);
  }

  private void require(String option, String value, List<String> allowed) {
    cluster.require(
        allowed.contains(value),
        "%s %s; allowed: %s".formatted(option, value, String.join(", ", allowed)));
  }

  private BenchCluster.NodeOptions nodeOptions(String means) {
    return (nodes, id) -> {
      List<String> all = settings(means);
      if (fault.equals("cut")) {
        faults.put(id, new NodeFaults(nodes.directoryOf(id)).withNetworkFaults());
        all.addAll(faults.get(id).jvmOptions());
      }
      return all;
    };
  }

  public static List<String> settings(String means) {
    List<String> all = new ArrayList<>();
    // The nodes are seconds old: their optimizing compilers would take the cores during the fault.
    all.add("-XX:TieredStopAtLevel=1");
    all.add("-Dakka.cluster.sharding.rebalance-interval=1s");
    if (means.equals("akka")) {
      all.add("-Dconfig.resource=accounts-akka.conf");
      all.add("-Dakka.cluster.gossip-interval=1s");
      all.add("-Dakka.cluster.leader-actions-interval=1s");
      all.add("-Dakka.cluster.split-brain-resolver.stable-after=20s");
      all.add("-Dakka.cluster.failure-detector.acceptable-heartbeat-pause=3s");
    } else {
      all.add("-Dconfig.resource=accounts.conf");
    }
    return all;
  }

  private RunResults measure(BenchCluster bench) throws Exception {
    RunResults figures = measureOne(bench);
    if (by.equals("both")) {
      bench.nodes().killAll();
      bench.progress().printMessage("the same with Akka's split-brain resolver and its defaults");
      RunResults akka =
          BenchCluster.run(cluster, nodeOptions("akka"), bench.progress(), this::measureOne);
      double most = akka.byName().get(MOST).value();
      akka.faults().forEach(it -> bench.progress().printMessage("with Akka's defaults: " + it));
      figures
          .add("akkaBackMaxMs", "with Akka's defaults, max, ms", most, 0)
          .add("ratio", "so many times as long", most / figures.byName().get(MOST).value(), 1);
    }
    return figures;
  }

  private RunResults measureOne(BenchCluster bench) throws Exception {
    stayed = 0;
    AccountLoad load =
        new AccountLoad(
            bench.processes().system().classicSystem(),
            bench.nodes().remotingAddresses(),
            accounts,
            rate);
    await(bench, "accounts on all nodes", () -> load.owners().size() == BenchCluster.NODES);
    long begunAt = System.nanoTime();
    long before = load.deposits();
    DoubleStream back = DoubleStream.empty();
    for (int i = 0; i < kills; i++) {
      back = DoubleStream.concat(back, Arrays.stream(failOnce(bench, load, i)));
    }
    double[] sorted = back.sorted().toArray();
    bench.pauseUntil(System.nanoTime() + SETTLE_NANOS);
    double perSecond = (load.deposits() - before) * 1e9 / (System.nanoTime() - begunAt);
    AccountLoad.Audit audit = load.stop();
    long lost = audit.lost();
    long overlap = load.overlaps();
    if (lost + audit.duplicates() == 0) {
      bench
          .progress()
          .printMessage(String.format(Locale.ROOT, "all %,d balances are right", accounts));
    }
    return new RunResults()
        .add("eventsPerSecond", "events a second, with the faults", perSecond, 0)
        .add(
            "longestStallMs",
            "longest wait for any account, ms",
            Math.max(stayed, sorted[sorted.length - 1]),
            0)
        .add("backP50Ms", "accounts back after, p50, ms", MeasurementWindow.median(sorted), 0)
        .add(MOST, "accounts back after, max, ms", sorted[sorted.length - 1], 0)
        .add("othersMaxMs", "longest wait for other accounts, ms", stayed, 0)
        .add("moved", "accounts that moved", sorted.length, 0)
        .add("deposits", "deposits acknowledged", load.deposits(), 0)
        .add("overlap", "answers of a replaced node", overlap, 0)
        .add("delayed", "of these, answers sent earlier", load.delayed(), 0)
        .add("lost", "deposits lost", lost, 0)
        .add("duplicates", "deposits stored twice", audit.duplicates(), 0)
        .add("failedPersists", "failed writes on other nodes", load.failedPersists(), 0)
        .faultIf(audit.duplicates() > 0, audit.duplicates() + " deposits were stored twice")
        .faultIf(overlap > 0, overlap + " answers of a node that had been replaced")
        .faultIf(lost > 0, lost + " deposits were lost");
  }

  /** Returns after how many milliseconds each account of the node was back, the shortest first. */
  private double[] failOnce(BenchCluster bench, AccountLoad load, int round) throws Exception {
    EntityNodeFault next = EntityNodeFault.valueOf(fault.toUpperCase(Locale.ROOT));
    await(bench, "accounts on all nodes", () -> load.owners().size() == BenchCluster.NODES);
    int controller =
        bench
            .processes()
            .awaitCluster(
                "nodes up",
                it -> it.controllerId() > 0 && it.unfenced().size() == BenchCluster.NODES)
            .controllerId();
    int other = (controller + round % (BenchCluster.NODES - 1)) % BenchCluster.NODES + 1;
    bench.processes().awaitInSync("the journal in sync", TopicName.JOURNAL);
    int failing = node.equals("controller") ? controller : other;
    bench.pauseUntil(System.nanoTime() + SETTLE_NANOS);

    String address = bench.nodes().remotingAddresses().get(failing - 1);
    // On a busy machine, the node may have lost its session and its accounts meanwhile.
    await(bench, "accounts on node " + failing, () -> !load.mark(address).isEmpty());
    long failedAt = System.nanoTime();
    next.injectFault(bench, faults, failing);
    load.hurry();
    await(bench, "accounts of node " + failing + " on other nodes", load::areAllBack);
    double[] times =
        Arrays.stream(load.backAt()).mapToDouble(at -> (at - failedAt) / MILLI).sorted().toArray();
    bench
        .progress()
        .printMessage(
            String.format(
                Locale.ROOT,
                "%s of node %d%s: %d accounts back after %.0f ms (p50), %.0f ms (max)",
                next.name().toLowerCase(Locale.ROOT),
                failing,
                failing == controller ? ", the controller" : "",
                times.length,
                MeasurementWindow.median(times),
                Arrays.stream(times).max().orElse(0)));
    stayed = Math.max(stayed, load.longestStay() / MILLI);
    next.end(bench, faults, failing);
    return times;
  }

  static void await(BenchCluster bench, String what, BooleanSupplier condition) throws Exception {
    long until = System.nanoTime() + TIMEOUT_NANOS;
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() > until) {
        throw new IllegalStateException(
            "%s: not within %s s".formatted(what, TimeUnit.NANOSECONDS.toSeconds(TIMEOUT_NANOS)));
      }
      bench.pauseUntil(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(20));
    }
  }
}
