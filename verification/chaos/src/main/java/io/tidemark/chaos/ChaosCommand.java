package io.tidemark.chaos;

import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.JvmCounters;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.bench.security.ClusterSecurity;
import io.tidemark.chaos.attack.AttackCommand;
import io.tidemark.chaos.coreonly.CoreNode;
import io.tidemark.chaos.damage.DamageRepairCommand;
import io.tidemark.chaos.fault.FaultKind;
import io.tidemark.chaos.fault.HostsFile;
import io.tidemark.chaos.workload.ChaosWorkload;
import io.tidemark.chaos.workload.ChaosWorkloads;
import io.tidemark.chaos.workload.OperationTimeline;
import io.tidemark.chaos.workload.ViolationKind;
import io.tidemark.internal.cli.Subcommand;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code bin/tidemark chaos}, which checks Tidemark's guarantees on three real processes
 * under crashes, network partitions, disk failures and other random faults. This class parses the
 * options and writes the report, while {@link ChaosRun} conducts the test. The subcommands {@code
 * damage} and {@code attack} are separate tests with their own options.
 */
@Command(
    name = "chaos",
    description = {
      "Starts three nodes on this host, injects faults into them under load, alone and together, and"
          + " waits for the recovery after each. At the end it compares what the clients were told"
          + " with what the cluster has.",
      "It fails when a guarantee is broken, when a healthy node exits, and when the cluster does not"
          + " recover. It leaves a chart of the latencies, the nodes' resources over time, and their"
          + " logs."
    },
    footer = {
      "",
      "bin/tidemark chaos --seed 7 --faults hanging-disk,cut --loads native,entities",
      "bin/tidemark chaos --core-only --seconds 1800",
      "bin/tidemark chaos damage --seconds 60",
      "bin/tidemark chaos attack --security tls"
    },
    subcommands = {DamageRepairCommand.class, AttackCommand.class})
public final class ChaosCommand implements Subcommand, Callable<Integer> {
  private static final int MAX_SECONDS = 7 * 24 * 3600;
  private static final String NONE = "none";

