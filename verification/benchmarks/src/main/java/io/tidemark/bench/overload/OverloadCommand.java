package io.tidemark.bench.overload;

import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.DurationOptions;
import io.tidemark.bench.harness.ResourceUsage;
import io.tidemark.bench.harness.ResourceUsageDelta;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.bench.overload.OfferedLoad.Phase;
import io.tidemark.bench.recovery.EntityFailoverCommand;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code bench overload}, which tests load shedding by sending state machines and
 * sharded entities 2 and 10 times as many requests as they can handle. Timely replies must stay at
 * or above 80 % of the capacity, rejected commands must not run, and latency must return to normal
 * two seconds after the overload.
 */
@Command(
    name = "overload",
    description = {
      "Measures the capacity of state machines and of entities, and then offers 2 and 10 times as much."
          + " The caller limits the requests in flight to entities to "
          + SlowCountersExtension.MAX_ENTITY_REQUESTS
          + ".",
      "It fails if less than 80 %% of the capacity is answered in time, if latency is not normal"
          + " 2 s after the load, or if a refused command has run.",
      "With --target topics, it overloads a topic while one follower is frozen, on nodes with heaps"
          + " of 512 MiB. It then fails if a node exits, if a record is lost, or if writes do not"
          + " flow within 5 s after the load."
    })
public final class OverloadCommand implements Callable<Integer> {
  private static final List<Integer> FACTORS = List.of(2, 10);
  private static final int LEAST_PERCENT = 80;
  private static final int MACHINE_REQUESTS_IN_FLIGHT = 256;
  private static final int MAX_TRIALS = 8;
  private static final int TRIAL_SECONDS = 3;
  private static final int RECOVERY_SECONDS = 2;

  /** Latency is measured at this share of the capacity. */
  private static final double LIGHT = 0.1;

  /** Latency counts as normal up to twice the earlier p90 plus this margin. */
  private static final double JITTER_MS = 10;

  @Mixin private ClusterOptions cluster;
  @Mixin private DurationOptions time = new DurationOptions(6, 10);

  @Option(
      names = "--target",
      paramLabel = "KIND",
      description = "machines, entities or topics (default: machines and entities).")
  private List<String> targets;

  @Option(
      names = "--work",
      paramLabel = "MICROS",
      description =
          "How long a state machine's handler takes; an entity's takes four times as long"
              + " (default: ${DEFAULT-VALUE}).")
  private int workMicros = 2_000;

