package io.tidemark.internal.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.TidemarkAdmin;
import io.tidemark.client.TopicException;
import io.tidemark.client.TopicPartition;
import io.tidemark.internal.cli.local.BlockingRequests;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.jvm.ProjectTree;
import io.tidemark.processes.ForkedCluster;
import io.tidemark.processes.ForkedJava;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs each command of docs/operating.md and troubleshooting.md in a shell, against three node
 * processes.
 */
@Tag("long")
@Tag("operations")
class OperatingCommandsTest {
  private static final Pattern BLOCK = Pattern.compile("```sh\\R(.*?)```", Pattern.DOTALL);
  private static final String STATUS = "/tidemark/api/status";
  private static final String HEALTHY = "\"healthy\":true";

  /** The commands that have not run yet, by their heading. */
  private final Map<String, List<String>> commands = new TreeMap<>();

  private ForkedCluster cluster;

  @Test
  void each_shell_command_in_the_operating_and_troubleshooting_guides_behaves_as_documented()
      throws Exception {
    String pages =
        ProjectTree.read("docs/operating.md") + ProjectTree.read("docs/troubleshooting.md");
    for (String section : pages.split("\\R#+ ")) {
      BLOCK
          .matcher(section)
          .results()
          .flatMap(it -> it.group(1).lines())
          .forEach(
              line ->
                  commands
                      .computeIfAbsent(
                          section.lines().findFirst().orElseThrow(), it -> new ArrayList<>())
                      .add(line));
    }
    try (ForkedCluster started =
        new ForkedCluster(
                List.of(
                    "-Xmx256m",
                    "-Dakka.management.http.route-providers-read-only=false",
                    "-Dtidemark.management.group-stalled-after=1s"))
            .withStandaloneTuning()
            .withManagementPorts()) {
      cluster = started;
      OrdersTopic.create(cluster.start());
      look();
      loseNode();
      loseMostVoters();
      removeNode();
      stallGroup();
      fork();
    }
    assertEquals(Map.of(), commands, "commands that this test does not run");
  }

  private void look() throws Exception {
    for (int node = 1; node <= 3; node++) {
      cluster.awaitPage(node, STATUS, HEALTHY);
    }
    run(
        "Check the cluster's health",
        0,
        "All 6 partitions are in sync on 3 nodes",
        HEALTHY,
        "OK",
        "OK",
        "tidemark_ready 1");
    run("Perform a rolling upgrade", 0, "Feature level ");
    run("Raise the feature level", 0, "is at feature level");
    run("Network partition or unreachable node", 0, "as node 3 saw them");
    run("A follower is slow", 0, "\"lag\":0");
    run("A clock is wrong", 0, "UTC");
    run("Change a log level", 0, "\"io.tidemark.replica\":\"DEBUG\"", "ROOT");
    run("The disk is full", 0, "orders", "\"startOffset\":1000");
  }

  private void loseNode() throws Exception {
    cluster.nodes().stop(3);
    cluster.awaitPage(1, STATUS, "NODE_DOWN");
    run("A node is down", 1, "Node 3 is down");
    run("A log is damaged", 0, "");
    run("Repair a damaged quorum epoch", 0, "is sound");
    run("A disk has failed", 0, "/");

    TemporaryDirectories.delete(cluster.nodes().dataDirectoryOf(3));
    cluster.nodes().start(3);
    cluster.awaitPage(3, "/ready", "OK");
    cluster.awaitPage(1, STATUS, HEALTHY);
    run("Pause automatic reassignments", 0, "done", "done");
  }

  private void loseMostVoters() throws Exception {
    for (int node = 1; node <= 3; node++) {
      cluster.nodes().kill(node);
    }
    TemporaryDirectories.delete(cluster.nodes().dataDirectoryOf(1));
    TemporaryDirectories.delete(cluster.nodes().dataDirectoryOf(2));
    run(
        "Most voters are lost for good",
        0,
        "in sync here, as far as this node knows: 6",
        "Node 3 is the only voter");
    for (int node = 3; node >= 1; node--) {
      cluster.nodes().start(node);
    }
    cluster.awaitPage(1, "/ready", "OK");
    cluster.awaitPage(2, "/ready", "OK");
    cluster.awaitPage(1, STATUS, HEALTHY);
  }

  private void removeNode() throws Exception {
    TidemarkAdmin admin = cluster.client().admin();
    BlockingRequests.await(
        admin.setGroupOffsets("billing", Map.of(new TopicPartition(OrdersTopic.NAME, 0), 1_200L)));
    for (String topic : List.of(OrdersTopic.NAME, TopicName.GROUPS)) {
      int partitions =
          BlockingRequests.await(cluster.client().describeTopic(topic)).partitions().size();
      for (int partition = 0; partition < partitions; partition++) {
        BlockingRequests.await(admin.reassignPartition(topic, partition, List.of(1, 2)));
      }
    }
    run("Remove a node", 0, "done");
    cluster.awaitPage(1, STATUS, "has only its vote left");
    assertThrows(TopicException.class, () -> BlockingRequests.await(admin.unregisterBroker(3)));
    cluster.nodes().kill(3);
    cluster.awaitPage(1, STATUS, "NODE_DOWN");
    run("Reduce the number of voters", 0, "done", "done");
    cluster.awaitPage(1, STATUS, "in sync on 2 nodes");
    BlockingRequests.await(admin.unregisterBroker(3));
  }

  private void stallGroup() throws Exception {
    cluster.awaitPage(1, STATUS, "Group 'billing' has no members, and has not moved");
    run("A consumer group is stuck", 0, "\"committed\":1200", "\"offset\":1200");
  }

  private void fork() throws Exception {
    cluster.nodes().kill(1);
    cluster.nodes().kill(2);
    run("A node runs on a copy", 0, "now belong to cluster");
  }

  /**
   * @param outputs a part of the output of each command below the heading
   */
  private void run(String heading, int exitCode, String... outputs) throws Exception {
    List<String> lines = commands.remove(heading);
    assertEquals(outputs.length, lines.size(), heading);
    for (int i = 0; i < outputs.length; i++) {
      String line =
          lines
              .get(i)
              .replace("node-1:8558", cluster.nodes().httpAddressOf(1))
              .replace("node-3:8558", cluster.nodes().httpAddressOf(3))
              .replace(
                  "URL", "'" + cluster.nodes().dataDirectoryOf(1).resolveSibling("store") + "'")
              .replace("DIR1", "'" + cluster.nodes().dataDirectoryOf(1) + "'")
              .replace("DIR2", "'" + cluster.nodes().dataDirectoryOf(2) + "'")
              .replace("DIR3", "DIR")
              .replace("DIR", "'" + cluster.nodes().dataDirectoryOf(3) + "'")
              .replace(
                  "bin/tidemark",
                  "'" + String.join("' '", ForkedJava.production()) + "' " + Main.class.getName());
      Process shell = new ProcessBuilder("sh", "-c", line).redirectErrorStream(true).start();
      String output = new String(shell.getInputStream().readAllBytes(), UTF_8);
      assertEquals(exitCode, shell.waitFor(), lines.get(i) + "\n" + output);
      assertTrue(output.contains(outputs[i]), lines.get(i) + "\n" + output);
    }
  }
}
