package io.tidemark.benchmark;

import io.tidemark.bench.callers.CpuTime;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code verification/benchmarks/run cluster}, which compares a three-node Tidemark cluster with
 * Kafka, SOFAJRaft or etcd under the same workload. Each compared system, called a contestant, is
 * driven by a child process that prints its results as JSON.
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
  private static final String TIDEMARK = "tidemark";
  private static final String COMMITTABLE = "tidemark-committable";
  private static final String KAFKA_COMMITTING = "kafka-committing";
  private static final String JRAFT_BATCHED = "jraft-batched";
  private static final String BASELINE = "tidemark-baseline";
  private static final int WARM_COMPILER_PERCENT = 5;
  private static final int MAX_WARM_UP_SECONDS = 600;

  @Mixin private Plan plan;

  @Option(
      names = "--runs",
      description = "Number of runs of each system; default: ${DEFAULT-VALUE}")
  private int runs = 5;

  @Option(
      names = "--against",
      split = ",",
      description =
          "Some of kafka, jraft and etcd; default: all that can run the workload. For read"
              + " also kafka-committing, and for commands and orders jraft-batched")
  private List<String> against;

  @Option(
      names = "--baseline",
      description =
          "Another checkout of Tidemark to measure. Other systems then run only with --against")
  private Path baseline;

  @Option(names = "--peers-only", description = "Leaves Tidemark itself out")
  private boolean peersOnly;

  @Option(
      names = "--jvm-options",
      description = "For all JVMs of all systems; default: ${DEFAULT-VALUE}")
  private String jvmOptions = "-XX:+UseParallelGC";

  @Option(
      names = "--results",
      description = "A file to append a line of JSON for each run to; default: ${DEFAULT-VALUE}")
  private Path results = home().resolve("verification/benchmarks/target/results.jsonl");

  /** The running child processes, by their command lines. */
  private final Map<List<String>, ContestantProcess> running = new HashMap<>();

  public static void main(String[] args) {
    System.exit(
        new CommandLine(new ClusterBenchmark())
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setExecutionExceptionHandler(ClusterBenchmark::failed)
            .execute(args));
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
    List<String> peers = plan.workload.peers();
    List<String> contestants =
        new ArrayList<>(Objects.requireNonNullElse(against, baseline == null ? peers : List.of()));
    List<String> allowed =
        switch (plan.workload) {
          case READ -> List.of("kafka", KAFKA_COMMITTING);
          case COMMANDS, ORDERS -> List.of("jraft", JRAFT_BATCHED);
          default -> peers;
        };
    for (String peer : contestants) {
      if (!allowed.contains(peer)) {
        throw new IllegalArgumentException("--against takes some of " + allowed + ", not " + peer);
      }
    }
    if (baseline != null) {
      contestants.add(0, BASELINE);
    }
    if (!peersOnly) {
      contestants.addAll(0, reads ? List.of(TIDEMARK, COMMITTABLE) : List.of(TIDEMARK));
    }
    Files.createDirectories(plan.directory);
    Files.createDirectories(results.toAbsolutePath().getParent());
    UsedMemory memory = new UsedMemory(home().resolve("verification/benchmarks/target/holes"));
    List<Measurement> measurements = new ArrayList<>();
    if (plan.turns) {
      for (String contestant : contestants) {
        warmUp(contestant);
      }
    }
    for (int run = 1; run <= runs; run++) {
      for (String contestant : contestants) {
        // With --turns, each run already reuses the pages that the previous run has freed.
        if (plan.workload == Plan.Workload.THROUGHPUT && !plan.turns) {
          memory.fill();
        }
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
    for (ContestantProcess each : running.values()) {
      each.awaitEnd();
    }
    System.out.println();
    System.out.print(Table.of(measurements));
    return 0;
  }

  /** Repeats unrecorded runs until the JIT compilers no longer distort the result. */
  private void warmUp(String contestant) throws IOException, InterruptedException {
    for (int seconds = 0; seconds < MAX_WARM_UP_SECONDS; seconds += plan.warmUp + plan.seconds) {
      Measurement run = measure(contestant);
      System.out.println("warm-up: " + run.toJson());
      if (run.number("compilerPercent") < WARM_COMPILER_PERCENT) {
        return;
      }
    }
    System.out.println(contestant + " is still compiling; see compilerPercent in its results");
  }

  private Measurement measure(String contestant) throws IOException, InterruptedException {
    List<String> command =
        contestant.startsWith(TIDEMARK) ? tidemark(contestant) : peer(contestant);
    if (!running.containsKey(command)) {
      running.put(command, new ContestantProcess(command, jvmOptions));
    }
    CpuTime before = running.get(command).cpuTime();
    if (plan.turns) {
      running.get(command).beginTurn(sourceOf(contestant));
    }
    String json = running.get(command).result();
    CpuTime used = running.get(command).cpuTime().since(before);
    if (!plan.turns) {
      running.remove(command).awaitEnd();
    }
    // The other contestants count each commit, command or query as one record.
    Measurement measurement =
        Measurement.parse(
                json.replaceAll("(commits|commands|queries)PerSecond", "recordsPerSecond"))
            .with("contestant", contestant)
            .with("callers", plan.onNodes ? "nodes" : "client")
            .with("roundTripMs", roundTripMs())
            .with("flush", plan.flush.toString())
            .with("workload", plan.workload.toString());
    return plan.turns ? measurement.with("compilerPercent", used.compilerPercent()) : measurement;
  }

  /**
   * Measures the round-trip time of the loopback interface, which netem may delay. Opening a TCP
   * connection takes one round trip.
   */
  private static long roundTripMs() throws IOException {
    long least = Long.MAX_VALUE;
    try (ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      for (int i = 0; i < 10; i++) {
        long start = System.nanoTime();
        new Socket(server.getInetAddress(), server.getLocalPort()).close();
        least = Math.min(least, System.nanoTime() - start);
      }
    }
    return least / 1_000_000;
  }

  private List<String> peer(String contestant) {
    String name = contestant.split("-")[0];
    Path target = home().resolve("verification/benchmarks/cluster").resolve(name).resolve("target");
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xms1g",
                "-Xmx1g",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
                "-cp",
                target.resolve("classes") + ":" + target.resolve("lib") + "/*",
                "io.tidemark.benchmark." + name + ".Main"));
    command.addAll(plan.arguments());
    command.add("--commits=" + contestant.equals(KAFKA_COMMITTING));
    command.add("--batched=" + contestant.equals(JRAFT_BATCHED));
    return command;
  }

  private List<String> tidemark(String contestant) {
    List<String> command =
        new ArrayList<>(
            List.of(
                (contestant.equals(BASELINE) ? baseline : home())
                    .resolve("bin/tidemark")
                    .toString(),
                "bench",
                plan.workload.callsMachine() ? "machines" : plan.workload.toString(),
                "--size=" + plan.size,
                "--partitions=" + plan.partitions,
                "--flush=" + (plan.flush == Plan.Flush.OS ? "os" : "each-commit"),
                "--seconds=" + plan.seconds,
                "--warmup=" + plan.warmUp,
                "--runs=1",
                "--directory=" + plan.directory,
                "--json"));
    if (plan.turns) {
      command.add("--turns");
    }
    if (plan.workload.callsMachine()) {
      command.addAll(
          List.of(
              "--calls=" + plan.workload,
              "--in-flight=" + plan.inFlight,
              "--on-nodes=" + plan.onNodes,
              "--callers=0"));
      return command;
    }
    command.add("--batch=" + Plan.BATCH_BYTES);
    if (plan.workload == Plan.Workload.LATENCY) {
      command.add("--rate=" + plan.rate);
      // Like the other contestants, send each record without waiting for a batch.
      command.add("--linger=0");
    } else if (plan.workload == Plan.Workload.READ) {
      command.add("--backlog=" + plan.backlog);
      command.add("--restart=" + plan.restart);
      if (!plan.turns) {
        command.add("--source=" + sourceOf(contestant));
      }
    }
    return command;
  }

  private static String sourceOf(String contestant) {
    return contestant.equals(COMMITTABLE) ? "committable" : "plain";
  }
}
