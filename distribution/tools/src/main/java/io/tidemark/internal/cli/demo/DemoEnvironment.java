package io.tidemark.internal.cli.demo;

import io.tidemark.internal.cli.console.ProgressBar;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Owns the directory and the node processes of {@code tidemark demo}, and stops the processes when
 * the demo ends, even by Ctrl-C. It also deletes the directory, unless the user chose it with
 * {@code --dir}. After a failure, the nodes' console output is kept for diagnosis.
 */
public final class DemoEnvironment {
  private final Path dir;
  private final boolean isTemporary;
  private final ProgressBar progress = ProgressBar.onStandardError();
  private final AtomicBoolean cleanupStarted = new AtomicBoolean();
  private volatile @Nullable NodeProcesses nodes;
  private volatile @Nullable ProcessCluster cluster;

  /**
   * Creates the directory for the nodes' data.
   *
   * @param dir a directory that is kept; null for a temporary one
   */
  public DemoEnvironment(@Nullable Path dir) throws IOException {
    this.isTemporary = dir == null;
    if (dir == null) {
      this.dir = Files.createTempDirectory("tidemark-demo");
    } else {
      this.dir = Files.createDirectories(dir.toAbsolutePath());
    }
  }

  /** Runs the demo, and then stops its nodes. */
  public <T> T run(Callable<T> demo) throws Exception {
    Thread shutdownHook = new Thread(this::cleanUp, "demo-clean-up");
    Runtime.getRuntime().addShutdownHook(shutdownHook);
    try {
      return demo.call();
    } catch (Exception e) {
      if (cleanupStarted.get()) {
        // After Ctrl-C, the shutdown hook stops the nodes, which caused this exception. Wait for
        // the JVM to exit instead of reporting it.
        new CountDownLatch(1).await();
      }
      keepConsoleOutput();
      throw e;
    } finally {
      cleanUp();
    }
  }

  ProgressBar progress() {
    return progress;
  }

  /** Sets up the nodes without starting them, so that the caller can configure them first. */
  NodeProcesses prepareNodes(int count, NodeProcesses.Launch launch) {
    nodes = new NodeProcesses(dir, count, launch);
    nodes.withStandaloneTuning();
    return nodes;
  }

  /** Starts the prepared nodes, and waits until all of them have joined. */
  ProcessCluster startNodes() throws Exception {
    if (nodes == null) {
      throw new IllegalStateException("the nodes must be prepared before they are started");
    }
    progress.show("nodes up", 0, nodes.count());
    cluster = new ProcessCluster(nodes, progress);
    cluster.awaitNodes();
    return cluster;
  }

  /**
   * Returns the options for a node's JVM, in a list that the caller may extend.
   *
   * @param isPreferredController whether the node stands for election first, and so tends to be the
   *     controller
   */
  static List<String> jvmOptions(boolean isPreferredController) {
    // The demo's nodes run so briefly that the optimizing compiler costs more time than it saves.
    List<String> options =
        new ArrayList<>(List.of("-Xms128m", "-Xmx512m", "-XX:TieredStopAtLevel=1"));
    // These options speed up JVM startup, which takes most of the demo's time. Unrecognized options
    // are ignored, because transparent huge pages exist only on Linux.
    options.addAll(List.of("-XX:+IgnoreUnrecognizedVMOptions", "-XX:+UseTransparentHugePages"));
    options.addAll(List.of("-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote"));
    options.add(
        "-Dtidemark.controller.election-timeout=" + (isPreferredController ? 250 : 500) + "ms");
    // The JVM refuses to start if two garbage collectors are selected.
    if (!NodeProcesses.selectsGarbageCollector(System.getenv("JDK_JAVA_OPTIONS"))) {
      options.add("-XX:+UseSerialGC");
    }
    return options;
  }

  /**
   * Copies the nodes' console output out of a temporary directory, so that it survives the cleanup.
   */
  void keepConsoleOutput() throws IOException {
    if (!isTemporary || nodes == null) {
      return;
    }
    Path outputDirectory = Files.createTempDirectory("tidemark-demo-logs");
    for (int id = 1; id <= nodes.count(); id++) {
      if (Files.exists(nodes.logFileOf(id))) {
        Files.copy(nodes.logFileOf(id), outputDirectory.resolve("node-" + id + ".log"));
      }
    }
    progress.printMessage("the nodes' logs are kept in " + outputDirectory);
  }

  /**
   * Stops the client and the nodes, and deletes a temporary directory. Only the first call has an
   * effect.
   */
  private void cleanUp() {
    if (!cleanupStarted.compareAndSet(false, true)) {
      return;
    }
    if (cluster != null) {
      cluster.system().terminate();
    }
    if (nodes != null && isTemporary) {
      nodes.killAllAndClose();
    } else if (nodes != null) {
      nodes.close();
    }
    if (isTemporary) {
      try {
        TemporaryDirectories.delete(dir);
      } catch (IOException e) {
        progress.printMessage("cannot remove " + dir + ": " + e);
      }
    }
  }
}
