package io.tidemark.testkit;

import static java.util.Objects.requireNonNull;

import akka.actor.typed.ActorSystem;
import akka.annotation.ApiMayChange;
import io.tidemark.client.TidemarkClient;
import io.tidemark.cluster.Tidemark;
import io.tidemark.testkit.internal.nodes.ConditionPoller;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import io.tidemark.testkit.internal.nodes.TestDirectory;
import io.tidemark.testkit.internal.nodes.TestNodeSettings;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs Tidemark nodes inside the test's JVM, with their data in a temporary directory.
 *
 * <pre>{@code
 * try (TidemarkTestKit cluster = TidemarkTestKit.threeNodes().start()) {
 *   cluster.createTopic("orders", 1);
 *   int leader = cluster.leader("orders", 0);
 *   cluster.kill(leader);
 *   cluster.awaitOtherLeader("orders", 0, leader);
 * }
 * }</pre>
 *
 * <p>The nodes do not read {@code application.conf}, so configure them with {@link
 * #withSettings(String)}. Each {@code with} method, and {@link #onStart}, returns a new test kit
 * that has not been started. The nodes have no downing provider, unless the settings select one. A
 * node that has been downed is restarted automatically.
 *
 * <p>As in production, the nodes exchange records over Tidemark's own TCP connections and not
 * through Akka's remoting. A test that calls {@link #disconnect} or {@link #isolate} must create
 * the test kit with {@link #withNetworkFaults}.
 */
@ApiMayChange
public final class TidemarkTestKit extends TestCluster {
  private final TestNodeSettings settings;
  private final boolean networkFaults;
  private final BiConsumer<Integer, ActorSystem<Void>> startupFunction;

  private @Nullable TestDirectory directory;
  private @Nullable InProcessNodes nodes;
  private @Nullable TidemarkClient client;

  private TidemarkTestKit(
      int nodeCount,
      TestNodeSettings settings,
      boolean networkFaults,
      BiConsumer<Integer, ActorSystem<Void>> startupFunction) {
    super(nodeCount);
    this.settings = settings;
    this.networkFaults = networkFaults;
    this.startupFunction = startupFunction;
  }

  /**
   * Creates a test kit with one node, without starting it. Use it for tests that need no failover.
   */
  public static TidemarkTestKit singleNode() {
    return new TidemarkTestKit(
        1, TestNodeSettings.NONE, /* networkFaults= */ false, (id, system) -> {});
  }

  /**
   * Creates a test kit with three nodes, without starting it. Any node can be killed, stopped and
   * restarted. To test network partitions as well, add {@link #withNetworkFaults}.
   */
  public static TidemarkTestKit threeNodes() {
    return new TidemarkTestKit(
        3, TestNodeSettings.NONE, /* networkFaults= */ false, (id, system) -> {});
  }

  /**
   * Adds settings for all nodes and for {@link #system}, which take precedence over the test kit's
   * defaults.
   *
   * @param settings HOCON text, as in {@code application.conf}
   * @throws com.typesafe.config.ConfigException if the text cannot be parsed
   */
  public TidemarkTestKit withSettings(String settings) {
    return new TidemarkTestKit(
        initialNodeCount, this.settings.plus(settings), networkFaults, startupFunction);
  }

  /**
   * Adds separate settings for each node ID, which take precedence over the settings for all nodes.
   */
  public TidemarkTestKit withSettings(IntFunction<String> settingsByNode) {
    return new TidemarkTestKit(
        initialNodeCount, settings.plus(settingsByNode), networkFaults, startupFunction);
  }

  /**
   * Returns a test kit that supports {@link #disconnect} and {@link #isolate}.
   *
   * <p>To drop messages, the test kit enables Artery's test mode. Records still travel over
   * Tidemark's own connections, which drop them between disconnected nodes. The connections
   * themselves stay open, whereas {@link TidemarkProcesses} lets them time out.
   *
   * <p>If {@link #withSettings(String)} disables {@code akka.remote.artery.advanced.test-mode}
   * despite this method, {@link #start} throws an {@link IllegalArgumentException}.
   */
  public TidemarkTestKit withNetworkFaults() {
    return new TidemarkTestKit(
        initialNodeCount, settings, /* networkFaults= */ true, startupFunction);
  }

  /**
   * Starts the application on each node, also after each restart. The function gets the node's ID
   * and actor system. It runs on a thread of its own for each node, so it may wait for the cluster.
   * {@link #start} and {@link #awaitReady} wait for it, and throw if it has thrown. Several
   * functions run in the order in which they were added.
   */
  public TidemarkTestKit onStart(BiConsumer<Integer, ActorSystem<Void>> start) {
    return new TidemarkTestKit(
        initialNodeCount, settings, networkFaults, startupFunction.andThen(start));
  }

  @Override
  public TidemarkTestKit start() {
    if (nodes != null) {
      throw new IllegalStateException(
          "the test kit is already running; close it before the next start");
    }
    directory = new TestDirectory();
    nodes =
        new InProcessNodes(
            directory.path(), initialNodeCount, settings, networkFaults, startupFunction);
    try {
      nodes.startAll();
      awaitResponse(
          "all nodes",
          Tidemark.get(nodes.systemOf(1)).client()::describeCluster,
          it -> it.unfenced().size() == initialNodeCount);
      IntStream.rangeClosed(1, initialNodeCount).forEach(this::awaitReady);
    } catch (RuntimeException e) {
      close();
      throw e;
    }
    return this;
  }

  @Override
  public void close() {
    if (nodes == null) {
      return;
    }
    nodes.killAll();
    nodes = null;
    client = null;
    requireNonNull(directory, "the directory is created before the nodes").close();
  }

  private InProcessNodes nodes() {
    if (nodes == null) {
      throw new IllegalStateException(
          "the test kit is not running: it was not started, or has been closed");
    }
    return nodes;
  }

  @Override
  public ActorSystem<Void> system() {
    return nodes().clientSystem();
  }

  @Override
  public synchronized TidemarkClient client() {
    if (client == null) {
      client = TidemarkClient.connectByRemoting(system(), nodes().remotingAddresses());
    }
    return client;
  }

  /**
   * Returns a node's actor system, as an application that embeds Tidemark would see it. After a
   * restart, the node has a new actor system.
   *
   * @throws IllegalStateException if the node is not running
   */
  public ActorSystem<Void> node(int id) {
    return nodes().systemOf(checkNodeId(id));
  }

  @Override
  public List<String> addresses() {
    return nodes().clientAddresses();
  }

  /**
   * Returns the address of each node's actor system as {@code host:port}, the form that {@code
   * tidemark.controller.voters} uses.
   */
  public List<String> remotingAddresses() {
    return nodes().remotingAddresses();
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

  @Override
  public void awaitReady(int id) {
    checkNodeId(id);
    ConditionPoller.pollUntil(
        "node " + id + " to be ready",
        () -> {
          checkNodes();
          return nodes().isReady(id);
        },
        ready -> ready);
  }

  @Override
  void checkNodes() {
    nodes().checkApplications();
  }

  /**
   * Drops all messages between two nodes until you call {@link #heal}.
   *
   * @throws IllegalStateException if the test kit was created without {@link #withNetworkFaults}
   */
  @Override
  public void disconnect(int firstId, int secondId) {
    checkDistinctNodes(firstId, secondId);
    nodesForNetworkFault("disconnect nodes " + firstId + " and " + secondId)
        .disconnect(firstId, secondId);
  }

  /**
   * Disconnects a node from all other nodes and from {@link #client}, until you call {@link #heal}.
   *
   * @throws IllegalStateException if the test kit was created without {@link #withNetworkFaults}
   */
  @Override
  public void isolate(int id) {
    checkNodeId(id);
    InProcessNodes startedNodes = nodesForNetworkFault("isolate node " + id);
    for (int other = InProcessNodes.CLIENT_ID; other <= initialNodeCount; other++) {
      if (other != id) {
        startedNodes.disconnect(id, other);
      }
    }
  }

  /**
   * Returns the nodes, or throws if network faults are not enabled. Outside its test mode, Artery
   * would accept the command to drop messages but still deliver them.
   */
  private InProcessNodes nodesForNetworkFault(String action) {
    InProcessNodes startedNodes = nodes();
    if (!networkFaults) {
      throw new IllegalStateException(
          ("Cannot %s, because this test kit was created without network faults. Its nodes run"
                  + " without Artery's test mode, so it cannot drop their messages. Add"
                  + " withNetworkFaults() where you create the test kit, for example"
                  + " TidemarkTestKit.%s().withNetworkFaults().")
              .formatted(action, initialNodeCount == 1 ? "singleNode" : "threeNodes"));
    }
    return startedNodes;
  }

  /**
   * Restores all links that {@link #disconnect} and {@link #isolate} have broken. If there are
   * none, it does nothing, so cleanup code may call it even without {@link #withNetworkFaults}.
   */
  @Override
  public void heal() {
    nodes().heal();
  }
}
