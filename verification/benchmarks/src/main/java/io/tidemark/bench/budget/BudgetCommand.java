package io.tidemark.bench.budget;

import io.tidemark.bench.budget.CostMeter.Reading;
import io.tidemark.bench.features.CountingStreamMailbox;
import io.tidemark.bench.features.MeasuringProcess;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.MeasurementWindow;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.bench.limits.StoredDataExtension;
import io.tidemark.internal.cli.console.ProgressBar;
import io.tidemark.testkit.internal.faults.FaultInjectionAgent;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code bench budget}, with which CI detects performance regressions. Timings vary too
 * much between hosts for that purpose. This command therefore runs fixed workloads on three nodes,
 * counts costs such as actor messages, flushes and allocated bytes per operation, and fails if a
 * count violates its limit in {@code budget.txt}.
 */
@Command(
    name = "budget",
    description = {
      "Counts messages, system calls, flushes, wake-ups of threads, allocated bytes and written"
          + " bytes: for each record of several fixed workloads, and for an idle minute. It fails when a"
          + " count exceeds its limit in verification/benchmarks/src/main/resources/budget.txt.",
      "The workload 'size' counts a recovery, a restart and an idle day at two sizes, four times apart."
          + " It fails if one of these costs grows with the number of stored events.",
      "The workload 'features' counts the operations of 'bench features'.",
      "It needs Linux. The limits hold for the default options."
    })
public final class BudgetCommand implements Callable<Integer> {
  private static final String IDLE = "idle";
  private static final String SIZE = "size";
  private static final String FEATURES = "features";
  private static final int IDLE_PARTITIONS = 30;
  private static final int IDLE_SECONDS = 60;
  private static final int BACKGROUND_SECONDS = 2;

  /** Lets the compaction of earlier workloads finish first. Compaction passes are 10 s apart. */
  private static final int SETTLE_SECONDS = 20;

  @Mixin private ClusterOptions cluster;

  @Option(
      names = "--works",
      paramLabel = "WORK",
      split = ",",
      description = "The workloads to run, for example lone,batches (default: all).")
  private List<String> names;

