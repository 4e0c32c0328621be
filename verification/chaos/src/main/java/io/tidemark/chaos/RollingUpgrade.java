package io.tidemark.chaos;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.chaos.fault.Nemesis;
import io.tidemark.client.TidemarkAdmin;
import io.tidemark.client.TopicException;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.storage.directory.DirectoryIdentity;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.internal.version.RequiredFeatureLevel;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Tests compatibility with an older Tidemark build, for {@code bin/tidemark chaos --upgrade-from}.
 * While clients keep working, it restarts one node at a time to upgrade the cluster, roll it back,
 * and upgrade it again. If the two builds cannot talk to each other, each of these passes through
 * an intermediate build that can talk to both.
 *
 * <p>If this build supports a higher feature level (the cluster-wide version that enables new
 * formats and requests), the test then raises that level and checks that the older build can no
 * longer start.
 */
public final class RollingUpgrade {
  private static final long EXIT_TIMEOUT_SECONDS = 120;

  /**
   * Starts the nodes that are down, and returns whether the cluster and the workloads have
   * recovered.
   */
  interface Recovery {
    boolean await() throws Exception;
  }

  private enum Build {
    OLDER,
    INTERMEDIATE,
    NEWER;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private final String olderClassPath;
  private final String intermediateClassPath;
  private final Map<Integer, Build> buildsByNode = new TreeMap<>();
  private ProcessCluster cluster;
  private NodeProcesses nodes;
  private Recovery recovery;
  private Consumer<String> report;
  private int oldLevel;

  /**
   * Creates a test in which all nodes begin with the older build.
   *
   * @param olderClassPath the older build's class path, including its command line and benchmarks
   * @param intermediateClassPath the same for the intermediate build, or null if none is needed
   */
  public RollingUpgrade(String olderClassPath, String intermediateClassPath) {
    this.intermediateClassPath = intermediateClassPath;
    this.olderClassPath = olderClassPath;
  }

  /**
   * Returns the JVM options that select a node's build. The older build's class path overrides the
   * default, because Java uses the last {@code -cp} option.
   */
  List<String> jvmOptions(int id) {
    return switch (buildOf(id)) {
      case OLDER -> List.of("-cp", olderClassPath);
      case INTERMEDIATE -> List.of("-cp", intermediateClassPath);
      case NEWER -> List.of();
    };
  }

  private Build buildOf(int id) {
    return buildsByNode.getOrDefault(id, Build.OLDER);
  }

  /**
   * Upgrades the cluster, rolls it back and upgrades it again, and then raises the feature level if
   * this build has a higher one.
   *
   * @throws IllegalStateException if a step does not have its documented result
   */
  void run(
      ProcessCluster startedCluster,
      Nemesis nemesis,
      Recovery recoveryCheck,
      Consumer<String> reporter)
      throws Exception {
    cluster = startedCluster;
    nodes = startedCluster.nodes();
    recovery = recoveryCheck;
    report = reporter;
    oldLevel = await(admin().raiseFeatureLevel());
    report.accept("the older build runs at feature level " + oldLevel);
    for (Build build : List.of(Build.NEWER, Build.OLDER, Build.NEWER)) {
      if (intermediateClassPath != null) {
        restartAllNodes(Build.INTERMEDIATE);
      }
      restartAllNodes(build);
    }
    if (BuildVersion.CURRENT.maxLevel() > oldLevel) {
      raiseFeatureLevel();
      checkOlderBuildIsRejected(nemesis);
    }
  }

  private TidemarkAdmin admin() {
    return cluster.client().admin();
  }

  private int awaitControllerId() throws Exception {
    return cluster.awaitCluster("a controller", it -> it.controllerId() >= 0).controllerId();
  }

  /**
   * Restarts all nodes with another build. The active controller goes last, so that each build gets
   * to control brokers of the other build.
   */
  private void restartAllNodes(Build build) throws Exception {
    List<Integer> remainingNodes =
        new ArrayList<>(IntStream.rangeClosed(1, nodes.count()).boxed().toList());
    while (!remainingNodes.isEmpty()) {
      int controller = awaitControllerId();
      Integer id =
          remainingNodes.stream().filter(it -> it != controller).findFirst().orElse(controller);
      remainingNodes.remove(id);
      restart(id, build);
      // On a busy host, the first node may win an election as soon as it has started.
      for (int i = 0;
          remainingNodes.size() == nodes.count() - 1 && awaitControllerId() == id;
          i++) {
        require(i < 3, "node " + id + " became the controller after each start");
        restart(id, build);
      }
      report.accept("the controller runs the %s build".formatted(buildOf(awaitControllerId())));
      checkFeatureLevelIsEnforced();
    }
  }

