package io.tidemark.chaos;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.chaos.fault.Nemesis;
import io.tidemark.client.TidemarkAdmin;
import io.tidemark.client.TopicException;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import io.tidemark.internal.journal.directory.DirectoryIdentity;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.internal.version.RequiredFeatureLevel;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Tests compatibility with an older Tidemark build, for {@code bin/tidemark chaos --upgrade-from}.
 * While clients keep working, it restarts one node at a time to upgrade the cluster, roll it back,
 * and upgrade it again.
 *
 * <p>If this build supports a higher feature level (the cluster-wide version that enables new
 * formats and requests), the test then raises that level and checks that the older build can no
 * longer start.
 */
public final class RollingUpgrade {
  private static final long EXIT_SECONDS = 120;

  /**
   * Starts the nodes that are down, and returns whether the cluster and the workloads have recovered.
   */
  interface Recovery {
    boolean await() throws Exception;
  }

  private final String olderClassPath;
  private final Set<Integer> upgraded = new HashSet<>();
  private ProcessCluster cluster;
  private NodeProcesses nodes;
  private Recovery recovery;
  private Consumer<String> report;
  private int oldLevel;

  /**
   * Creates a test in which all nodes begin with the older build.
   *
   * @param olderClassPath the older build's class path, including its command line and benchmarks
   */
  public RollingUpgrade(String olderClassPath) {
    this.olderClassPath = olderClassPath;
  }

  /** Returns the JVM options that select a node's build. The older build's class path overrides the default, because Java uses the last {@code -cp} option. */
  List<String> jvmOptions(int id) {
    return upgraded.contains(id) ? List.of() : List.of("-cp", olderClassPath);
  }

  /**
   * Upgrades the cluster, rolls it back and upgrades it again, and then raises the feature level if this build has a higher one.
   *
   * @throws IllegalStateException if a step does not have its documented result
   */
  void play(ProcessCluster started, Nemesis nemesis, Recovery recovers, Consumer<String> reports)
      throws Exception {
    cluster = started;
    nodes = started.nodes();
    recovery = recovers;
    report = reports;
    oldLevel = await(admin().raiseFeatureLevel());
    report.accept("the older build runs at feature level " + oldLevel);
    roll(true);
    roll(false);
    roll(true);
    if (BuildVersion.CURRENT.maxLevel() > oldLevel) {
      raiseLevel();
      checkThatTheOlderBuildIsRefused(nemesis);
    }
  }

  private TidemarkAdmin admin() {
    return cluster.client().admin();
  }

  private int controller() throws Exception {
    return cluster.awaitCluster("a controller", it -> it.controllerId() >= 0).controllerId();
  }

  /**
   * Restarts all nodes with the other build. The active controller goes last, so that each build
   * gets to control brokers of the other build.
   */
  private void roll(boolean up) throws Exception {
    List<Integer> waiting =
        new ArrayList<>(IntStream.rangeClosed(1, nodes.count()).boxed().toList());
    while (!waiting.isEmpty()) {
      int controller = controller();
      Integer id = waiting.stream().filter(it -> it != controller).findFirst().orElse(controller);
      waiting.remove(id);
      restart(id, up);
      // On a busy host, the first node may win an election as soon as it has started.
      for (int i = 0; waiting.size() == nodes.count() - 1 && controller() == id; i++) {
        require(i < 3, "node " + id + " became the controller after each start");
        restart(id, up);
      }
      report.accept(
          "the controller runs the %s build; nodes %s run the newer one"
              .formatted(upgraded.contains(controller()) ? "newer" : "older", upgraded));
      checkThatTheLevelHolds();
    }
  }

  private void restart(int id, boolean up) throws Exception {
    stop(id, up);
    require(recovery.await(), "the cluster has not recovered from the restart of node " + id);
  }

  private void stop(int id, boolean up) throws InterruptedException {
    report.accept("node %s changes to the %s build".formatted(id, up ? "newer" : "older"));
    nodes.stop(id);
    choose(id, up);
  }

