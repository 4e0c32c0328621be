package io.tidemark.testkit;

import static java.util.Objects.requireNonNull;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.annotation.ApiMayChange;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.TidemarkClient;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.testkit.internal.nodes.ApplicationLaunchSpec;
import io.tidemark.testkit.internal.nodes.ApplicationNodes;
import io.tidemark.testkit.internal.nodes.ConditionPoller;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import io.tidemark.testkit.internal.nodes.NodeProcessOutput;
import io.tidemark.testkit.internal.nodes.TestNodeSettings;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs an application's main class in one JVM per node, with the test's class path, so that a test
 * can kill, freeze and disconnect real processes. It requires Linux or macOS.
 *
 * <pre>{@code
 * TidemarkProcesses.threeNodes(Shop.class).withPort("shop.port")
 * }</pre>
 *
 * <p>The application must load its settings with {@code ConfigFactory.load}, because each node
 * receives its ID, rack, directory, addresses and voters as system properties. The nodes' output is
 * kept in {@code target/tidemark-processes}. The processes exit with the test's JVM, even if that
 * JVM is killed. Each {@code with} method returns a new cluster that has not been started.
 *
 * <p>Once the test has partitioned the network, frozen a node with {@link #pause}, or killed at
 * least half of the nodes, the split brain resolver may down any node that was running at that
 * time. If such a node exits, it is restarted automatically. After any other unexpected exit,
 * methods that wait for the cluster, such as {@link #awaitReady}, fail and show the end of the
 * node's log.
 */
@ApiMayChange
public final class TidemarkProcesses extends TestCluster {
  /**
   * How long a node may take to become ready. It is generous, because several JVMs start at the
   * same time, perhaps on a busy host.
   */
  static final Duration START_TIMEOUT = Duration.ofMinutes(3);

  private final ApplicationLaunchSpec launchSpec;
  private final TestNodeSettings settings;

  private volatile @Nullable ApplicationNodes nodes;
  private @Nullable ActorSystem<Void> system;
  private @Nullable TidemarkClient client;

  TidemarkProcesses(int nodeCount, ApplicationLaunchSpec launchSpec, TestNodeSettings settings) {
    super(nodeCount);
    this.launchSpec = launchSpec;
    this.settings = settings;
  }

  /**
   * Creates a cluster of three processes, without starting it.
   *
   * @param main the class with the {@code main} method; for a Scala object, pass its {@code
   *     getClass}
   */
  public static TidemarkProcesses threeNodes(Class<?> main) {
    return new TidemarkProcesses(3, ApplicationLaunchSpec.of(main), TestNodeSettings.NONE);
  }

  /**
   * Creates a cluster of one process, without starting it. See {@link #threeNodes} for the main
   * class.
   */
  public static TidemarkProcesses singleNode(Class<?> main) {
    return new TidemarkProcesses(1, ApplicationLaunchSpec.of(main), TestNodeSettings.NONE);
  }

  /**
   * Assigns each node a free port for the application's own use, and passes it as the given setting
   * and system property. A node counts as ready only once this port accepts connections on
   * 127.0.0.1. Network partitions also apply to this port.
   */
  public TidemarkProcesses withPort(String setting) {
    return withLaunchSpec(launchSpec.plusPort(setting));
  }

  /**
   * Assigns each node a management port, which the application must open. A node counts as ready
   * only once its {@code /ready} check succeeds, for which the application must call {@code
   * Tidemark.markApplicationStarted}.
   */
  public TidemarkProcesses withManagement() {
    return withPort(ManagementHttpClient.PORT_SETTING)
        .withSettings("akka.management.http.hostname = " + ApplicationNodes.HOST);
  }

  /**
   * Starts the nodes with a different release, whose jars and directories precede the test's class
   * path.
   */
  public TidemarkProcesses withRelease(Path... classPath) {
    return withLaunchSpec(launchSpec.withRelease(classPath));
  }

  /**
   * Sets {@code akka.cluster.seed-nodes} for an application whose actor system has the given name.
   */
  public TidemarkProcesses withSeedNodes(String systemName) {
    return withLaunchSpec(launchSpec.withSeedSystem(requireNonNull(systemName, "systemName")));
  }

  /** Sets a function that returns the arguments of {@code main} for each node ID. */
  public TidemarkProcesses withArguments(IntFunction<List<String>> ofNode) {
    return withLaunchSpec(launchSpec.withArguments(requireNonNull(ofNode, "ofNode")));
  }

  /** Adds options for every node's JVM, such as {@code -Xmx256m}. */
  public TidemarkProcesses withJvmOptions(String... options) {
    return withLaunchSpec(launchSpec.plusJvmOptions(options));
  }

  /**
   * Overrides the application's settings on all nodes and in {@link #system}. The settings are
   * passed as system properties, so they cannot contain empty lists or quoted keys with dots.
   *
   * @param settings HOCON text, as in {@code application.conf}
   */
  public TidemarkProcesses withSettings(String settings) {
    return new TidemarkProcesses(initialNodeCount, launchSpec, this.settings.plus(settings));
  }

  /**
   * Overrides the application's settings separately for each node ID. These settings take
   * precedence over those of {@link #withSettings(String)}, and have the same restrictions.
   */
  public TidemarkProcesses withSettings(IntFunction<String> settingsByNode) {
    return new TidemarkProcesses(initialNodeCount, launchSpec, settings.plus(settingsByNode));
  }

  private TidemarkProcesses withLaunchSpec(ApplicationLaunchSpec newLaunchSpec) {
    return new TidemarkProcesses(initialNodeCount, newLaunchSpec, settings);
  }

  @Override
  public TidemarkProcesses start() {
    if (nodes != null) {
      throw new IllegalStateException(
          "the processes are already running; close them before the next start");
    }
    ApplicationNodes startedNodes =
        new ApplicationNodes(createRunDirectory(), initialNodeCount, launchSpec, settings);
    nodes = startedNodes;
    try {
      startedNodes.ids().forEach(startedNodes::start);
      startedNodes.ids().forEach(this::awaitReady);
    } catch (RuntimeException e) {
      close();
      throw e;
    }
    return this;
  }

  private Path createRunDirectory() {
    try {
      Path parentDirectory = Files.createDirectories(Path.of("target", "tidemark-processes"));
      return Files.createTempDirectory(parentDirectory, launchSpec.main().getSimpleName() + "-")
          .toAbsolutePath();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public synchronized void close() {
    ApplicationNodes startedNodes = nodes;
    ActorSystem<Void> clientSystem = system;
    nodes = null;
    system = null;
    client = null;
    if (clientSystem != null) {
      clientSystem.terminate();
    }
    if (startedNodes != null) {
      startedNodes.close();
    }
    if (clientSystem != null) {
      InProcessNodes.await(ForeignStages.detachInline(clientSystem.getWhenTerminated()));
    }
  }

  ApplicationNodes nodes() {
    ApplicationNodes startedNodes = nodes;
    if (startedNodes == null) {
      throw new IllegalStateException(
          "the processes are not running: they were not started, or have been closed");
    }
    return startedNodes;
  }

  @Override
  public synchronized ActorSystem<Void> system() {
    nodes();
    if (system == null) {
      Config config =
          ConfigFactory.parseString("akka.actor.provider = local")
              .withFallback(InProcessNodes.clientConfig(settings.common()));
      system = ActorSystem.create(Behaviors.empty(), "test", config.resolve());
    }
    return system;
  }

  @Override
  public synchronized TidemarkClient client() {
    if (client == null) {
      client = TidemarkClient.connect(system(), addresses());
    }
    return client;
  }

  /**
   * Makes the next call of {@link #client} create a new client, after nodes were added or restored.
   */
  synchronized void resetClient() {
    client = null;
  }

  boolean hasManagement() {
    return launchSpec.ports().contains(ManagementHttpClient.PORT_SETTING);
  }

  ManagementHttpClient managementClient(int id) {
    return new ManagementHttpClient(port(id, ManagementHttpClient.PORT_SETTING));
  }

  @Override
  public List<Integer> ids() {
    return nodes().ids();
  }

  @Override
  public List<String> addresses() {
    return nodes().clientAddresses();
  }

  /**
   * Returns the port that a node was assigned for a setting. It stays the same after a restart.
   *
   * @throws IllegalArgumentException if the setting was not passed to {@link #withPort}
   */
  public int port(int id, String setting) {
    return nodes().port(checkNodeId(id), setting);
  }

  /**
   * Returns the node's current process. To terminate it, call {@link #kill} or {@link #stop},
   * because any other exit counts as a failure.
   *
   * @throws IllegalStateException if the node is not running
   */
  public ProcessHandle process(int id) {
    return nodes().process(checkNodeId(id)).toHandle();
  }

  /**
   * Returns what the node has written to standard output and standard error since its last start.
   */
  public String log(int id) {
    return nodes().outputOf(checkNodeId(id)).text();
  }

  /** Waits until the node's {@link #log} contains the text. */
  public void awaitLog(int id, String text) {
    ConditionPoller.pollUntil(
        "'%s' in the log of node %s".formatted(text, checkNodeId(id)),
        () -> checkNodesAndGetOutput(id),
        log -> log.text().contains(text));
  }

  /**
   * Waits up to three minutes until the node is registered, is a member of the Akka cluster, and
   * runs its replicas. Each port of {@link #withPort} must accept connections, too.
   */
  @Override
  public void awaitReady(int id) {
    // Fail at once if the test has stopped this node, because waiting could only time out.
    nodes().process(checkNodeId(id));
    ConditionPoller.pollUntil(
        "node %s to be ready: it must call Tidemark.get, join the Akka cluster, and listen on %s"
            .formatted(id, launchSpec.ports().isEmpty() ? "its ports" : launchSpec.ports()),
        START_TIMEOUT,
        () -> checkNodesAndGetOutput(id),
        log ->
            queryReadiness(id)
                && nodes().applicationPortsOf(id).stream()
                    .allMatch(NodeProcesses::acceptsConnections)
                && (!hasManagement() || managementClient(id).isReady()));
  }

  /** Returns the node's output, or throws if any node has exited unexpectedly. */
  private NodeProcessOutput checkNodesAndGetOutput(int id) {
    checkNodes();
    return nodes().outputOf(id);
  }

  /**
   * Queries the fault injection agent in the node's JVM, and returns whether the node is ready. The
   * response also confirms that all requested faults are in effect. For a node that is paused or
   * not running, it returns false without waiting.
   */
  private boolean queryReadiness(int id) {
    ApplicationNodes startedNodes = nodes();
    Supplier<Optional<Boolean>> response = startedNodes.faults(id).requestReadiness();
    return ConditionPoller.pollUntil(
            "an answer of node " + id,
            response,
            it -> it.isPresent() || !startedNodes.canRespond(id))
        .orElse(false);
  }

  @Override
  void checkNodes() {
    nodes().checkNoUnexpectedExit();
  }

  @Override
  public void kill(int id) {
    nodes().kill(checkNodeId(id));
  }

  @Override
  public void stop(int id) {
    nodes().stop(checkNodeId(id));
  }

  @Override
  public void restart(int id) {
    nodes().start(checkNodeId(id));
  }

  /**
   * Freezes a node with SIGSTOP until you call {@link #resume}, which resembles a long garbage
   * collection pause.
   */
  public void pause(int id) {
    nodes().pause(checkNodeId(id));
  }

  /** Lets a node continue after {@link #pause}. */
  public void resume(int id) {
    nodes().resume(checkNodeId(id));
  }

  /**
   * Simulates the loss of a disk by killing the node, if it is running, and deleting its data.
   * After {@link #restart}, the node has an empty directory.
   */
  public void loseDisk(int id) {
    nodes().killAndDeleteData(List.of(checkNodeId(id)));
  }

  /**
   * Simulates a disaster by killing all nodes and deleting their data. Use {@link Operator#restore}
   * to recover from a backup.
   */
  public void loseSite() {
    nodes().killAndDeleteData(ids());
  }

  /**
   * Shifts a node's wall clock until you call {@link #heal}. This affects {@code
   * System.currentTimeMillis()} and {@code Instant.now()}, except when the JDK's own classes, such
   * as {@code Clock}, read the time.
   *
   * @param shift positive to set the clock ahead, or negative to set it back
   */
  public void shiftClock(int id, Duration shift) {
    nodes().faults(checkNodeId(id)).shiftClock(shift);
    awaitFaultsApplied();
  }

  /**
   * Holds back all traffic between two nodes until you call {@link #heal}, as TCP does while
   * packets are being lost.
   */
  @Override
  public void disconnect(int firstId, int secondId) {
    checkDistinctNodes(firstId, secondId);
    nodes().disconnect(firstId, secondId);
    awaitFaultsApplied();
  }

  /**
   * Disconnects a node from all other nodes until you call {@link #heal}. The test can still reach
   * the node.
   */
  @Override
  public void isolate(int id) {
    checkNodeId(id);
    nodes().ids().stream()
        .filter(other -> other != id)
        .forEach(other -> nodes().disconnect(id, other));
    awaitFaultsApplied();
  }

  /** Ends all network partitions and clock shifts. */
  @Override
  public void heal() {
    nodes().ids().forEach(id -> nodes().faults(id).heal());
    awaitFaultsApplied();
  }

  /**
   * Waits until each running node that is not paused has applied the latest change to its faults.
   */
  private void awaitFaultsApplied() {
    nodes().ids().forEach(this::queryReadiness);
  }
}
