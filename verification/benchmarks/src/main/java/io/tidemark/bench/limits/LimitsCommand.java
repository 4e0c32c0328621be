package io.tidemark.bench.limits;

import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.JvmCounters;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.machines.Machines;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code bench limits}, which checks that nodes with small heaps can hold large amounts
 * of state, such as ten million idempotency keys or a 2 GiB map. It fills a cluster, verifies the
 * data before and after a restart of all nodes, and reports their resource usage.
 */
@Command(
    name = "limits",
    description = {
      "Fills nodes that have heaps of 512 MiB and the default settings, and checks their answers."
          + " Then it kills all nodes, starts them, and checks again.",
      "It fails when an answer is wrong or a node exits.",
      "The part 'journal' instead gives the nodes heaps of 1 GiB, a million entities in a journal of"
          + " 8 GiB, and a map of a million keys. Under load and with a cold page cache, it kills a"
          + " node, restarts all nodes, and replaces a disk. It fails if a write is lost or a recovery"
          + " fails. It needs Linux and 38 GB of free disk space."
    })
public final class LimitsCommand implements Callable<Integer> {
  private static final Map<String, Integer> FULL_SIZES =
      Map.of("journal", 1_000_000, "keys", 10_000_000, "timers", 1_000_000, "map", 2_048);
  private static final int VALUES_PER_MIB = 32;

  /** Three replicas, with an event in Base64, and room for the cleaner. */
  private static final double DISK_BYTES_PER_MIB = 8 << 20;

  @Mixin private ClusterOptions cluster;

  @Option(
      names = "--part",
      required = true,
      paramLabel = "PART",
      description = "keys (idempotency keys), timers, map or journal.")
  private String part;

  @Option(
      names = "--size",
      paramLabel = "N",
      description =
          "Default: 10,000,000 keys; 1,000,000 timers; a map of 2,048 MiB;"
              + " a journal of 1,000,000 entities.")
  private Integer size;

  @Option(
      names = "--due",
      paramLabel = "SECONDS",
      description =
          "Seconds until the timers fire. All timers must have been created by then (default: 30, and 1"
              + " more for each 10,000 timers).")
  private Integer dueSeconds;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    cluster.require(
        FULL_SIZES.containsKey(part), "--part " + part + "; allowed: keys, timers, map, journal");
    size = size == null ? FULL_SIZES.get(part) : size;
    cluster.require("--size", size, 1, 100 * FULL_SIZES.get(part));
    dueSeconds = dueSeconds == null ? 30 + size / 10_000 : dueSeconds;
    cluster.require("--due", dueSeconds, 1, 86_400);
    if (part.equals("map")) {
      cluster.requireSpace("--size " + size, size * DISK_BYTES_PER_MIB);
    }
    Map<String, Object> parameters = new LinkedHashMap<>();
    parameters.put("part", part);
    parameters.put("size", size);
    cluster.addTo(parameters);
    if (part.equals("journal")) {
      cluster.require("--size", size, BackgroundUpdates.THREADS, 10 * FULL_SIZES.get(part));
      cluster.requireSpace(
          "--size " + size,
          size * LargeJournalScenario.DISK_BYTES_PER_ENTITY
              + LargeJournalScenario.DISK_RESERVE_BYTES);
      return BenchmarkRunner.execute(
          cluster,
          parameters,
          new LargeJournalScenario.Nodes(),
          bench -> new LargeJournalScenario(bench, size).run());
    }
    return BenchmarkRunner.execute(cluster, parameters, (nodes, id) -> jvmOptions(), this::measure);
  }

  private List<String> jvmOptions() {
    return List.of(
        "-Xms512m",
        "-Xmx512m",
        // A full collection may otherwise leave 5 % of the old generation as garbage.
        "-XX:MarkSweepDeadRatio=0",
        "-XX:+ExitOnOutOfMemoryError",
        "-Dakka.extensions.0=" + LargeStateMachinesExtension.class.getName());
  }

  private RunResults measure(BenchCluster bench) throws Exception {
    Machines machines =
        Machines.connect(bench.processes().system(), bench.nodes().clientAddresses());
    RetryingRequestRunner calls = new RetryingRequestRunner(bench.processes(), bench.progress());
    RunResults figures = new RunResults();
    long start = System.nanoTime();
    // Pools start their threads on demand, so the first count follows some calls.
    LargeStateScenario warmUp = new LargeMapScenario(machines, calls, 1_000, Long.BYTES);
    warmUp.fill();
    warmUp.check();
    note(bench, "empty", start, figures);

    start = System.nanoTime();
    LargeStateScenario state = create(machines, calls);
    state.fill();
    state.check();
    note(bench, "filled", start, figures);

    start = System.nanoTime();
    restart(bench);
    state.check();
    note(bench, "restarted", start, figures);
    state.finish();
    return figures.add("repeated", "requests that failed and were retried", calls.repeated(), 0);
  }

  private LargeStateScenario create(Machines machines, RetryingRequestRunner calls) {
    return switch (part) {
      case "keys" -> new ManyIdempotencyKeysScenario(machines, calls, size);
      case "timers" -> new ManyTimersScenario(machines, calls, size, dueSeconds);
      case "map" ->
          new LargeMapScenario(machines, calls, size * VALUES_PER_MIB, (1 << 20) / VALUES_PER_MIB);
      default -> throw new IllegalArgumentException("unknown part " + part);
    };
  }

  private static void restart(BenchCluster bench) throws Exception {
    bench.nodes().killAll();
    bench.nodes().startAll();
    bench.processes().awaitNodes();
  }

  /** Reports the highest heap, thread and disk usage of any node. */
  private static void note(BenchCluster bench, String phase, long start, RunResults figures)
      throws Exception {
    double seconds = (System.nanoTime() - start) / 1e9;
    long heap = 0;
    long threads = 0;
    long disk = 0;
    for (int id : BenchCluster.IDS) {
      JvmCounters counts = bench.processCountsOf(id, true);
      heap = Math.max(heap, counts.heapBytes() >> 20);
      threads = Math.max(threads, counts.threads());
      disk = Math.max(disk, bench.diskBytesOf(id, "") >> 20);
    }
    bench
        .progress()
        .printMessage(
            String.format(
                Locale.ROOT,
                "%s: %.0f s, %d MiB of heap, %d threads",
                phase,
                seconds,
                heap,
                threads));
    figures
        .add(phase + "Seconds", phase + ": time with the check, s", seconds, 0)
        .add(phase + "HeapMiB", phase + ": most heap of a node, MiB", heap, 0)
        .add(phase + "Threads", phase + ": most threads of a node", threads, 0)
        .add(phase + "DiskMiB", phase + ": most disk space of a node, MiB", disk, 0);
  }
}
