package io.tidemark.chaos;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.bench.workload.RepeatingTask;
import io.tidemark.chaos.coreonly.CoreOnlyNodes;
import io.tidemark.chaos.fault.ChaosFault;
import io.tidemark.chaos.fault.FaultEpisode;
import io.tidemark.chaos.fault.FaultKind;
import io.tidemark.chaos.fault.FaultSchedule;
import io.tidemark.chaos.fault.HostsFile;
import io.tidemark.chaos.fault.Nemesis;
import io.tidemark.chaos.fault.ShutdownRecorder;
import io.tidemark.chaos.workload.ChaosWorkload;
import io.tidemark.chaos.workload.OperationTimeline;
import io.tidemark.chaos.workload.ViolationKind;
import io.tidemark.internal.cli.console.ProgressBar;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;

/**
 * Conducts one chaos test on a local cluster. It starts the client workloads, and then repeatedly
 * injects one or two faults, removes them, and waits for the cluster to recover. Each such cycle is
 * called an episode. Finally, each workload compares the responses that it received with the data
 * in the cluster.
 */
public final class ChaosRun {
  /**
   * The parameters of one chaos test.
   *
   * @param seconds no episode begins after this time, except the first one of each lasting fault
   * @param recoverySeconds how long the cluster and the workloads may take to recover from an
   *     episode
   * @param plantsViolations whether to violate guarantees on purpose, in order to test the checks
   * @param upgrade a rolling upgrade to run instead of the faults, or null
   * @param isCoreOnly whether the nodes have only the core, and must therefore never shut down
   */
  public record Plan(
      long seed,
      int seconds,
      List<FaultKind> kinds,
      int recoverySeconds,
      boolean plantsViolations,
      RollingUpgrade upgrade,
      boolean isCoreOnly) {}

  private static final String CLUSTER = "cluster";
  private static final long POLL_MILLIS = 20;
  private static final long HEALTH_POLL_MILLIS = 250;
  private static final long EMPTY_EPISODE_MILLIS = 10_000;

  /**
   * How long the cluster must stay healthy to count as recovered. This exceeds the broker session
   * timeout, so that a node which is about to be fenced does not pass as healthy.
   */
  private static final long STABLE_PERIOD_NANOS = MILLISECONDS.toNanos(2_500);

  private static final long REPORT_INTERVAL_NANOS = SECONDS.toNanos(10);
  private static final long SAMPLE_INTERVAL_NANOS = SECONDS.toNanos(120);
  private static final int INTERVALS = 1_000;
  private static final long MIN_INTERVAL_NANOS = MILLISECONDS.toNanos(250);

  private final Plan plan;
  private final List<ChaosWorkload> workloads;
  private final NodeProcesses nodes;
  private final Nemesis nemesis;

  /** Null unless the nodes have only the core. */
  private final CoreOnlyNodes coreOnlyNodes;

  private final ChaosRunLog log = new ChaosRunLog();
  private ProgressBar progress;
  private ClusterRecoveryCheck recoveryCheck;
  private NodeResourceSample.Source resourceSampler;
  private long lastSampleNanos;

  /**
   * Gives the nodes their host names and the settings that the workloads need. The nodes must not
   * have started yet.
   */
  public ChaosRun(
      Plan plan, List<ChaosWorkload> workloads, NodeProcesses nodes, HostsFile hostsFile)
      throws IOException {
    this.plan = plan;
    this.workloads = workloads;
    this.nodes = nodes;
    this.nemesis = new Nemesis(nodes, hostsFile);
    this.coreOnlyNodes = plan.isCoreOnly() ? new CoreOnlyNodes(nodes) : null;
    List<String> settings = new ArrayList<>();
    for (ChaosWorkload workload : workloads) {
      settings.add(workload.nodeSettings());
    }
    settings.add("akka.extensions += \"" + ShutdownRecorder.class.getName() + "\"");
    nodes.withSettings(String.join("\n", settings));
    nodes.withHostNames(HostsFile::nameOf);
    if (plan.upgrade() == null && plan.kinds().contains(FaultKind.CLIENT_PACKET_LOSS)) {
      nemesis.prepareClientFaults();
    }
  }

