package io.tidemark.chaos;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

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
   * @param seconds no episode begins after this time
   * @param recoverySeconds how long the cluster and the workloads may take to recover from an
   *     episode
   * @param plants whether to violate guarantees on purpose, in order to test the checks
   * @param upgrade a rolling upgrade to run instead of the faults, or null
   */
  public record Plan(
      long seed,
      int seconds,
      List<FaultKind> kinds,
      int recoverySeconds,
      boolean plants,
      RollingUpgrade upgrade) {}

  private static final String CLUSTER = "cluster";
  private static final long POLL_MILLIS = 20;
  private static final long HEALTH_POLL_MILLIS = 250;
  private static final long EMPTY_EPISODE_MILLIS = 10_000;

  /**
   * How long the cluster must stay healthy to count as recovered. This exceeds the broker session
   * timeout, so that a node which is about to be fenced does not pass as healthy.
   */
  private static final long CALM_NANOS = MILLISECONDS.toNanos(2_500);

  private static final long REPORT_NANOS = SECONDS.toNanos(10);
  private static final long SAMPLE_NANOS = SECONDS.toNanos(120);
  private static final int INTERVALS = 1_000;
  private static final long MIN_INTERVAL_NANOS = MILLISECONDS.toNanos(250);

  private final Plan plan;
  private final List<ChaosWorkload> loads;
  private final NodeProcesses nodes;
  private final Nemesis nemesis;
  private final ChaosRunLog log = new ChaosRunLog();
  private ProgressBar progress;
  private ClusterRecoveryCheck health;
  private NodeResourceSample.Source resources;
  private long sampledAt;

  /** Gives the nodes their host names and the settings that the workloads need. The nodes must not have started yet. */
  public ChaosRun(Plan plan, List<ChaosWorkload> loads, NodeProcesses nodes, HostsFile names)
      throws IOException {
    this.plan = plan;
    this.loads = loads;
    this.nodes = nodes;
    this.nemesis = new Nemesis(nodes, names);
    List<String> settings = new ArrayList<>();
    for (ChaosWorkload load : loads) {
      settings.add(load.nodeSettings());
    }
    settings.add("akka.extensions += \"" + ShutdownRecorder.class.getName() + "\"");
    nodes.withSettings(String.join("\n", settings));
    nodes.withHostNames(HostsFile::nameOf);
  }

  public List<String> jvmOptions(int id) {
    List<String> options = new ArrayList<>(nemesis.jvmOptions(id, plan.upgrade() == null));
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

  public void run(ProcessCluster cluster, NodeResourceSample.Source source, ProgressBar reports)
      throws Exception {
    progress = reports;
    resources = source;
    health = new ClusterRecoveryCheck(cluster, log.timelines);
    log.start = System.nanoTime();
    try {
      start(cluster);
      if (plan.upgrade() != null) {
        plan.upgrade()
            .play(cluster, nemesis, () -> conclude(new FaultEpisode(List.of())), this::report);
        checkLoads();
      } else if (playEpisodes()) {
        checkLoads();
      }
    } finally {
      nemesis.close();
    }
    for (int id = 1; id <= nodes.count(); id++) {
      InvariantLogScan.scan(id, nodes.logOf(id), log.findingsOf(CLUSTER));
    }
  }

  private void start(ProcessCluster cluster) throws Exception {
    long interval = Math.max(MIN_INTERVAL_NANOS, SECONDS.toNanos(plan.seconds()) / INTERVALS);
    for (ChaosWorkload load : loads) {
      log.timelines.put(load.name(), new OperationTimeline(System::nanoTime, interval));
      load.start(cluster, log.timelines.get(load.name()));
    }
    if (!awaitRecovery("the start")) {
      throw new IllegalStateException("the workloads fail even without faults");
    }
    nemesis.takeEnded();
    log.start = System.nanoTime();
    sampleResources();
  }

  /** Runs episodes until the time is up. Returns false as soon as the cluster fails to recover. */
  private boolean playEpisodes() throws Exception {
    // Count the time from here, because sampling the nodes' resource usage can take as long as a short run.
    double end = log.secondsAt(System.nanoTime()) + plan.seconds();
    if (plan.plants()) {
      for (ChaosWorkload load : loads) {
        load.plant();
      }
      nodes.process(1).destroyForcibly().waitFor();
      if (!conclude(new FaultEpisode(List.of()))) {
        return false;
      }
    }
    FaultSchedule schedule = new FaultSchedule(plan.seed(), plan.kinds(), nodes.count());
    while (log.secondsAt(System.nanoTime()) < end) {
      FaultEpisode episode = schedule.next();
      report(episode + "; the controller is on node " + health.controller());
      play(episode);
      if (!conclude(episode)) {
        return false;
      }
    }
    return true;
  }

  /** Injects and removes an episode's faults at their scheduled times. */
  private void play(FaultEpisode episode) throws Exception {
    long start = System.nanoTime();
    Map<ChaosFault, Nemesis.Cure> cures = new HashMap<>();
    long[] moments =
        episode.faults().stream()
            .flatMapToLong(it -> LongStream.of(it.startMs(), it.endMs()))
            .distinct()
            .sorted()
            .toArray();
    for (long moment : moments.length == 0 ? new long[] {EMPTY_EPISODE_MILLIS} : moments) {
      superviseUntil(start + MILLISECONDS.toNanos(moment));
      for (ChaosFault fault : episode.faults()) {
        if (fault.startMs() == moment) {
          cures.put(fault, nemesis.inject(fault));
        } else if (fault.endMs() == moment) {
          cures.get(fault).apply();
          long begun = start + MILLISECONDS.toNanos(fault.startMs());
          log.spans.add(new ChaosRunLog.Span(fault, begun, System.nanoTime()));
        }
      }
    }
  }

  /**
   * Waits for recovery, records the episode's outcome, and returns whether the cluster recovered.
   */
  private boolean conclude(FaultEpisode episode) throws Exception {
    long healedAt = System.nanoTime();
    boolean recovered = awaitRecovery(episode.toString());
    Map<String, Long> stalls = new LinkedHashMap<>();
    log.timelines.forEach(
        (name, it) -> {
          long stall = Math.max(it.takeLongestStall(), recovered ? 0 : it.openStall());
          stalls.put(name, NANOSECONDS.toMillis(stall));
        });
    Set<Integer> ended = nemesis.takeEnded();
    log.outcomes.add(new ChaosRunLog.Outcome(episode.hasOneSickNode(), stalls, ended));
    log.findingsOf(CLUSTER)
        .add(
            ViolationKind.HEALTHY_NODES_ENDED,
            episode.healthyAmong(ended),
            "nodes %s exited after %s".formatted(ended, episode));
    if (recovered) {
      report(
          String.format(
              Locale.ROOT,
              "  recovered in %.1f s; nodes that exited: %s; longest stalls in ms: %s",
              (System.nanoTime() - healedAt - CALM_NANOS) / 1e9,
              ended,
              stalls));
    }
    log.end = System.nanoTime();
    if (recovered && log.end - sampledAt >= SAMPLE_NANOS) {
      sampleResources();
    }
    return recovered;
  }

  /** Waits until the cluster has stayed healthy for {@link #CALM_NANOS} and all workloads make progress. After the recovery timeout, it records a violation and returns false. Time that a starting node spends waiting for a CPU extends the timeout. */
  private boolean awaitRecovery(String cause) throws Exception {
    long start = System.nanoTime();
    health.reset();
    long calmSince = start;
    long reportedAt = start;
    String problem = "";
    StartupCpuWaitMeter starts = new StartupCpuWaitMeter(Path.of("/proc"));
    long starved = 0;
    while (calmSince - start - starved < SECONDS.toNanos(plan.recoverySeconds())) {
      starved = starts.longestWait(nemesis.pids());
      long now = System.nanoTime();
      String found = nemesis.supervise() ? health.problem(start) : nemesis.missing();
      if (found != null) {
        if (now - reportedAt >= REPORT_NANOS) {
          reportedAt = now;
          long seconds = NANOSECONDS.toSeconds(starved);
          String note = "; a starting node has waited %s s for CPU time".formatted(seconds);
          report("  waiting: " + found + (seconds > 0 ? note : ""));
        }
        problem = found;
        calmSince = System.nanoTime();
      } else if (now - calmSince >= CALM_NANOS && health.haveLoadsWorkedSince(calmSince)) {
        return true;
      } else if (now - calmSince >= SECONDS.toNanos(plan.recoverySeconds())) {
        problem = health.problem(calmSince);
        break;
      }
      superviseUntil(now + MILLISECONDS.toNanos(HEALTH_POLL_MILLIS));
    }
    String text = "%s, %s s after %s".formatted(problem, plan.recoverySeconds(), cause);
    report("  not recovered: " + text);
    log.findingsOf(CLUSTER).add(ViolationKind.STUCK, 1, text);
    dumpThreads();
    return false;
  }

  /** Appends a thread dump to each node's log. Call it only after the run has failed, because on a busy host the dump can pause a node until its lease expires. */
  private void dumpThreads() throws IOException, InterruptedException {
    nemesis.dumpThreads();
    report("  thread dumps are in the nodes' logs");
  }

  /** Waits until the deadline, and meanwhile restarts nodes that have exited. */
  private void superviseUntil(long time) throws IOException, InterruptedException {
    do {
      nemesis.supervise();
      MILLISECONDS.sleep(POLL_MILLIS);
    } while (System.nanoTime() - time < 0);
  }

  private void sampleResources() throws Exception {
    sampledAt = System.nanoTime();
    try {
      for (int id = 1; id <= nodes.count(); id++) {
        log.resources.add(resources.of(id));
      }
    } catch (IllegalStateException | IOException e) {
      // A node has just exited. The run must go on, so that the exit is counted.
      report("  no sample of the resources: " + e.getMessage());
    }
    // A stall that has ended before the next episode begins must not count for that episode.
    log.timelines.values().forEach(OperationTimeline::takeLongestStall);
    log.end = System.nanoTime();
  }

  private void checkLoads() throws IOException, InterruptedException {
    for (ChaosWorkload load : loads) {
      try {
        load.stopAndCheck(log.findingsOf(load.name()));
      } catch (Exception e) {
        log.findingsOf(load.name()).add(ViolationKind.STUCK, 1, "the check failed with " + e);
        dumpThreads();
      }
    }
    Set<Integer> ended = nemesis.takeEnded();
    log.findingsOf(CLUSTER)
        .add(
            ViolationKind.HEALTHY_NODES_ENDED,
            ended.size(),
            "nodes " + ended + " exited during the checks");
  }

  /** Prints progress with the time of day, so that it can be matched with the nodes' logs. */
  private void report(String text) {
    progress.report(
        String.format(
            Locale.ROOT,
            "%1$tT.%1$tL %2$4.0f s  %3$s",
            LocalTime.now(ZoneId.systemDefault()),
            log.secondsAt(System.nanoTime()),
            text));
  }
}
