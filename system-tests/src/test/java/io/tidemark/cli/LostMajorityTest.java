package io.tidemark.cli;

import static io.tidemark.cli.local.BlockingCalls.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.cli.local.NodeProcesses;
import io.tidemark.cli.local.ProcessCluster;
import io.tidemark.cli.local.Progress;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes of the command line, with a split-brain resolver that decides sooner than usual. */
@Tag("long")
class LostMajorityTest {
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(120);
  private static final long LOOK_MILLIS = 50;

  @TempDir private Path dir;

  @Test
  void the_last_of_three_nodes_starts_again_by_itself_and_serves_when_a_second_one_is_back()
      throws Exception {
    NodeProcesses nodes = new NodeProcesses(dir, 3, launch());
    try (nodes) {
      awaitMembers(nodes);

      awaitLines(1, nodes, 2, "Node 2 ready: ");
      nodes.kill(2);
      nodes.kill(3);

      awaitLines(1, nodes, 1, "Node 1 starts again");
      nodes.start(2);
      awaitLines(2, nodes, 1, "Node 1 ready: ");
      awaitLines(2, nodes, 2, "Node 2 ready: ");
      assertEquals(OptionalInt.empty(), nodes.exitedNode());
    }
    assertEquals(List.of(), warningsOfShutdown(nodes, 1));
    assertEquals(List.of(), warningsOfShutdown(nodes, 2));
  }

  /** A replica starts on a node only once that is a member of the Akka cluster. */
  private static void awaitMembers(NodeProcesses nodes) throws Exception {
    ProcessCluster cluster =
        new ProcessCluster(
            nodes, new Progress(new PrintStream(OutputStream.nullOutputStream()), false));
    try {
      cluster.awaitNodes();
      await(cluster.client().createTopic("orders", 1, nodes.count(), Map.of()));
      cluster.awaitInSync("replicas in sync", "orders");
    } finally {
      cluster.system().terminate();
    }
  }

  /** Both nodes stop in order, and at the same time. */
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

  private static NodeProcesses.Launch launch() throws Exception {
    List<String> options =
        List.of(
            "-Dakka.cluster.split-brain-resolver.stable-after=1s",
            "-Dakka.cluster.failure-detector.acceptable-heartbeat-pause=2s");
    return new NodeProcesses.Launch(ForkedJava.production(), Main.class, id -> options);
  }

  private static List<String> linesOf(NodeProcesses nodes, int id) throws Exception {
    return Files.readAllLines(nodes.logOf(id));
  }

  private static void awaitLines(int count, NodeProcesses nodes, int id, String text)
      throws Exception {
    long until = System.nanoTime() + TIMEOUT_NANOS;
    while (linesOf(nodes, id).stream().filter(line -> line.contains(text)).count() < count) {
      assertTrue(
          nodes.exitedNode().isEmpty() && System.nanoTime() < until,
          () -> text + " is not in " + read(nodes.logOf(id)));
      TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
    }
  }

  private static String read(Path log) {
    try {
      return Files.readString(log);
    } catch (java.io.IOException e) {
      return e.toString();
    }
  }
}