  public List<String> jvmOptions(int id) {
    List<String> options = new ArrayList<>(nemesis.jvmOptions(id, plan.upgrade() == null));
    if (plan.isCoreOnly()) {
      options.addAll(coreOnlyNodes.jvmOptions(id));
      return options;
    }
    options.add("-Dtidemark.kafka.host=" + nodes.hostOf(id));
    options.add("-Dtidemark.kafka.port=" + nodes.kafkaPortOf(id));
    if (plan.upgrade() != null) {
      options.addAll(plan.upgrade().jvmOptions(id));
    }
    return options;
  }

  /** Returns what has been recorded, which is also available after {@link #run} has failed. */
  public ChaosRunLog log() {
    return log;
  }

  public void run(ProcessCluster cluster, NodeResourceSample.Source source, ProgressBar progressBar)
      throws Exception {
    progress = progressBar;
    resourceSampler = source;
    recoveryCheck =
        new ClusterRecoveryCheck(
            cluster,
            log.timelines,
            nemesis::expectedNodes,
            plan.isCoreOnly() ? coreOnlyNodes::ready : nemesis::expectedNodes);
    log.startNanos = System.nanoTime();
    try {
      startWorkloads(cluster);
      if (plan.upgrade() != null) {
        plan.upgrade()
            .run(cluster, nemesis, () -> finishEpisode(new FaultEpisode(List.of())), this::report);
        stopAndCheckWorkloads();
      } else if (plan.isCoreOnly() ? runEpisodesAndMeasureStalls() : runEpisodes()) {
        stopAndCheckWorkloads();
      }
    } finally {
      nemesis.close();
    }
    for (int id = 1; id <= nodes.count(); id++) {
      InvariantLogScan.scan(id, nodes.logFileOf(id), log.violationsOf(CLUSTER));
    }
  }

  private void startWorkloads(ProcessCluster cluster) throws Exception {
    long intervalNanos = Math.max(MIN_INTERVAL_NANOS, SECONDS.toNanos(plan.seconds()) / INTERVALS);
    for (ChaosWorkload workload : workloads) {
      log.timelines.put(workload.name(), new OperationTimeline(System::nanoTime, intervalNanos));
      workload.start(cluster, log.timelines.get(workload.name()));
    }
    if (!awaitRecovery("the start")) {
      throw new IllegalStateException("the workloads fail even without faults");
    }
    nemesis.drainUnrequestedExits();
    log.startNanos = System.nanoTime();
    sampleResources();
  }

  private boolean runEpisodesAndMeasureStalls() throws Exception {
    WriteStallMeter meter = new WriteStallMeter(System::nanoTime, coreOnlyNodes.started());
    log.writeStalls = meter;
    log.timelines.values().forEach(it -> it.setStallListener(meter::recordStall));
    // On its own thread, because the recovery check blocks while the cluster does not respond.
    RepeatingTask watcher =
        new RepeatingTask(
            "starts",
            Duration.ofMillis(POLL_MILLIS),
            () -> meter.setStartedNodes(coreOnlyNodes.started()));
    try {
      return runEpisodes();
    } finally {
      watcher.stop();
      // If the cluster has not recovered, its longest stall has not ended.
      long now = System.nanoTime();
      log.timelines.values().forEach(it -> meter.recordStall(now - it.currentStallNanos(), now));
    }
  }

  /** Runs episodes until the time is up. Returns false as soon as the cluster fails to recover. */
  private boolean runEpisodes() throws Exception {
    // Count the time from here, because sampling the nodes' resource usage can take as long as a
    // short run.
    double endSeconds = log.secondsAt(System.nanoTime()) + plan.seconds();
    if (plan.plantsViolations()) {
      for (ChaosWorkload workload : workloads) {
        workload.plantViolations();
      }
      nodes.process(1).destroyForcibly().waitFor();
      if (!finishEpisode(new FaultEpisode(List.of()))) {
        return false;
      }
      // Planting takes longer than a short run, which must still get its first fault.
      endSeconds = log.secondsAt(System.nanoTime()) + plan.seconds();
    }
    FaultSchedule schedule =
        new FaultSchedule(plan.seed(), plan.kinds(), nodes.count(), plan.seconds());
    while (log.secondsAt(System.nanoTime()) < endSeconds || schedule.owesLastingFault()) {
      FaultEpisode episode = schedule.next();
      report(episode + "; the controller is on node " + recoveryCheck.controllerId());
      if (episode.hasDeadNode()) {
        DeadNodeEpisode.run(episode, new DeadNodeConductor());
      } else {
        runEpisode(episode);
      }
      if (!finishEpisode(episode)) {
        return false;
      }
    }
    return true;
  }

