package io.tidemark.benchmark;

import static io.tidemark.benchmark.Contestant.BASELINE_PREFIX;
import static io.tidemark.benchmark.Contestant.COMMITTABLE;
import static io.tidemark.benchmark.Contestant.JRAFT_GROUPS;
import static io.tidemark.benchmark.Contestant.TIDEMARK;

import io.tidemark.bench.callers.CpuTime;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code verification/benchmarks/run cluster}, which compares a three-node Tidemark
 * cluster with Kafka, SOFAJRaft or etcd under the same workload. Each compared system, called a
 * contestant, is driven by a child process that prints its results as JSON.
 *
 * <p>Because a host's speed varies over time, the benchmark runs in rounds, and measures every
 * contestant once per round. Each run starts new processes with empty directories, unless {@code
 * --turns} keeps the clusters running.
 */
@Command(
    name = "cluster",
    mixinStandardHelpOptions = true,
    description =
        "Measures clusters of three nodes on the loopback address, alternating between the"
            + " systems.")
public final class ClusterBenchmark implements Callable<Integer> {

  private static final int WARM_COMPILER_PERCENT = 5;

  @Mixin private Plan plan;

  @Option(
      names = "--runs",
      description = "Number of runs of each system; default: ${DEFAULT-VALUE}")
  private int runs = 5;

  @Option(
      names = "--max-warmup",
      description =
          "With --turns, the most seconds to wait for each system's JIT compilers; default: ${DEFAULT-VALUE}")
  private int maxWarmUpSeconds = 600;

  @Option(
      names = "--against",
      split = ",",
      description =
          "The other systems; default: kafka for topics, jraft for state machines, and etcd for"
              + " the map. For throughput and latency also kafka-unflushed, which keeps Kafka's"
              + " default whatever --flush says. For read also kafka-committing, and for commands and orders"
              + " jraft-batched, or jraft-groups with a Raft group for each of Tidemark's"
              + " partitions. For orders also tidemark-3-partitions")
  private List<String> against;

  @Option(
      names = "--baseline",
      description =
          "Another checkout of Tidemark to measure; can be repeated. Other systems then run only"
              + " with --against")
  private List<Path> baselines = new ArrayList<>();

  @Option(
      names = "--round-trip",
      description =
          "Milliseconds that a packet and its answer are delayed; needs 'run --own-network'")
  private int roundTripMs;

  @Option(names = "--jvm-options", description = "For all JVMs of all systems; default: none")
  private String jvmOptions = "";

  @Option(
      names = "--results",
      description = "A file to append a line of JSON for each run to; default: ${DEFAULT-VALUE}")
  private Path results = home().resolve("verification/benchmarks/target/results.jsonl");

  private final RunningClusters clusters;

  /** The number of partitions of each state machine type, as Tidemark has reported it. */
  private int tidemarkPartitions;

  private ClusterBenchmark(RunningClusters clusters) {
    this.clusters = clusters;
  }

  public static void main(String[] args) throws IOException, InterruptedException {
    RunningClusters clusters = new RunningClusters();
    int exitCode = run(clusters, args);
    if (exitCode == 0) {
      clusters.stopAll();
    }
    System.exit(exitCode);
  }

  /** Runs one comparison, leaves its clusters running, and returns the exit code. */
  static int run(RunningClusters clusters, String[] args) {
    return new CommandLine(new ClusterBenchmark(clusters))
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setExecutionExceptionHandler(ClusterBenchmark::failed)
        .execute(args);
  }

  /** An invalid input is reported without a stack trace. */
  private static int failed(Exception failure, CommandLine command, ParseResult input)
      throws Exception {
    if (failure instanceof IllegalArgumentException) {
      command.getErr().println(failure.getMessage());
      return command.getCommandSpec().exitCodeOnInvalidInput();
    }
    throw failure;
  }

  private static Path home() {
    return Path.of(System.getProperty("benchmark.home"));
  }

  @Override
  public Integer call() throws Exception {
    plan.check();
    boolean reads = plan.workload == Plan.Workload.READ;
    List<String> allowed = plan.workload.peers();
    List<String> byDefault = baselines.isEmpty() ? List.of(allowed.get(0)) : List.of();
    List<String> contestants = new ArrayList<>(Objects.requireNonNullElse(against, byDefault));
    for (String peer : contestants) {
      if (!allowed.contains(peer)) {
        throw new IllegalArgumentException("--against takes some of " + allowed + ", not " + peer);
      }
      if (plan.compute > 0 && !peer.startsWith(TIDEMARK)) {
        throw new IllegalArgumentException(
            "--compute needs --against " + Contestant.THREE_PARTITIONS);
      }
    }
    contestants.addAll(0, baselines.stream().map(ClusterBenchmark::nameOfBaseline).toList());
    contestants.addAll(0, reads ? List.of(TIDEMARK, COMMITTABLE) : List.of(TIDEMARK));
    Files.createDirectories(plan.directory);
    Files.createDirectories(results.toAbsolutePath().getParent());
    try (NetworkDelay delay = new NetworkDelay(roundTripMs)) {
      System.out.printf(Locale.ROOT, "round trip: %.2f ms%n", delay.measureRoundTripMs());
      String table = Table.of(measureRounds(contestants));
      System.out.println();
      System.out.print(table);
    }
    return 0;
  }