  @Mixin private ClusterOptions cluster;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      description = "No fault begins after this time (default: ${DEFAULT-VALUE}).")
  private int seconds = 180;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description =
          "Seed for the random choice of faults (default: another one each time, which is"
              + " printed).")
  private long seed = ThreadLocalRandom.current().nextInt(Integer.MAX_VALUE);

  @Option(
      names = "--faults",
      paramLabel = "FAULT",
      split = ",",
      description =
          "Some of kill, restart, pause, changed-address, silent-host, cut, cut-one-way,"
              + " client-packet-loss, slow-disk,"
              + " hanging-disk, full-disk, slow-dns, blocked-dispatcher and clock-jump; or none"
              + " (default: all). The fault 'cut' is a network partition. With --core-only,"
              + " also broken-link, one-way-link and dead-node.")
  private List<String> faults;

  @Option(
      names = "--loads",
      paramLabel = "LOAD",
      split = ",",
      description = "The workloads to run, for example native,entities (default: all).")
  private List<String> workloads;

  @Option(
      names = "--max-stall",
      paramLabel = "MS",
      description =
          "Also fails when a workload stalls for longer than this while only one node is"
              + " degraded or, with --core-only, while a majority is available.")
  private int maxStallMs = Integer.MAX_VALUE;

  @Option(
      names = "--recovery",
      paramLabel = "S",
      description = "The time allowed for recovering from a fault (default: ${DEFAULT-VALUE}).")
  private int recoverySeconds = 90;

  @Option(
      names = "--output",
      paramLabel = "DIR",
      description =
          "Directory for the chart and the logs (default: chaos-SEED, beside the nodes' data).")
  private Path output;

  @Option(
      names = "--plant",
      description = "Tests the checks: breaks the guarantees on purpose, so that the run fails.")
  private boolean plantsViolations;

  @Option(
      names = "--upgrade-from",
      paramLabel = "CLASSPATH",
      description =
          "Instead of injecting faults, performs a rolling upgrade from this build, a"
              + " rollback and a second upgrade. Also fails when a request fails.")
  private String upgradeFrom;

  @Option(
      names = "--upgrade-through",
      paramLabel = "CLASSPATH",
      description = "With --upgrade-from: passes through this build on the way in both directions.")
  private String upgradeThrough;

  @Option(
      names = "--core-only",
      description =
          "Gives the nodes only the core and tidemark-node.conf, and fails if any node exits by"
              + " itself. Adds three lasting faults, each of which happens at least once, however"
              + " short --seconds is.")
  private boolean isCoreOnly;

  private ChaosRun chaos;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    cluster.require("--seconds", seconds, 1, MAX_SECONDS);
    cluster.require("--recovery", recoverySeconds, 1, 3_600);
    cluster.require("--max-stall", maxStallMs, 1, Integer.MAX_VALUE);
    cluster.require(cluster.runs() == 1, "--runs must be 1; raise --seconds instead");
    cluster.require(
        isCoreOnly || cluster.security() == ClusterSecurity.Mode.NONE,
        "--security needs --core-only, because the other workloads have no credentials");
    cluster.require(
        !isCoreOnly || upgradeFrom == null, "--core-only cannot be combined with --upgrade-from");
    cluster.require(
        upgradeThrough == null || upgradeFrom != null, "--upgrade-through needs --upgrade-from");
    workloads =
        cluster.choose(
            "--loads",
            workloads,
            ChaosWorkloads.all().stream()
                .filter(it -> !isCoreOnly || it.needsOnlyCore())
                .map(ChaosWorkload::name)
                .toList());
    ChaosRun.Plan plan =
        new ChaosRun.Plan(
            seed,
            seconds,
            chosenKinds(),
            recoverySeconds,
            plantsViolations,
            upgradeFrom == null ? null : new RollingUpgrade(upgradeFrom, upgradeThrough),
            isCoreOnly);
    output =
        Files.createDirectories(
            output == null ? cluster.parent().resolve("chaos-" + seed) : output);
    HostsFile hostsFile = HostsFile.install(output.resolve("hosts"), BenchCluster.NODES);
    cluster.require(
        plan.upgrade() != null
            || plan.kinds().stream().noneMatch(FaultKind::changesAddress)
            || HostsFile.canChangeAddresses(),
        "changed-address and silent-host need loopback addresses besides 127.0.0.1, which this"
            + " host lacks; choose other faults with --faults");
    Map<String, Object> parameters = new LinkedHashMap<>();
    parameters.put("seed", seed);
    parameters.put("seconds", seconds);
    parameters.put("loads", String.join(",", workloads));
    parameters.put("coreOnly", isCoreOnly);
    cluster.addTo(parameters);
    parameters.put("svg", output.resolve("chaos.svg").toString());
    System.out.println("seed " + seed);
    return BenchmarkRunner.execute(
        cluster, parameters, nodeOptions(plan, hostsFile), this::measure);
  }

  private List<FaultKind> chosenKinds() {
    List<FaultKind> kinds =
        Arrays.stream(FaultKind.values()).filter(it -> isCoreOnly || !it.isLasting()).toList();
    List<String> validNames =
        Stream.concat(kinds.stream().map(String::valueOf), Stream.of(NONE)).toList();
    List<String> chosen = cluster.choose("--faults", faults, validNames);
    return kinds.stream().filter(it -> chosen.contains(it.toString())).toList();
  }

  private BenchCluster.NodeOptions nodeOptions(ChaosRun.Plan plan, HostsFile hostsFile) {
    return new BenchCluster.NodeOptions() {
      @Override
      public void prepare(NodeProcesses nodes) throws IOException {
        // The logs must outlast the nodes' directories, also after Ctrl-C.
        for (int id : BenchCluster.IDS) {
          Path log = Files.writeString(output.resolve("node-" + id + ".log"), "");
          Files.createDirectories(nodes.directoryOf(id));
          Files.createSymbolicLink(nodes.logFileOf(id), log.toAbsolutePath());
        }
        chaos =
            new ChaosRun(
                plan,
                ChaosWorkloads.all().stream().filter(it -> workloads.contains(it.name())).toList(),
                nodes,
                hostsFile);
      }

      @Override
      public String certifiedHosts() {
        return HostsFile.ALL_NAMES;
      }

      @Override
      public Class<?> mainClass(Class<?> commandLine) {
        return isCoreOnly ? CoreNode.class : commandLine;
      }

      @Override
      public List<String> of(NodeProcesses nodes, int id) {
        List<String> options = new ArrayList<>(chaos.jvmOptions(id));
        options.add("-Xms128m");
        // The optimizing compiler of a restarted node would take the cores of the healthy ones.
        options.add("-XX:TieredStopAtLevel=1");
        // Each sample of the heap requests a garbage collection. A full collection can pause a node
        // for longer than its lease, which would be a fault that the test has not planned.
        options.add("-XX:+ExplicitGCInvokesConcurrent");
        return options;
      }
    };
  }

  private RunResults measure(BenchCluster bench) throws Exception {
    try {
      chaos.run(bench.processes(), id -> sampleResources(bench, id), bench.progress());
    } finally {
      Files.writeString(
          output.resolve("chaos.svg"),
          ChaosChart.render(
              chaos.log(),
              "bin/tidemark chaos " + (isCoreOnly ? "--core-only " : "") + "--seed " + seed));
      Files.writeString(output.resolve("resources.csv"), chaos.log().resourcesAsCsv());
      bench
          .progress()
          .printMessage("the chart, the resources and the nodes' logs are in " + output);
    }
    return buildResults(chaos.log());
  }

  private static NodeResourceSample sampleResources(BenchCluster bench, int id) throws Exception {
    JvmCounters counters = bench.processCountsOf(id, true);
    return new NodeResourceSample(
        System.nanoTime(),
        id,
        counters.heapBytes(),
        counters.threads(),
        counters.openFiles(),
        bench.diskBytesOf(id, ""));
  }

  private RunResults buildResults(ChaosRunLog log) {
    RunResults results = new RunResults().add("faults", "faults", log.faultCount(), 0);
    // A stuck run may have skipped the final checks, so report a count of 0 as unknown.
    boolean isChecked = countViolations(log, ViolationKind.STUCK) == 0;
    for (ViolationKind kind : ViolationKind.values()) {
      long count = countViolations(log, kind);
      results.add(kind.jsonField(), kind.label(), count > 0 || isChecked ? count : Double.NaN, 0);
    }
    log.violations()
        .forEach(
            (name, violations) ->
                violations.describe().forEach(it -> results.faultIf(true, name + ": " + it)));
    long exitCount = log.outcomes().stream().mapToLong(it -> it.exitedNodes().size()).sum();
    results.add("nodesEnded", "nodes that exited by themselves", exitCount, 0);
    addFailures(log, results);
    addStalls(log, results);
    if (isCoreOnly) {
      addWriteStalls(log, results);
    }
    return results
        .add(
            "maxHeapMiB",
            "most heap of a node, MiB",
            maxResourceUsage(log, it -> it.heapBytes() >> 20),
            0)
        .add(
            "maxThreads",
            "most threads of a node",
            maxResourceUsage(log, NodeResourceSample::threads),
            0)
        .add(
            "maxOpenFiles",
            "most open files of a node",
            maxResourceUsage(log, NodeResourceSample::openFiles),
            0);
  }

  private static long countViolations(ChaosRunLog log, ViolationKind kind) {
    return log.violations().values().stream().mapToLong(it -> it.count(kind)).sum();
  }

  /**
   * Adds the number of failed requests to the report. They fail the run only in an upgrade test,
   * because injected faults may make requests fail.
   */
  private void addFailures(ChaosRunLog log, RunResults results) {
    results.add(
        "failedRequests",
        "requests that failed",
        log.timelines().values().stream().mapToLong(OperationTimeline::failures).sum(),
        0);
    log.timelines()
        .forEach(
            (name, it) ->
                results.faultIf(
                    upgradeFrom != null && it.failures() > 0,
                    "%s: %s requests failed; first: %s"
                        .formatted(name, it.failures(), it.firstFailure())));
  }

  /**
   * Adds the longest times without progress to the report, and fails the run if a fault of a single
   * node caused a stall above {@code --max-stall}.
   */
  private void addStalls(ChaosRunLog log, RunResults results) {
    List<ChaosRunLog.Outcome> outcomes = log.outcomes();
    long singleNodeStallMs =
        longestStallMs(
            outcomes.stream().filter(ChaosRunLog.Outcome::affectedAtMostOneNode).toList(),
            workloads);
    results
        .add("longestStallMs", "longest stall, ms", longestStallMs(outcomes, workloads), 0)
        .add("longestStallOneSickNodeMs", "  with one degraded node", singleNodeStallMs, 0)
        .faultIf(
            singleNodeStallMs > maxStallMs,
            "a stall of %s ms exceeds --max-stall".formatted(singleNodeStallMs));
    log.timelines()
        .forEach(
            (name, timeline) ->
                results
                    .add(name + "Operations", name + ": operations", timeline.successes(), 0)
                    .add(
                        name + "StallMs",
                        "  longest stall, ms",
                        longestStallMs(outcomes, List.of(name)),
                        0));
  }

  /**
   * Adds the longest stall of writes with its fault, and fails the run if writes stalled for longer
   * than {@code --max-stall} although a majority of the nodes was available.
   */
  private void addWriteStalls(ChaosRunLog log, RunResults results) {
    WriteStallMeter.Stall withMajority = log.writeStalls.longestWithMajority();
    results
        .add(
            "longestStallWithMajorityMs",
            "longest stall with a majority, ms",
            withMajority.millis(),
            0)
        .addNote(
            "longestStall", "longest stall of writes", describe(log, log.writeStalls.longest()))
        .addNote(
            "longestStallWithMajority",
            "longest stall of writes while a majority was available",
            describe(log, withMajority))
        .faultIf(
            withMajority.millis() > maxStallMs,
            "a stall with a majority exceeds --max-stall: " + describe(log, withMajority));
  }

  private static String describe(ChaosRunLog log, WriteStallMeter.Stall stall) {
    return "%s ms from second %s, %s"
        .formatted(stall.millis(), Math.round(log.secondsAt(stall.startNanos())), stall.cause());
  }

  private static long longestStallMs(
      List<ChaosRunLog.Outcome> outcomes, List<String> workloadNames) {
    return outcomes.stream()
        .flatMap(it -> workloadNames.stream().map(it.stallsMs()::get))
        .reduce(0L, Math::max);
  }

  private static long maxResourceUsage(ChaosRunLog log, ToLongFunction<NodeResourceSample> value) {
    return log.resources().stream().mapToLong(value).max().orElse(0);
  }
}
