package io.tidemark.testkit.internal.nodes;

import static java.util.Objects.requireNonNull;

import akka.actor.Address;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.internal.channel.handshake.PortKind;
import io.tidemark.internal.settings.SettingNameValidator;
import io.tidemark.testkit.internal.faults.NodeFaults;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the application under test as a cluster with one JVM per node, on behalf of the public test
 * kit {@code TidemarkProcesses}. This class is thread-safe.
 *
 * <p>It gives each node its ID, ports and storage directory through system properties, and installs
 * a Java agent through which the test injects faults such as network partitions. Like a process
 * supervisor in production, it restarts a node that the split-brain resolver may have downed after
 * an injected fault. Any other exit that the test has not requested makes {@link
 * #checkNoUnexpectedExit} fail.
 */
public final class ApplicationNodes {
  public static final String HOST = "127.0.0.1";

  private static final int MAX_VOTERS = 3;

  /** The exit code of a node that was downed. */
  private static final int DOWNED_EXIT_CODE = 255;

  private final NodeProcesses processes;
  private final List<Integer> ids = new CopyOnWriteArrayList<>();

  /**
   * The application's own ports, ordered by node ID and then as in {@link
   * ApplicationLaunchSpec#ports}.
   */
  private final List<Integer> applicationPorts = new CopyOnWriteArrayList<>();

  private final List<NodeFaults> faults = new CopyOnWriteArrayList<>();
  private final Map<Integer, NodeProcessOutput> outputs = new HashMap<>();

  /**
   * The nodes that were running during a network partition, a pause or the loss of the majority.
   * The split-brain resolver may down them, so they are restarted if they exit.
   */
  private final Set<Integer> mayBeDowned = new HashSet<>();

  // Changes to these two fields take effect when a node next starts.
  private volatile ApplicationLaunchSpec launchSpec;
  private volatile TestNodeSettings settings;

  /**
   * Receives the ID of each downed node before it is restarted. If this listener is set, the exit
   * code decides which nodes are restarted, instead of {@link #mayBeDowned}.
   */
  private volatile @Nullable IntConsumer onDowned;

  public ApplicationNodes(
      Path dir, int count, ApplicationLaunchSpec launchSpec, TestNodeSettings settings) {
    this.launchSpec = launchSpec;
    this.settings = settings;
    this.processes =
        new NodeProcesses(
            dir,
            0,
            new NodeProcesses.Launch(
                ApplicationLaunchSpec.javaCommand(), launchSpec.main(), this::jvmOptionsOf));
    IntStream.range(0, count).forEach(it -> addNode());
  }

  public ApplicationLaunchSpec launchSpec() {
    return launchSpec;
  }

  public TestNodeSettings settings() {
    return settings;
  }

  /**
   * Puts another release of the application first on each node's class path, from its next start.
   */
  public void useRelease(Path... classPath) {
    launchSpec = launchSpec.withRelease(classPath);
  }

  /** Replaces the settings that each node gets from its next start. */
  public void useSettings(TestNodeSettings newSettings) {
    settings = newSettings;
  }

  /**
   * From now on, restarts each node whose exit code says that it was downed, after passing its ID
   * to the listener.
   */
  public void restartWhenDowned(IntConsumer listener) {
    onDowned = listener;
  }

  /** Adds a node without starting it, and returns its ID. */
  public synchronized int addNode() {
    int id = processes.addNode();
    applicationPorts.addAll(FreePorts.find(launchSpec.ports().size()));
    faults.add(
        new NodeFaults(processes.directoryOf(id).resolve("agent"))
            .withNetworkFaults()
            .withHaltOnParentExit());
    ids.add(id);
    return id;
  }

  /** Kills the node if it is running, deletes its data, and removes it from {@link #ids}. */
  public synchronized void removeNode(int id) {
    killAndDeleteData(List.of(id));
    ids.remove(Integer.valueOf(id));
  }

  /**
   * Returns the node's JVM options, which include its settings as system properties. It throws if
   * the test overrides a setting that the test kit manages, such as a port.
   */
  private List<String> jvmOptionsOf(int id) {
    Map<String, Object> managedSettings = new HashMap<>();
    managedSettings.put("tidemark.broker.id", id);
    managedSettings.put("tidemark.storage.directory", processes.dataDirectoryOf(id).toString());
    managedSettings.put(
        "tidemark.controller.voters",
        ids.stream().limit(MAX_VOTERS).map(it -> HOST + ":" + processes.arteryPortOf(it)).toList());
    managedSettings.put("akka.remote.artery.canonical.hostname", HOST);
    managedSettings.put("akka.remote.artery.canonical.port", processes.arteryPortOf(id));
    launchSpec.ports().forEach(setting -> managedSettings.put(setting, port(id, setting)));
    if (launchSpec.seedSystem() != null) {
      managedSettings.put(
          "akka.cluster.seed-nodes",
          ids.stream()
              .map(
                  seedId ->
                      new Address(
                              "akka", launchSpec.seedSystem(), HOST, processes.arteryPortOf(seedId))
                          .toString())
              .toList());
    }
    Config testSettings =
        settings
            .forNode(id)
            .withFallback(ConfigFactory.parseMap(Map.of("tidemark.broker.rack", "rack-" + id)))
            .resolve();
    for (String setting :
        Stream.concat(
                managedSettings.keySet().stream(),
                Stream.of(PortKind.values()).map(PortKind::settingPath))
            .toList()) {
      if (testSettings.hasPath(setting)) {
        throw new IllegalArgumentException(
            "The test kit sets " + setting + " for each node; remove it from withSettings");
      }
    }
    if (testSettings.hasPath("akka.library-extensions")) {
      throw new IllegalArgumentException(
          "withSettings cannot add to akka.library-extensions, because it becomes system properties,"
              + " which would replace Akka's own list. Move Tidemark's includes to application.conf");
    }
    // Validate the names here, because the node ignores unknown system properties and would hide a
    // typo.
    SettingNameValidator.check(testSettings);
    List<String> options = new ArrayList<>(faults(id).jvmOptions());
    options.addAll(List.of("-cp", launchSpec.classPath()));
    options.addAll(
        ApplicationLaunchSpec.toSystemProperties(
            ConfigFactory.parseMap(managedSettings).withFallback(testSettings)));
    // Keep the node running after an OutOfMemoryError, so that a handler that allocates an
    // oversized array fails only its own request.
    options.add("-XX:-ExitOnOutOfMemoryError");
    options.addAll(launchSpec.jvmOptions());
    return options;
  }

  public int port(int id, String setting) {
    int index = launchSpec.ports().indexOf(setting);
    if (index < 0) {
      throw new IllegalArgumentException(
          "%s has no port; add withPort(\"%s\"). These have one: %s"
              .formatted(setting, setting, launchSpec.ports()));
    }
    return applicationPorts.get((id - 1) * launchSpec.ports().size() + index);
  }

  public List<Integer> applicationPortsOf(int id) {
    return launchSpec.ports().stream().map(setting -> port(id, setting)).toList();
  }

  public List<Integer> ids() {
    return List.copyOf(ids);
  }

  public List<String> clientAddresses() {
    return ids.stream().map(id -> HOST + ":" + processes.portOf(id, PortKind.CLIENT)).toList();
  }

  public NodeFaults faults(int id) {
    return faults.get(id - 1);
  }

  public synchronized NodeProcessOutput outputOf(int id) {
    return requireNonNull(outputs.get(id), "a node has output only after its first start");
  }

  /** Starts the node, unless it is already running. */
  public synchronized void start(int id) {
    if (isAlive(id)) {
      return;
    }
    mayBeDowned.remove(id);
    outputs.put(id, NodeProcessOutput.atEndOf(processes.logFileOf(id)));
    try {
      processes.start(id, launchSpec.arguments().apply(id));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start node " + id, e);
    }
    // Use a new thread to avoid a deadlock. The common pool reports process exits, so it must not
    // block on this object's lock, whose holder may be waiting for an exit.
    process(id)
        .onExit()
        .thenRunAsync(
            this::restartDownedNodes, task -> new Thread(task, "tidemark-supervisor").start());
  }

  private synchronized void restartDownedNodes() {
    IntConsumer listener = onDowned;
    for (int id : ids) {
      if (hasExitedByItself(id) && shouldRestart(id)) {
        if (listener != null) {
          listener.accept(id);
        }
        start(id);
      }
    }
  }

  /** Returns whether a node that has exited counts as downed, and must therefore be restarted. */
  private boolean shouldRestart(int id) {
    return onDowned == null
        ? mayBeDowned.contains(id)
        : process(id).exitValue() == DOWNED_EXIT_CODE;
  }

  private boolean isAlive(int id) {
    Process process = processes.process(id);
    return process != null && process.isAlive();
  }

  private boolean hasExitedByItself(int id) {
    Process process = processes.process(id);
    return process != null && !process.isAlive();
  }

  /** Returns whether the node's process is running and is not paused. */
  public synchronized boolean canRespond(int id) {
    return isAlive(id) && !processes.isPaused(id);
  }

  /** Throws if a node has exited unexpectedly and will not be restarted. */
  public synchronized void checkNoUnexpectedExit() {
    for (int id : ids) {
      if (hasExitedByItself(id) && !shouldRestart(id)) {
        throw new IllegalStateException(
            "Node %s has exited with code %s. See %s"
                .formatted(id, process(id).exitValue(), outputOf(id)));
      }
    }
  }

  /** Returns the node's process, or throws if the test has killed or stopped the node. */
  public synchronized Process process(int id) {
    Process process = processes.process(id);
    if (process == null) {
      throw new IllegalStateException("Node " + id + " does not run; call restart first");
    }
    return process;
  }

  public synchronized void kill(int id) {
    List<ProcessHandle> children = process(id).descendants().toList();
    try {
      processes.kill(id);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      children.forEach(ProcessHandle::destroyForcibly);
    }
    // Without a majority, the split-brain resolver may down the surviving nodes.
    if (2 * ids.stream().filter(this::isAlive).count() <= ids.size()) {
      expectDowning();
    }
  }

  /**
   * Shuts the node down gracefully. If it has not exited after a minute, this method kills it and
   * throws.
   */
  public synchronized void stop(int id) {
    List<ProcessHandle> children = process(id).descendants().toList();
    // A paused process could not react to SIGTERM.
    processes.resume(id);
    Process process = processes.beginStop(id);
    process
        .onExit()
        .completeOnTimeout(process, ConditionPoller.TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        .join();
    boolean timedOut = process.isAlive();
    process.destroyForcibly().onExit().join();
    children.forEach(ProcessHandle::destroyForcibly);
    if (timedOut) {
      throw new IllegalStateException(
          "Node %s did not exit within %s s after SIGTERM, and was killed. See %s"
              .formatted(id, ConditionPoller.TIMEOUT.toSeconds(), outputOf(id)));
    }
  }

  public synchronized void pause(int id) {
    process(id);
    expectDowning();
    try {
      processes.pause(id);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot pause node " + id + "; a pause needs sh", e);
    }
  }

  public synchronized void resume(int id) {
    processes.resume(id);
  }

  public synchronized void disconnect(int firstId, int secondId) {
    expectDowning();
    faults(firstId).blockTrafficTo(portsOf(firstId), faults(secondId), portsOf(secondId));
    faults(secondId).blockTrafficTo(portsOf(secondId), faults(firstId), portsOf(firstId));
  }

  /** Notes that any running node may now be downed, so that its exit does not fail the test. */
  private void expectDowning() {
    ids.stream().filter(this::isAlive).forEach(mayBeDowned::add);
  }

  private List<Integer> portsOf(int id) {
    return Stream.concat(processes.portsOf(id).stream(), applicationPortsOf(id).stream()).toList();
  }

  /** Kills the nodes and deletes their storage directories, but keeps their console output. */
  public synchronized void killAndDeleteData(List<Integer> nodeIds) {
    nodeIds.stream().filter(id -> processes.process(id) != null).forEach(this::kill);
    nodeIds.forEach(id -> TestDirectory.deleteRecursively(processes.dataDirectoryOf(id)));
  }

  public synchronized void close() {
    killAndDeleteData(ids);
    processes.killAllAndClose();
  }
}