  /** Injects and removes an episode's faults at their scheduled times. */
  private void runEpisode(FaultEpisode episode) throws Exception {
    long startNanos = System.nanoTime();
    Map<ChaosFault, Nemesis.ActiveFault> activeFaults = new HashMap<>();
    long[] eventTimesMs =
        episode.faults().stream()
            .flatMapToLong(it -> LongStream.of(it.startMs(), it.endMs()))
            .distinct()
            .sorted()
            .toArray();
    for (long eventTimeMs :
        eventTimesMs.length == 0 ? new long[] {EMPTY_EPISODE_MILLIS} : eventTimesMs) {
      superviseUntil(startNanos + MILLISECONDS.toNanos(eventTimeMs));
      for (ChaosFault fault : episode.faults()) {
        if (fault.startMs() == eventTimeMs) {
          activeFaults.put(fault, inject(fault));
        } else if (fault.endMs() == eventTimeMs) {
          activeFaults.get(fault).end();
        }
      }
    }
  }

  /** Starts a fault, and returns the action that ends it. Both are recorded for the report. */
  private Nemesis.ActiveFault inject(ChaosFault fault) throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    if (log.writeStalls != null) {
      log.writeStalls.faultBegan(fault);
    }
    Nemesis.ActiveFault activeFault = nemesis.inject(fault);
    return () -> {
      activeFault.end();
      log.faultPeriods.add(new ChaosRunLog.FaultPeriod(fault, startNanos, System.nanoTime()));
      if (log.writeStalls != null) {
        log.writeStalls.faultEnded(fault);
      }
    };
  }

  /** Carries out the steps beside a dead node, and prints each because their times vary. */
  private final class DeadNodeConductor implements DeadNodeEpisode.Conductor {
    @Override
    public Nemesis.ActiveFault inject(ChaosFault fault) throws Exception {
      report("  " + fault.label());
      Process process = nodes.process(fault.node());
      Nemesis.ActiveFault activeFault = ChaosRun.this.inject(fault);
      if (fault.kind() == FaultKind.RESTART) {
        process.onExit().thenRun(() -> report("  node " + fault.node() + " has stopped"));
      }
      return activeFault;
    }

    @Override
    public void waitUntil(long deadlineNanos) throws Exception {
      superviseUntil(deadlineNanos);
    }

    @Override
    public boolean awaitRecovery(String cause) throws Exception {
      boolean recovered = ChaosRun.this.awaitRecovery(cause);
      if (recovered) {
        report("  nodes " + nemesis.expectedNodes() + " have recovered from " + cause);
      }
      return recovered;
    }
  }

  /**
   * Waits for recovery, records the episode's outcome, and returns whether the cluster recovered.
   */
  private boolean finishEpisode(FaultEpisode episode) throws Exception {
    long healedAtNanos = System.nanoTime();
    boolean recovered = awaitRecovery(episode.toString());
    Map<String, Long> stallsMs = new LinkedHashMap<>();
    log.timelines.forEach(
        (name, it) -> {
          long stallNanos =
              Math.max(it.getAndResetLongestStallNanos(), recovered ? 0 : it.currentStallNanos());
          stallsMs.put(name, NANOSECONDS.toMillis(stallNanos));
        });
    Set<Integer> exitedNodes = nemesis.drainUnrequestedExits();
    log.outcomes.add(
        new ChaosRunLog.Outcome(episode.affectsAtMostOneNode(), stallsMs, exitedNodes));
    log.violationsOf(CLUSTER)
        .add(
            ViolationKind.HEALTHY_NODES_ENDED,
            plan.isCoreOnly() ? exitedNodes.size() : episode.countUnjustifiedExits(exitedNodes),
            "nodes %s exited after %s".formatted(exitedNodes, episode));
    if (recovered) {
      report(
          String.format(
              Locale.ROOT,
              "  recovered in %.1f s; nodes that exited: %s; longest stalls in ms: %s",
              (System.nanoTime() - healedAtNanos - STABLE_PERIOD_NANOS) / 1e9,
              exitedNodes,
              stallsMs));
    }
    log.endNanos = System.nanoTime();
    if (recovered && log.endNanos - lastSampleNanos >= SAMPLE_INTERVAL_NANOS) {
      sampleResources();
    }
    return recovered;
  }

  /**
   * Waits until the cluster has stayed healthy for {@link #STABLE_PERIOD_NANOS} and all workloads
   * make progress. After the recovery timeout, it records a violation and returns false. Time that
   * a starting node spends waiting for a CPU extends the timeout.
   */
  private boolean awaitRecovery(String cause) throws Exception {
    long startNanos = System.nanoTime();
    recoveryCheck.reset();
    long healthySinceNanos = startNanos;
    long lastReportNanos = startNanos;
    String problem = "";
    StartupCpuWaitMeter cpuWaitMeter = new StartupCpuWaitMeter(Path.of("/proc"));
    long cpuWaitNanos = 0;
    while (healthySinceNanos - startNanos - cpuWaitNanos
        < SECONDS.toNanos(plan.recoverySeconds())) {
      cpuWaitNanos = cpuWaitMeter.longestWaitNanos(nemesis.pids());
      long now = System.nanoTime();
      String currentProblem =
          nemesis.restartExitedNodes()
              ? recoveryCheck.findProblem(startNanos)
              : nemesis.describeMissingNodes();
      if (currentProblem != null) {
        if (now - lastReportNanos >= REPORT_INTERVAL_NANOS) {
          lastReportNanos = now;
          long seconds = NANOSECONDS.toSeconds(cpuWaitNanos);
          String note = "; a starting node has waited %s s for CPU time".formatted(seconds);
          report("  waiting: " + currentProblem + (seconds > 0 ? note : ""));
        }
        problem = currentProblem;
        healthySinceNanos = System.nanoTime();
      } else if (now - healthySinceNanos >= STABLE_PERIOD_NANOS
          && recoveryCheck.haveWorkloadsProgressedSince(healthySinceNanos)) {
        return true;
      } else if (now - healthySinceNanos >= SECONDS.toNanos(plan.recoverySeconds())) {
        problem = recoveryCheck.findProblem(healthySinceNanos);
        break;
      }
      superviseUntil(now + MILLISECONDS.toNanos(HEALTH_POLL_MILLIS));
    }
    String text = "%s, %s s after %s".formatted(problem, plan.recoverySeconds(), cause);
    report("  not recovered: " + text);
    log.violationsOf(CLUSTER).add(ViolationKind.STUCK, 1, text);
    dumpThreads();
    return false;
  }

  /**
   * Appends a thread dump to each node's log. Call it only after the run has failed, because on a
   * busy host the dump can pause a node until its lease expires.
   */
  private void dumpThreads() throws IOException, InterruptedException {
    nemesis.dumpThreads();
    report("  thread dumps are in the nodes' logs");
  }

  /** Waits until the deadline, and meanwhile restarts nodes that have exited. */
  private void superviseUntil(long deadlineNanos) throws IOException, InterruptedException {
    do {
      nemesis.restartExitedNodes();
      MILLISECONDS.sleep(POLL_MILLIS);
    } while (System.nanoTime() - deadlineNanos < 0);
  }

  private void sampleResources() throws Exception {
    lastSampleNanos = System.nanoTime();
    try {
      for (int id = 1; id <= nodes.count(); id++) {
        log.resources.add(resourceSampler.sample(id));
      }
    } catch (IllegalStateException | IOException e) {
      // A node has just exited. The run must go on, so that the exit is counted.
      report("  no sample of the resources: " + e.getMessage());
    }
    // A stall that has ended before the next episode begins must not count for that episode.
    log.timelines.values().forEach(OperationTimeline::getAndResetLongestStallNanos);
    log.endNanos = System.nanoTime();
  }

  private void stopAndCheckWorkloads() throws IOException, InterruptedException {
    for (ChaosWorkload workload : workloads) {
      try {
        workload.stopAndCheck(log.violationsOf(workload.name()));
      } catch (Exception e) {
        log.violationsOf(workload.name()).add(ViolationKind.STUCK, 1, "the check failed with " + e);
        dumpThreads();
      }
    }
    Set<Integer> exitedNodes = nemesis.drainUnrequestedExits();
    log.violationsOf(CLUSTER)
        .add(
            ViolationKind.HEALTHY_NODES_ENDED,
            exitedNodes.size(),
            "nodes " + exitedNodes + " exited during the checks");
  }

  /** Prints progress with the time of day, so that it can be matched with the nodes' logs. */
  private void report(String text) {
    progress.printMessage(
        String.format(
            Locale.ROOT,
            "%1$tT.%1$tL %2$4.0f s  %3$s",
            LocalTime.now(ZoneId.systemDefault()),
            log.secondsAt(System.nanoTime()),
            text));
  }
}