  private void restart(int id, Build build) throws Exception {
    stopAndSelectBuild(id, build);
    require(recovery.await(), "the cluster has not recovered from the restart of node " + id);
  }

  private void stopAndSelectBuild(int id, Build build) throws InterruptedException {
    report.accept("node %s changes to the %s build".formatted(id, build));
    nodes.stop(id);
    buildsByNode.put(id, build);
  }

  /**
   * Checks that the cluster rejects a request that needs a higher feature level, and does not raise
   * the level while some nodes still run the older build.
   */
  private void checkFeatureLevelIsEnforced() throws Exception {
    // UpgradeTest assigns this request to the level that it adds to a copy of the sources.
    if (RequiredFeatureLevel.of(ControllerRequest.AlterSettings.pauseMoves(true)) > oldLevel) {
      requireUnsupportedVersion(admin().pauseMoves());
    }
    long olderNodes =
        IntStream.rangeClosed(1, nodes.count()).filter(id -> buildOf(id) == Build.OLDER).count();
    boolean isMixed = olderNodes > 0 && olderNodes < nodes.count();
    if (isMixed && BuildVersion.CURRENT.maxLevel() > oldLevel) {
      requireUnsupportedVersion(admin().raiseFeatureLevel());
    }
  }

  private void requireUnsupportedVersion(CompletionStage<?> response) throws Exception {
    try {
      await(response);
      require(false, "a request has succeeded before its feature level");
    } catch (TopicException e) {
      require(e.error() == ErrorCode.UNSUPPORTED_VERSION, "an unexpected refusal: " + e);
      report.accept("  too early: " + e.getMessage());
    }
  }

  private void raiseFeatureLevel() throws Exception {
    int level = await(admin().raiseFeatureLevel());
    require(
        level == BuildVersion.CURRENT.maxLevel(), "the feature level has risen only to " + level);
    await(admin().pauseMoves());
    await(admin().resumeMoves());
    report.accept("the feature level is " + level);
    cluster.awaitCluster("the level on disk", any -> readStoredFeatureLevel(1) == level);
  }

  private int readStoredFeatureLevel(int id) {
    try {
      return DirectoryIdentity.read(nodes.dataDirectoryOf(id)).level().number();
    } catch (IOException e) {
      throw new IllegalStateException("cannot read the directory of node " + id, e);
    }
  }

  /**
   * Checks that the older build exits both on its upgraded data directory and, with an empty
   * directory, when it contacts the cluster, provided that it can talk to the newer build.
   */
  private void checkOlderBuildIsRejected(Nemesis nemesis) throws Exception {
    Path data = nodes.dataDirectoryOf(1);
    stopAndSelectBuild(1, Build.OLDER);
    Map<Path, String> filesBefore = readFileSizesAndTimes(data);
    requireStartRejected(1, "the storage directory");
    require(
        filesBefore.equals(readFileSizesAndTimes(data)),
        "the refused build has changed files in " + data);

    if (intermediateClassPath == null) {
      Path movedData = Files.move(data, data.resolveSibling("data-aside"));
      requireStartRejected(1, "the cluster");
      TemporaryDirectories.delete(data);
      Files.move(movedData, data);
    }
    nemesis.ignoreShutdown(1);
    buildsByNode.put(1, Build.NEWER);
    require(recovery.await(), "the cluster has not recovered after the refusals");
  }

  /**
   * Starts a node with the older build, and checks that it exits and logs that the feature level is
   * too high.
   *
   * @param levelSource what the log must name as having the higher level, such as "the cluster"
   */
  private void requireStartRejected(int id, String levelSource) throws Exception {
    nodes.start(id);
    Process process = nodes.process(id);
    boolean hasExited = process.waitFor(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    nodes.kill(id);
    require(hasExited && process.exitValue() == 1, "the older build did not exit with code 1");
    String errorLine =
        Files.readAllLines(nodes.logFileOf(id)).stream()
            .filter(it -> it.contains("but " + levelSource) && it.contains("Run Tidemark"))
            .reduce("", (earlier, later) -> later);
    require(!errorLine.isEmpty(), "the older build does not say why it exited");
    report.accept("  refused: " + errorLine);
  }

  private static Map<Path, String> readFileSizesAndTimes(Path directory) throws IOException {
    Map<Path, String> files = new HashMap<>();
    try (Stream<Path> all = Files.walk(directory)) {
      for (Path file : all.toList()) {
        files.put(file, Files.size(file) + " " + Files.getLastModifiedTime(file));
      }
    }
    return files;
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalStateException(problem);
    }
  }
}
