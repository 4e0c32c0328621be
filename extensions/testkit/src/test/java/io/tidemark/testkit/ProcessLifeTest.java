package io.tidemark.testkit;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.testkit.internal.nodes.ApplicationLaunchSpec;
import io.tidemark.testkit.internal.nodes.ApplicationNodes;
import io.tidemark.testkit.internal.nodes.ConditionPoller;
import io.tidemark.testkit.internal.nodes.TestNodeSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When processes end and start again. The applications here start no node, which saves time. */
@Tag("long")
class ProcessLifeTest {
  @TempDir private Path dir;

  @Test
  void
      killing_the_test_jvm_terminates_all_node_processes_including_paused_nodes_and_child_processes()
          throws Exception {
    List<String> command = new ArrayList<>(ApplicationLaunchSpec.javaCommand());
    command.addAll(List.of("-cp", ApplicationLaunchSpec.of(Doomed.class).classPath()));
    command.addAll(List.of(Doomed.class.getName(), dir.toString()));
    Process test = new ProcessBuilder(command).redirectErrorStream(true).start();
    List<ProcessHandle> all = new ArrayList<>();
    try {
      assertTrue(test.inputReader().lines().peek(System.out::println).anyMatch("paused"::equals));
      all.addAll(test.descendants().toList());
      assertEquals(5, all.size(), "two nodes, their children, and the shell of the pause");

      test.destroyForcibly();

      await()
          .atMost(ConditionPoller.TIMEOUT)
          .until(() -> all.stream().allMatch(ProcessLifeTest::hasEnded));
    } finally {
      test.destroyForcibly();
      all.forEach(ProcessHandle::destroyForcibly);
    }
  }

  /** In a container, nobody may collect a dead process. It has no command then. */
  private static boolean hasEnded(ProcessHandle process) {
    return !process.isAlive() || process.info().command().isEmpty();
  }

  @Test
  void a_node_process_that_exits_during_startup_fails_the_start_with_its_exit_code_and_log() {
    TidemarkProcesses nodes = TidemarkProcesses.singleNode(Failing.class).withSeedNodes("shop");

    String error = assertThrows(IllegalStateException.class, nodes::start).getMessage();

    assertTrue(error.contains("Node 1 has exited with code 3"), error);
    assertTrue(error.contains("://shop@127.0.0.1:"), error);
  }

  @Test
  void a_node_process_that_dies_after_a_pause_is_restarted_but_a_stopped_process_is_not()
      throws Exception {
    ApplicationNodes nodes = startIdle(dir, 1);
    try {
      Process first = nodes.process(1);
      nodes.pause(1);
      first.descendants().forEach(ProcessHandle::destroyForcibly);
      first.destroyForcibly();
      await().atMost(ConditionPoller.TIMEOUT).until(() -> nodes.process(1) != first);
      awaitIdle(nodes, 1);
      nodes.checkNoUnexpectedExit();
      Process second = nodes.process(1);
      ProcessHandle child = second.children().findAny().orElseThrow();

      nodes.pause(1);
      nodes.stop(1);

      assertEquals(128 + 15, second.exitValue());
      await().atMost(ConditionPoller.TIMEOUT).until(() -> hasEnded(child));
      assertThrows(IllegalStateException.class, () -> nodes.process(1));
      Files.createDirectories(dir.resolve("node-1/data/logs"));
    } finally {
      nodes.close();
    }
    assertFalse(Files.exists(dir.resolve("node-1/data")));
  }

  private static ApplicationNodes startIdle(Path dir, int count) {
    ApplicationNodes nodes =
        new ApplicationNodes(
            dir, count, ApplicationLaunchSpec.of(Idle.class), TestNodeSettings.NONE);
    nodes.ids().forEach(nodes::start);
    nodes.ids().forEach(id -> awaitIdle(nodes, id));
    return nodes;
  }

  private static void awaitIdle(ApplicationNodes nodes, int id) {
    ConditionPoller.pollUntil(
        "the start", () -> nodes.outputOf(id), log -> log.text().lines().anyMatch("idle"::equals));
  }

  /** A test that never cleans up. */
  static final class Doomed {
    public static void main(String[] args) {
      startIdle(Path.of(args[0]), 2).pause(1);
      System.out.println("paused");
      while (true) {
        LockSupport.park();
      }
    }
  }

  static final class Idle {
    public static void main(String[] args) throws IOException {
      new ProcessBuilder("sleep", "600").start();
      System.out.println("idle");
      while (true) {
        LockSupport.park();
      }
    }
  }

  static final class Failing {
    public static void main(String[] args) {
      System.out.println("Cannot join " + System.getProperty("akka.cluster.seed-nodes.0"));
      System.exit(3);
    }
  }
}