  private void choose(int id, boolean up) {
    if (up) {
      upgraded.add(id);
    } else {
      upgraded.remove(id);
    }
  }

  /** Checks that the cluster rejects a request that needs a higher feature level, and does not raise the level while the nodes run different builds. */
  private void checkThatTheLevelHolds() throws Exception {
    if (RequiredFeatureLevel.of(ControllerRequest.AlterSettings.pauseMoves(true)) > oldLevel) {
      requireTooEarly(admin().pauseMoves());
    }
    boolean isMixed = !upgraded.isEmpty() && upgraded.size() < nodes.count();
    if (isMixed && BuildVersion.CURRENT.maxLevel() > oldLevel) {
      requireTooEarly(admin().raiseFeatureLevel());
    }
  }

  private void requireTooEarly(CompletionStage<?> call) throws Exception {
    try {
      await(call);
      require(false, "a request has succeeded before its feature level");
    } catch (TopicException e) {
      require(e.error() == ErrorCode.UNSUPPORTED_VERSION, "an unexpected refusal: " + e);
      report.accept("  too early: " + e.getMessage());
    }
  }

  private void raiseLevel() throws Exception {
    int level = await(admin().raiseFeatureLevel());
    require(
        level == BuildVersion.CURRENT.maxLevel(), "the feature level has risen only to " + level);
    await(admin().pauseMoves());
    await(admin().resumeMoves());
    report.accept("the feature level is " + level);
    cluster.awaitCluster("the level on disk", any -> storedLevel(1) == level);
  }

  private int storedLevel(int id) {
    try {
      return DirectoryIdentity.read(nodes.dataOf(id)).level().number();
    } catch (IOException e) {
      throw new IllegalStateException("cannot read the directory of node " + id, e);
    }
  }

  /**
   * Checks that the older build exits both on its upgraded data directory and, with an empty
   * directory, when it contacts the cluster.
   */
  private void checkThatTheOlderBuildIsRefused(Nemesis nemesis) throws Exception {
    Path data = nodes.dataOf(1);
    stop(1, false);
    Map<Path, String> before = filesIn(data);
    requireRefusal(1, "the storage directory");
    require(before.equals(filesIn(data)), "the refused build has changed files in " + data);

    Path aside = Files.move(data, data.resolveSibling("data-aside"));
    requireRefusal(1, "the cluster");
    TemporaryDirectories.delete(data);
    Files.move(aside, data);
    nemesis.excuseShutdown(1);
    choose(1, true);
    require(recovery.await(), "the cluster has not recovered after the refusals");
  }

  /**
   * Starts a node with the older build, and checks that it exits and logs that the feature level is too high.
   *
   * @param owner what the log must name as having the higher level, such as "the cluster"
   */
  private void requireRefusal(int id, String owner) throws Exception {
    nodes.start(id);
    Process process = nodes.process(id);
    boolean hasEnded = process.waitFor(EXIT_SECONDS, TimeUnit.SECONDS);
    nodes.kill(id);
    require(hasEnded && process.exitValue() == 1, "the older build did not exit with code 1");
    String last =
        Files.readAllLines(nodes.logOf(id)).stream()
            .filter(it -> it.contains("but " + owner) && it.contains("Run Tidemark"))
            .reduce("", (earlier, later) -> later);
    require(!last.isEmpty(), "the older build does not say why it exited");
    report.accept("  refused: " + last);
  }

  private static Map<Path, String> filesIn(Path directory) throws IOException {
    Map<Path, String> files = new HashMap<>();
    try (Stream<Path> all = Files.walk(directory)) {
      for (Path file : all.toList()) {
        files.put(file, Files.size(file) + " " + Files.getLastModifiedTime(file));
      }
    }
    return files;
  }

  private static void require(boolean holds, String problem) {
    if (!holds) {
      throw new IllegalStateException(problem);
    }
  }
}
