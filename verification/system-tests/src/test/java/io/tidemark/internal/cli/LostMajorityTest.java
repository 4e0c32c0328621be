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

/** Three nodes of the command line, with a split-brain resolver that decides sooner than usual. */
@Tag("long")
@Tag("share-disaster-recovery")
class LostMajorityTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(120);
  private static final List<String> OPTIONS =
      List.of(
          "-Dakka.cluster.split-brain-resolver.stable-after=1s",
          "-Dakka.cluster.failure-detector.acceptable-heartbeat-pause=2s");

  @Test
  void
      the_only_survivor_of_three_nodes_restarts_itself_and_becomes_ready_when_a_second_node_returns()
          throws Exception {
    try (ForkedCluster cluster = new ForkedCluster(OPTIONS).withStandaloneTuning().start()) {
      NodeProcesses nodes = cluster.nodes();
      // A replica starts on a node only once that is a member of the Akka cluster.
      cluster.createTopic("orders", 1);
      cluster.system().terminate();

      awaitLines(1, nodes, 2, "Node 2 ready: ");
      nodes.kill(2);
      nodes.kill(3);

      awaitLines(1, nodes, 1, "Node 1 starts again");
      nodes.start(2);
      awaitLines(2, nodes, 1, "Node 1 ready: ");
      awaitLines(2, nodes, 2, "Node 2 ready: ");
      assertEquals(OptionalInt.empty(), nodes.exitedNode());

      nodes.close();
      assertEquals(List.of(), warningsOfShutdown(nodes, 1));
      assertEquals(List.of(), warningsOfShutdown(nodes, 2));
    }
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
