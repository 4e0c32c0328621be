package io.tidemark.internal.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.processes.ForkedCluster;
import io.tidemark.processes.Polling;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two of three nodes of the command line crash, and one of them returns. */
@Tag("long")
@Tag("disaster-recovery")
class LostMajorityTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(120);
  private static final String RESTART = "Node 1 starts again";

  /** A node has no downing provider by default. This one decides sooner than usual. */
  private static final List<String> SPLIT_BRAIN_RESOLVER =
      List.of(
          "-Dakka.cluster.downing-provider-class=akka.cluster.sbr.SplitBrainResolverProvider",
          "-Dakka.cluster.split-brain-resolver.stable-after=1s",
          "-Dakka.cluster.failure-detector.acceptable-heartbeat-pause=2s");

  @Test
  void the_survivor_keeps_running_and_the_cluster_works_again_when_a_second_node_returns()
      throws Exception {
    try (ForkedCluster cluster = new ForkedCluster(List.of()).withStandaloneTuning().start()) {
      NodeProcesses nodes = cluster.nodes();
      crashMajority(cluster);

      awaitLines(1, nodes, 1, "2 of 3 votes are needed");
      nodes.start(2);
      awaitLines(2, nodes, 2, "Node 2 ready: ");

      assertEquals(
          List.of(), linesOf(nodes, 1).stream().filter(it -> it.contains(RESTART)).toList());
      assertStopQuietly(nodes);
    }
  }

  @Test
  void a_survivor_that_its_split_brain_resolver_downs_restarts_itself_and_becomes_ready_again()
      throws Exception {
    try (ForkedCluster cluster =
        new ForkedCluster(SPLIT_BRAIN_RESOLVER).withStandaloneTuning().start()) {
      NodeProcesses nodes = cluster.nodes();
      crashMajority(cluster);

      awaitLines(1, nodes, 1, RESTART);
      nodes.start(2);
      awaitLines(2, nodes, 1, "Node 1 ready: ");
      awaitLines(2, nodes, 2, "Node 2 ready: ");

      assertStopQuietly(nodes);
    }
  }

  private static void crashMajority(ForkedCluster cluster) throws Exception {
    NodeProcesses nodes = cluster.nodes();
    cluster.createTopic("orders", 1);
    cluster.system().terminate();
    awaitLines(1, nodes, 1, "Node 1 ready: ");
    awaitLines(1, nodes, 2, "Node 2 ready: ");
    nodes.kill(2);
    nodes.kill(3);
  }

  private static void assertStopQuietly(NodeProcesses nodes) throws Exception {
    assertEquals(OptionalInt.empty(), nodes.exitedNode());
    nodes.close();
    assertEquals(List.of(), warningsOfShutdown(nodes, 1));
    assertEquals(List.of(), warningsOfShutdown(nodes, 2));
  }

  /** Both nodes stop gracefully, and at the same time. */
  private static List<String> warningsOfShutdown(NodeProcesses nodes, int id) throws Exception {
    List<String> lines = linesOf(nodes, id);
    int stop = lines.size() - 1;
    while (!lines.get(stop).contains("stops")) {
      stop--;
    }
    return lines.subList(stop, lines.size()).stream()
        .filter(line -> line.contains(" WARN ") || line.contains(" ERROR "))
        .toList();
  }

  private static List<String> linesOf(NodeProcesses nodes, int id) throws Exception {
    return Files.readAllLines(nodes.logFileOf(id));
  }

  private static void awaitLines(int count, NodeProcesses nodes, int id, String text) {
    Polling.await(count + " lines with '" + text + "' in " + nodes.logFileOf(id), TIMEOUT)
        .failFast(
            () ->
                assertEquals(
                    OptionalInt.empty(),
                    nodes.exitedNode(),
                    "a node exited; see " + nodes.logFileOf(id)))
        .until(
            () -> linesOf(nodes, id),
            lines -> lines.stream().filter(line -> line.contains(text)).count() >= count);
  }
}
