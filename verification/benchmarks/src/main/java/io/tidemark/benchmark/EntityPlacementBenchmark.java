package io.tidemark.benchmark;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.bench.callers.CpuTime;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Measures what the replicated journal's entities gain from running on their partitions' leaders.
 * Three processes ({@link EntityPlacementNode}) run the same entity twice: as the type "hash" with
 * Akka's own placement, and as the type "leader". The two types take turns in the same JVMs.
 *
 * <p>The arguments are the number of pairs, the seconds of a turn, and the seconds of the warm-up.
 * It prints a line of JSON for each turn.
 */
public final class EntityPlacementBenchmark {
  /** The number of commands that each node keeps in flight, by the workload's name. */
  private static final List<Map.Entry<String, Integer>> WORKLOADS =
      List.of(Map.entry("busy", 64), Map.entry("light", 1));

  private final List<Process> nodes = new ArrayList<>();

  private EntityPlacementBenchmark() {}

  public static void main(String[] args) throws IOException {
    int pairs = Integer.parseInt(args[0]);
    int seconds = Integer.parseInt(args[1]);
    Path directory = Files.createTempDirectory("tidemark-placement");
    var benchmark = new EntityPlacementBenchmark();
    try {
      benchmark.startNodes(directory);
      long warmAt = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.parseLong(args[2]));
      while (System.nanoTime() - warmAt < 0) {
        for (String placement : List.of("hash", "leader")) {
          System.err.println("warm-up: " + benchmark.measure(placement, WORKLOADS.get(0), seconds));
        }
      }
      for (int pair = 0; pair < pairs; pair++) {
        // Whichever goes second has warmer JVMs, so the order alternates.
        List<String> order = pair % 2 == 0 ? List.of("hash", "leader") : List.of("leader", "hash");
        for (Map.Entry<String, Integer> workload : WORKLOADS) {
          for (String placement : order) {
            System.out.println(benchmark.measure(placement, workload, seconds));
          }
        }
      }
    } finally {
      benchmark.nodes.forEach(node -> node.destroyForcibly().onExit().join());
      TemporaryDirectories.delete(directory);
    }
  }

  private void startNodes(Path directory) throws IOException {
    List<Integer> ports = FreePorts.find(3);
    for (int id = 1; id <= ports.size(); id++) {
      List<String> command = new ArrayList<>();
      command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
      for (int voter = 0; voter < ports.size(); voter++) {
        command.add("-Dtidemark.controller.voters." + voter + "=127.0.0.1:" + ports.get(voter));
      }
      command.addAll(
          List.of(
              "-Xmx1g",
              "-XX:-UseDynamicNumberOfCompilerThreads",
              "-Dlogback.configurationFile=tidemark-logback.xml",
              "-Dakka.remote.artery.canonical.port=" + ports.get(id - 1),
              "-Dtidemark.broker.id=" + id,
              "-Dtidemark.storage.directory=" + directory.resolve("node-" + id),
              "-cp",
              System.getProperty("java.class.path"),
              EntityPlacementNode.class.getName()));
      nodes.add(new ProcessBuilder(command).redirectErrorStream(true).start());
    }
    for (Process node : nodes) {
      readResult(node);
    }
  }

  /** Lets all nodes send commands to one entity type, and returns the figures as JSON. */
  private String measure(String placement, Map.Entry<String, Integer> workload, int seconds)
      throws IOException {
    List<ProcessHandle> processes = nodes.stream().map(Process::toHandle).toList();
    CpuTime before = CpuTime.of(processes);
    for (Process node : nodes) {
      node.outputWriter(UTF_8).write(placement + " " + workload.getValue() + " " + seconds + "\n");
      node.outputWriter(UTF_8).flush();
    }
    long[] sums = new long[4];
    for (Process node : nodes) {
      String[] result = readResult(node).split(" ", -1);
      for (int i = 0; i < sums.length; i++) {
        sums[i] += Long.parseLong(result[i]);
      }
    }
    CpuTime used = CpuTime.of(processes).since(before);
    long events = sums[0];
    Map<String, Object> figures = new LinkedHashMap<>();
    figures.put("workload", workload.getKey());
    figures.put("placement", placement);
    figures.put("eventsPerSecond", events / seconds);
    figures.put("cpuMicros", used.totalNanos() / 1_000 / events);
    figures.put("compilerPercent", used.compilerPercent());
    figures.put("onLeaderPercent", 100 * sums[1] / events);
    // These are the means of the three nodes' percentiles.
    figures.put("p50Micros", sums[2] / nodes.size());
    figures.put("p99Micros", sums[3] / nodes.size());
    return new ObjectMapper().writeValueAsString(figures);
  }

  /** Returns a node's next result, and passes the lines of its log on. */
  private static String readResult(Process node) throws IOException {
    BufferedReader output = node.inputReader(UTF_8);
    for (String line = output.readLine(); line != null; line = output.readLine()) {
      if (line.startsWith(EntityPlacementNode.RESULT)) {
        return line.substring(EntityPlacementNode.RESULT.length());
      }
      System.err.println(line);
    }
    throw new IOException("A node has exited. Its output is above");
  }
}
