package io.tidemark.testkit;

import static java.util.Objects.requireNonNull;

import akka.actor.typed.ActorSystem;
import io.tidemark.client.TidemarkClient;
import io.tidemark.cluster.Tidemark;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Tidemark in the JVM of a test, on a temporary directory. The nodes do not read {@code
 * application.conf}. A node that ends by itself, because the split-brain resolver found it cut off,
 * starts again.
 */
public final class TidemarkTestKit extends TestCluster {
  private final NodeSettings settings;
  private final BiConsumer<Integer, ActorSystem<Void>> application;

  private @Nullable TestDirectory directory;
  private @Nullable TestNodes nodes;
  private @Nullable TidemarkClient client;

  private TidemarkTestKit(
      int size, NodeSettings settings, BiConsumer<Integer, ActorSystem<Void>> application) {
    super(size);
    this.settings = settings;
    this.application = application;
  }

  /** A log of one node. */
  public static TidemarkTestKit singleNode() {
    return new TidemarkTestKit(1, NodeSettings.NONE, (id, system) -> {});
  }

  /** Three nodes, any of which can be killed, or cut off from others. */
  public static TidemarkTestKit threeNodes() {
    return new TidemarkTestKit(3, NodeSettings.NONE, (id, system) -> {});
  }

  /**
   * With settings of the nodes and of the client's actor system, before the test kit's own.
   *
   * @param settings as in {@code application.conf}
   * @throws com.typesafe.config.ConfigException when they are not in that form
   */
  public TidemarkTestKit withSettings(String settings) {
    return new TidemarkTestKit(size, this.settings.plus(settings), application);
  }

  /** With settings for each node, by its ID. They override the settings for all nodes. */
  public TidemarkTestKit withSettings(IntFunction<String> ofNode) {
    return new TidemarkTestKit(size, settings.plus(ofNode), application);
  }

  /**
   * Starts the application on each node, also after each restart. The function gets the node's ID
   * and actor system. It runs on a thread of its own for each node, so it may wait for the cluster.
   * {@link #start} and {@link #awaitReady} wait for it, and throw if it has thrown. Several
   * functions run in the order in which they were added.
   */
  public TidemarkTestKit onStart(BiConsumer<Integer, ActorSystem<Void>> start) {
    return new TidemarkTestKit(size, settings, application.andThen(start));
  }

  @Override
  public TidemarkTestKit start() {
    if (nodes != null) {
      throw new IllegalStateException("the test kit runs already; close it before the next start");
    }
    directory = new TestDirectory();
    nodes = new TestNodes(directory.path(), size, settings, application);
    try {
      nodes.startAll();
      await(
          "all nodes",
          Tidemark.get(nodes.get(1)).client()::describeCluster,
          it -> it.unfenced().size() == size);
      IntStream.rangeClosed(1, size).forEach(this::awaitReady);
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
    requireNonNull(directory).close();
  }

  private TestNodes nodes() {
    if (nodes == null) {
      throw new IllegalStateException(
          "the test kit does not run: it was not started, or is closed already");
    }
    return nodes;
  }

  @Override
  public ActorSystem<Void> system() {
    return nodes().client();
  }

  @Override
  public synchronized TidemarkClient client() {
    if (client == null) {
      client = TidemarkClient.connectByRemoting(system(), nodes().addresses());
    }
    return client;
  }

  /**
   * A node's actor system, as an application has it that embeds Tidemark; another one after a
   * restart.
   *
   * @throws IllegalStateException when the node does not run
   */
  public ActorSystem<Void> node(int id) {
    return nodes().get(checked(id));
  }

  @Override
  public List<String> addresses() {
    return nodes().clientAddresses();
  }

  /** {@code host:port} of each node's actor system, as in {@code tidemark.controller.voters}. */
  public List<String> remotingAddresses() {
    return nodes().addresses();
  }

  @Override
  public void kill(int id) {
    nodes().kill(checked(id));
  }

  @Override
  public void stop(int id) {
    nodes().stop(checked(id));
  }

  @Override
  public void restart(int id) {
    nodes().start(checked(id));
  }

  @Override
  public void awaitReady(int id) {
    checked(id);
    Waiting.until(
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

  /** Drops what two nodes send to each other, until {@link #heal}. */
  @Override
  public void cut(int one, int other) {
    checkPair(one, other);
    nodes().cut(one, other);
  }

  /** Cuts a node off from all the others, and from {@link #client}. */
  @Override
  public void isolate(int id) {
    checked(id);
    for (int other = TestNodes.CLIENT; other <= size; other++) {
      if (other != id) {
        nodes().cut(id, other);
      }
    }
  }

  @Override
  public void heal() {
    nodes().heal();
  }
}