  private final List<BudgetWorkload> workloads = BudgetWorkloads.all();
  private CostBudget budget;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    List<String> known = new ArrayList<>(workloads.stream().map(BudgetWorkload::name).toList());
    known.add(IDLE);
    known.add(SIZE);
    known.add(FEATURES);
    names = cluster.choose("--works", names, known);
    cluster.require(Files.exists(Path.of("/proc/self/io")), "it needs Linux's /proc/self/io");
    budget = CostBudget.load();
    Map<String, Object> parameters = new LinkedHashMap<>();
    parameters.put("works", String.join(",", names));
    cluster.addTo(parameters);
    return BenchmarkRunner.executeWithoutCluster(cluster, parameters, this::measureAll);
  }

  /** The workload {@code features} has nodes of its own, and all others share a cluster. */
  private RunResults measureAll() throws Exception {
    ProgressBar progress = ProgressBar.onStandardError();
    RunResults figures =
        names.stream().allMatch(FEATURES::equals)
            ? new RunResults()
            : BenchCluster.run(cluster, new CountedNodes(), progress, this::measure);
    if (names.contains(FEATURES)) {
      try (var process = new MeasuringProcess(cluster, null, BudgetCommand::featureOptions)) {
        for (FeatureCount count : FeatureCount.ALL) {
          progress.printMessage("counting " + count.work() + " " + count.metric());
          add(budget, figures, count.work(), count.metric(), count.measure(process));
        }
      }
    }
    return figures;
  }

  private final class CountedNodes implements BenchCluster.NodeOptions {
    @Override
    public void prepare(NodeProcesses nodes) throws IOException {
      nodes.withSettings(
          workloads.stream()
              .map(BudgetWorkload::nodeSettings)
              .collect(Collectors.joining("\n", "", "\n" + StoredDataExtension.SETTINGS)));
    }

    @Override
    public List<String> of(NodeProcesses nodes, int id) {
      return nodeOptions(nodes, id);
    }
  }

  private static List<String> featureOptions(Path directory) {
    List<String> options = new ArrayList<>(jvmOptions(directory));
    options.add(CountingStreamMailbox.JVM_OPTION);
    return options;
  }

  private static List<String> nodeOptions(NodeProcesses nodes, int id) {
    return jvmOptions(nodes.directoryOf(id));
  }

  /**
   * Makes the counts reproducible. The optimizing JIT compiler would remove allocations at
   * unpredictable times, and the number of cores determines the size of thread pools.
   */
  private static List<String> jvmOptions(Path directory) {
    return List.of(
        FaultInjectionAgent.jvmOption(directory),
        "-XX:TieredStopAtLevel=1",
        "-XX:ActiveProcessorCount=2");
  }

  private RunResults measure(BenchCluster bench) throws Exception {
    RunResults figures = new RunResults();
    CostMeter meter = new CostMeter(bench);
    for (BudgetWorkload work : workloads) {
      if (names.contains(work.name())) {
        measure(work, bench, meter, figures);
      }
    }
    if (names.contains(IDLE)) {
      bench.createTopic(IDLE, IDLE_PARTITIONS);
      // This takes so long that the first cluster settles meanwhile.
      bench.runBesideWithFastFailover(
          cluster, BudgetCommand::nodeOptions, it -> measureWithFastFailover(it, figures));
      bench.progress().printMessage("idle for " + IDLE_SECONDS + " s");
      Reading idle = meter.measure(() -> rest(bench, IDLE_SECONDS));
      for (CostMetric count : CostMetric.USUAL) {
        add(budget, figures, IDLE, count, 60 * idle.perSecond(count));
      }
    }
    // This comes last, because its data and restarts would change the other counts.
    if (names.contains(SIZE)) {
      StoredSizeCosts costs = new StoredSizeCosts(bench, meter);
      compareSizes(budget, costs.measureAt(1), costs.measureAt(4), figures);
    }
    return figures;
  }

  /** Counts an idle minute of nodes that renew their leases, but have no partitions. */
  private RunResults measureWithFastFailover(BenchCluster bench, RunResults figures)
      throws Exception {
    bench.progress().printMessage("idle with fast failover");
    rest(bench, SETTLE_SECONDS / 2);
    Reading idle = new CostMeter(bench).measure(() -> rest(bench, SETTLE_SECONDS / 2));
    for (CostMetric count : List.of(CostMetric.MESSAGES, CostMetric.FLUSHES, CostMetric.WAKE_UPS)) {
      add(budget, figures, "idleFailover", count, 60 * idle.perSecond(count));
    }
    return figures;
  }

  static void compareSizes(
      CostBudget budget,
      Map<StoredSizeCosts.Cost, Double> small,
      Map<StoredSizeCosts.Cost, Double> large,
      RunResults figures) {
    small.forEach(
        (cost, value) -> {
          add(budget, figures, cost.work(), cost.metric(), value);
          add(budget, figures, cost.work() + "Growth", cost.metric(), large.get(cost) - value);
        });
  }

  private void measure(BudgetWorkload work, BenchCluster bench, CostMeter meter, RunResults figures)
      throws Exception {
    work.prepare(bench.processes());
    bench.progress().printMessage("counting " + work.name());
    work.warmUp();
    List<Reading> rounds = new ArrayList<>();
    for (int i = 0; i < work.rounds(); i++) {
      rounds.add(meter.measure(work::run));
    }
    Reading background =
        work.subtractsBackground() ? measureBackground(bench, meter) : Reading.NOTHING;
    for (CostMetric count : work.counts()) {
      double[] values =
          rounds.stream().mapToDouble(it -> it.perOperation(count, background)).toArray();
      add(budget, figures, work.name(), count, MeasurementWindow.median(values));
    }
  }

  private static Reading measureBackground(BenchCluster bench, CostMeter meter) throws Exception {
    // The followers still have to learn the last high watermark, and files are being prepared.
    rest(bench, 1);
    return meter.measure(() -> rest(bench, BACKGROUND_SECONDS));
  }

  private static long rest(BenchCluster bench, int seconds) throws InterruptedException {
    bench.pauseUntil(System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds));
    return 0;
  }

  private static void add(
      CostBudget budget, RunResults figures, String work, CostMetric count, double value) {
    int decimals = Math.abs(value) >= 1_000 ? 0 : Math.abs(value) >= 1 ? 2 : 4;
    figures.add(work + "." + count, work + ": " + count, value, decimals);
    budget.check(work, count, value).ifPresent(fault -> figures.faultIf(true, fault));
  }
}