  private List<Measurement> measureRounds(List<String> contestants)
      throws IOException, InterruptedException {
    List<Measurement> measurements = new ArrayList<>();
    if (plan.turns) {
      for (String contestant : contestants) {
        warmUp(contestant);
      }
    }
    for (int run = 1; run <= runs; run++) {
      for (String contestant : contestants) {
        System.out.printf(
            Locale.ROOT,
            "run %d of %d, %s; load average %.1f%n",
            run,
            runs,
            contestant,
            ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
        Measurement measurement = measure(contestant);
        measurements.add(measurement);
        System.out.println(measurement.toJson());
        Files.writeString(
            results,
            measurement.toJson() + "\n",
            StandardOpenOption.CREATE,
            StandardOpenOption.APPEND);
      }
    }
    return measurements;
  }

  /** Repeats unrecorded runs until the JIT compilers no longer distort the result. */
  private void warmUp(String contestant) throws IOException, InterruptedException {
    for (int seconds = 0; seconds < maxWarmUpSeconds; seconds += plan.warmUp + plan.seconds) {
      Measurement run = measure(contestant);
      System.out.println("warm-up: " + run.toJson());
      if (run.number("compilerPercent") < WARM_COMPILER_PERCENT) {
        return;
      }
    }
    System.out.println(contestant + " is still compiling; see compilerPercent in its results");
  }

  private Measurement measure(String contestant) throws IOException, InterruptedException {
    Contestant described = describe(contestant);
    ContestantProcess process = clusters.processOf(described, jvmOptions);
    CpuTime before = process.cpuTime();
    if (plan.turns) {
      process.beginTurn(described.turn());
    }
    String json = process.result();
    CpuTime used = process.cpuTime().since(before);
    if (!plan.turns) {
      clusters.stopAll();
    }
    // The other contestants count each command or query as one record.
    Measurement measurement =
        Measurement.parse(json.replaceAll("(commands|queries)PerSecond", "recordsPerSecond"))
            .with("contestant", contestant)
            .with("callers", plan.onNodes ? "nodes" : "client")
            .with("flush", plan.flush.toString())
            .with("workload", plan.workload.toString())
            .with("rate", plan.rate)
            .with("types", plan.types)
            .with("linger", plan.linger)
            .with("computeMicros", plan.compute)
            .with("roundTripMs", roundTripMs)
            .with("tuning", describeTuning());
    if (contestant.equals(TIDEMARK)) {
      tidemarkPartitions = (int) measurement.number("partitions");
    }
    return plan.turns ? measurement.with("compilerPercent", used.compilerPercent()) : measurement;
  }

  /** Names the settings that differ from the systems' defaults, so that a chart can label them. */
  private String describeTuning() {
    List<String> changes = new ArrayList<>();
    if (plan.workload.callsMachine() && plan.partitions > 0) {
      changes.add(plan.partitions == 1 ? "1 partition" : plan.partitions + " partitions");
    }
    if (plan.batch > 0) {
      changes.add("batches of " + plan.batch / 1024 + " KiB");
    }
    if (!jvmOptions.isEmpty()) {
      changes.add(jvmOptions);
    }
    return String.join(", ", changes);
  }

  private static String nameOfBaseline(Path checkout) {
    return BASELINE_PREFIX + checkout.getFileName();
  }

  private Contestant describe(String name) {
    if (name.startsWith(TIDEMARK)) {
      return Contestant.tidemark(name, home(), plan);
    }
    for (Path baseline : baselines) {
      if (name.equals(nameOfBaseline(baseline))) {
        return Contestant.tidemark(name, baseline, plan);
      }
    }
    if (name.equals(JRAFT_GROUPS)) {
      return Contestant.peer(name, home(), plan, plan.types * tidemarkPartitions);
    }
    // An application of JRaft or etcd normally keeps all of its state in one Raft group.
    return Contestant.peer(name, home(), plan, plan.workload.callsMachine() ? 1 : plan.partitions);
  }
}