  @Option(
      names = "--timeout",
      paramLabel = "S",
      description = "Timeout of each request (default: ${DEFAULT-VALUE}).")
  private int timeout = 2;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    time.check(cluster);
    targets =
        cluster.choose(
            "--target",
            targets == null ? List.of("machines", "entities") : targets,
            List.of("machines", "entities", "topics"));
    cluster.require("--work", workMicros, 0, 10_000);
    cluster.require("--timeout", timeout, 1, 60);
    Map<String, Object> parameters = new LinkedHashMap<>();
    time.addTo(parameters);
    cluster.addTo(parameters);
    if (targets.contains("topics")) {
      // The other targets need fast failover, which would remove the frozen node.
      cluster.require(targets.size() == 1, "--target topics cannot be combined with other targets");
      return BenchmarkRunner.execute(
          cluster,
          parameters,
          TopicOverload.SETTINGS,
          bench -> new TopicOverload(bench, time).measure(FACTORS));
    }
    parameters.put("workMicros", workMicros);
    parameters.put("timeout", timeout);
    List<String> settings = EntityFailoverCommand.settings("tidemark");
    settings.add("-Dakka.extensions.0=" + SlowCountersExtension.class.getName());
    settings.add("-D" + SlowCountersExtension.WORK + "=" + workMicros);
    return BenchmarkRunner.execute(cluster, parameters, settings, this::measure);
  }

  private RunResults measure(BenchCluster bench) throws Exception {
    RunResults figures = new RunResults();
    for (String name : targets) {
      bench.progress().printMessage("calling the " + name);
      OfferedLoad load =
          name.equals("machines")
              ? new OfferedLoad(
                  SlowCountersExtension.machines(bench.processes()),
                  MACHINE_REQUESTS_IN_FLIGHT,
                  Duration.ofSeconds(timeout))
              : new OfferedLoad(
                  SlowCountersExtension.entities(bench.processes()),
                  SlowCountersExtension.MAX_ENTITY_REQUESTS,
                  Duration.ofSeconds(timeout));
      figures.faultIf(!load.sumsAreRight(), name + ": the counters do not begin at 0");
      ResourceUsage before = ResourceUsage.of(bench);
      measure(name, load, figures);
      double others = ResourceUsageDelta.between(before, ResourceUsage.of(bench)).othersPercent();
      figures.add(name + "OthersCpuPercent", "  CPU share of other processes, %", others, 1);
      figures.faultIf(!load.sumsAreRight(), name + ": the sums contradict the replies");
    }
    return figures;
  }

  private void measure(String name, OfferedLoad load, RunResults figures) throws Exception {
    double capacity = load.capacity(time.warmup());
    // The compilers may need longer, and too low a capacity would be easy to reach.
    double before = -1;
    for (int i = 0; i < MAX_TRIALS && capacity > 1.05 * before; i++) {
      before = capacity;
      capacity = Math.max(before, load.capacity(TRIAL_SECONDS));
    }
    double normal = latencyMs(load, capacity);
    figures
        .add(name + "Capacity", name + ": capacity, requests/s", capacity, 0)
        .add(name + "NormalMs", "  normal latency, p90, ms", normal, 1)
        .faultIf(Double.isNaN(normal), name + ": requests fail without overload");
    for (int factor : FACTORS) {
      Phase phase = load.offer(factor * capacity, time.seconds());
      // Later answers do not count: they would hide a low rate.
      double percent = 100 * phase.inTime.acknowledged() / (capacity * time.seconds());
      double offered = phase.offered / (capacity * time.seconds());
      load.offer(LIGHT * capacity, RECOVERY_SECONDS);
      double after = latencyMs(load, capacity);
      long others = phase.offered - phase.inTime.acknowledged() - phase.rejected.acknowledged();
      String key = name + factor;
      String where = "%s at %s times the capacity: ".formatted(name, factor);
      figures
          .add(key + "Offered", "  offered, times the capacity", offered, 1)
          .add(key + "InTime", "    answered in time, % of capacity", percent, 0)
          .add(key + "AnswerMs", "    an answer, p50, ms", millis(phase.inTime, 50), 1)
          .add(key + "RefusalMs", "    a refusal, p50, ms", millis(phase.rejected, 50), 1)
          .add(key + "Unknown", "    late, or outcome unknown", others, 0)
          .add(key + "AfterMs", "    latency 2 s later, p90, ms", after, 1)
          .faultIf(offered < 0.95 * factor, where + "the caller is too slow; raise --work")
          .faultIf(phase.rejected.acknowledged() == 0, where + "no request was refused")
          .faultIf(percent < LEAST_PERCENT, where + "too few answers in time")
          .faultIf(!(after <= 2 * normal + JITTER_MS), where + "latency is not normal afterwards");
    }
  }

  /** Not a number if a call fails, or still waits after a second. */
  private static double latencyMs(OfferedLoad load, double capacity) throws InterruptedException {
    Phase light = load.offer(LIGHT * capacity, 2);
    TimeUnit.SECONDS.sleep(1);
    return light.inTime.acknowledged() == light.offered ? millis(light.inTime, 90) : Double.NaN;
  }

  private static double millis(AckRecorder tally, int percentile) {
    return tally.takeLatencies().getValueAtPercentile(percentile) / 1e6;
  }
}
