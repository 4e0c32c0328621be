package io.tidemark.testkit.internal.nodes;

import java.util.function.BiFunction;
import akka.actor.Address;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigResolveOptions;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.text.EscapingLogger;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs the cluster of a {@code TidemarkTestKit} inside the test's JVM, with one actor system per
 * node. Node IDs start at 1, and ID 0 denotes a separate actor system for the test's client.
 *
 * <p>A node that terminates by itself, for example because it was downed, is restarted as a process
 * supervisor would do. Simulated network partitions are remembered, and applied again to a
 * restarted node.
 */
public final class InProcessNodes {
  public static final int CLIENT = 0;

  private static final Logger LOG = EscapingLogger.of(InProcessNodes.class);
  private static final String NAME = "tidemark";
  private static final String SYSTEM_CONFIG = "tidemark-testkit-system.conf";
  private static final String HOST = "127.0.0.1";
  private static final String CLIENT_PORT = "tidemark.ports.client";
  private static final List<String> OTHER_PORTS =
      List.of("tidemark.ports.data", "tidemark.ports.liveness", "tidemark.kafka.port");
  private static final long TIMEOUT_SECONDS = 60;

  /** A blocked link between two actor systems, with the lower ID first. */
  private record NetworkPartition(int one, int other) {}

  private final Path dir;
  private final TestNodeSettings settings;
  private final boolean networkFaults;
  private final BiConsumer<Integer, ActorSystem<Void>> application;
  /** The remoting port of each actor system by ID, beginning with the client's. */
  private final List<Integer> ports;
  private final List<Integer> clientPorts;

  /** The actor systems that the test has started and not yet stopped, by ID. */
  private final Map<Integer, ActorSystem<Void>> running = new ConcurrentHashMap<>();

  /**
   * By node ID, a future that completes when the test's startup functions have run in the node's
   * current actor system.
   */
  private final Map<Integer, CompletableFuture<Void>> applications = new ConcurrentHashMap<>();

  /** The links that are currently blocked. The set is guarded by its own lock, which is also held while a node starts, so that the node misses no change. */
  private final Set<NetworkPartition> networkPartitions = new HashSet<>();

  /**
   * Chooses free ports for the nodes, without starting them.
   *
   * @param settings the test's settings, which override the test kit's defaults
   * @param networkFaults whether to enable Artery's test mode, without which {@link #cut} has no
   *     effect
   */
  public InProcessNodes(
      Path dir,
      int nodes,
      TestNodeSettings settings,
      boolean networkFaults,
      BiConsumer<Integer, ActorSystem<Void>> application) {
    this.dir = dir;
    this.settings = settings;
    this.networkFaults = networkFaults;
    this.application = application;
    List<Integer> free = FreePorts.find(2 * nodes + 1);
    this.ports = free.subList(0, nodes + 1);
    this.clientPorts = free.subList(nodes + 1, free.size());
  }

  int count() {
    return ports.size() - 1;
  }

  /** Returns each node's remoting address as {@code host:port}, ordered by node ID. */
  public List<String> addresses() {
    return ports.stream().skip(1).map(port -> HOST + ":" + port).toList();
  }

  public List<String> clientAddresses() {
    return IntStream.rangeClosed(1, count())
        .mapToObj(id -> HOST + ":" + portOf(CLIENT_PORT, id, clientPorts.get(id - 1)))
        .toList();
  }

  /**
   * Returns a node's port. Because the nodes share a host, a port in the common settings applies to
   * node 1, and the other nodes use the following numbers.
   */
  private int portOf(String setting, int id, int otherwise) {
    int own = portIn(settings.ofNode().apply(id), setting);
    int first = portIn(settings.common(), setting);
    if (own > 0) {
      return own;
    }
    return first > 0 ? first + id - 1 : otherwise;
  }

  /** Returns the port that the configuration has for the setting, or 0 if it has none. */
  private static int portIn(Config config, String setting) {
    Config resolved = config.resolve(ConfigResolveOptions.defaults().setAllowUnresolved(true));
    return resolved.hasPath(setting) ? resolved.getInt(setting) : 0;
  }

  private Config portsOf(int id) {
    Map<String, Integer> own = new HashMap<>();
    own.put(CLIENT_PORT, portOf(CLIENT_PORT, id, clientPorts.get(id - 1)));
    OTHER_PORTS.forEach(setting -> own.put(setting, portOf(setting, id, 0)));
    own.values().removeIf(port -> port == 0);
    return ConfigFactory.parseMap(own);
  }

  private Address address(int id) {
    return new Address("akka", NAME, HOST, ports.get(id));
  }

  Config config(int id) {
    Config own = ConfigFactory.parseMap(Map.of("akka.remote.artery.canonical.port", ports.get(id)));
    Config testMode =
        ConfigFactory.parseMap(Map.of(ArteryNetworkPartitions.TEST_MODE, networkFaults));
    if (id == CLIENT) {
      return own.withFallback(testMode).withFallback(clientConfig(settings.common()));
    }
    Config node =
        ConfigFactory.parseMap(
            Map.of(
                "tidemark.broker.id",
                id,
                "tidemark.broker.rack",
                "rack-" + id,
                "tidemark.storage.directory",
                dir.resolve("node-" + id).toString(),
                "tidemark.controller.voters",
                addresses()));
    return own.withFallback(portsOf(id))
        .withFallback(settings.of(id))
        .withFallback(node)
        .withFallback(testMode)
        .withFallback(ConfigFactory.parseResources(SYSTEM_CONFIG))
        .withFallback(ConfigFactory.parseResources("tidemark-testkit.conf"))
        .withFallback(ConfigFactory.parseResources("tidemark-standalone.conf"))
        .withFallback(defaults());
  }

  public static Config clientConfig(Config given) {
    return given
        .withFallback(ConfigFactory.parseResources(SYSTEM_CONFIG))
        .withFallback(ConfigFactory.parseResources("tidemark-client.conf"))
        .withFallback(defaults());
  }

  /**
   * Loads the default configuration without {@code application.conf}, which may contain the
   * addresses of the application's real nodes.
   */
  private static Config defaults() {
    return ConfigFactory.load(ConfigFactory.empty());
  }

  /**
   * Starts the nodes one after another. Starting them in parallel would gain little, because they
   * would wait for each other to load the same classes.
   */
  public void startAll() {
    IntStream.rangeClosed(CLIENT + 1, count()).forEach(this::start);
  }

  /** Returns the client's actor system. It starts on first use, because a test may not need it. */
  public ActorSystem<Void> client() {
    start(CLIENT);
    return get(CLIENT);
  }

  /** Starts the actor system with this ID, unless it is already running. */
  public void start(int id) {
    synchronized (networkPartitions) {
      running.computeIfAbsent(id, this::create);
    }
  }

  private ActorSystem<Void> create(int id) {
    Config config = config(id).resolve();
    checkTestMode(id, config);
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), NAME, config);
    try {
      for (NetworkPartition cut : networkPartitions) {
        if (cut.one() == id || cut.other() == id) {
          await(
              ArteryNetworkPartitions.cut(
                  system, address(cut.one() == id ? cut.other() : cut.one())));
        }
      }
      if (id != CLIENT) {
        Tidemark.get(system).joinCluster(system::terminate);
        applications.put(id, startApplication(id, system));
      }
    } catch (RuntimeException e) {
      system.terminate();
      throw e;
    }
    ForeignStages.detach(system.getWhenTerminated())
        .whenComplete((done, failure) -> restartIfUnexpected(id, system));
    return system;
  }

  /**
   * Rejects settings that override the test mode. Otherwise a node could ignore network faults, or
   * run without data connections, and the test would pass without checking what it is meant to.
   */
  private void checkTestMode(int id, Config config) {
    boolean testMode = config.getBoolean(ArteryNetworkPartitions.TEST_MODE);
    if (networkFaults && !testMode) {
      throw new IllegalArgumentException(
          ("Cannot start node %s, because withSettings sets %s = off, but withNetworkFaults() needs"
                  + " that mode to drop messages. Remove the setting, or remove"
                  + " withNetworkFaults() if the test does not call disconnect or isolate.")
              .formatted(id, ArteryNetworkPartitions.TEST_MODE));
    }
    if (!networkFaults && testMode) {
      throw new IllegalArgumentException(
          ("Cannot start node %s, because withSettings sets %s = on, which disables the data"
                  + " connections that nodes use in production. Remove the setting. If the test"
                  + " needs Artery's test mode, call withNetworkFaults() on the test kit instead.")
              .formatted(id, ArteryNetworkPartitions.TEST_MODE));
    }
  }

  /** Runs the test's startup functions on a new thread, because they may wait for nodes that have not started yet. */
  private CompletableFuture<Void> startApplication(int id, ActorSystem<Void> system) {
    return CompletableFuture.runAsync(
        () -> application.accept(id, system),
        task -> {
          Thread thread = new Thread(task, "tidemark-testkit-start-" + id);
          thread.setDaemon(true);
          thread.start();
        });
  }

  public boolean isReady(int id) {
    ActorSystem<Void> system = running.get(id);
    CompletableFuture<Void> started = applications.get(id);
    return system != null
        && started != null
        && started.isDone()
        && !started.isCompletedExceptionally()
        && Tidemark.get(system).isReady();
  }

  /** Throws if the application could not start on a node that is meant to run. */
  public void checkApplications() {
    applications.forEach(
        (id, started) -> {
          try {
            started.getNow(null);
          } catch (CompletionException e) {
            throw new IllegalStateException("onStart failed on node " + id, e.getCause());
          }
        });
  }

  /** Restarts a node that has terminated without the test asking for it. */
  private void restartIfUnexpected(int id, ActorSystem<Void> system) {
    synchronized (networkPartitions) {
      // Compare by identity, because all actor systems with the same name are equal.
      if (running.get(id) != system) {
        return;
      }
      try {
        remove(id);
        start(id);
      } catch (RuntimeException e) {
        LOG.error("node {} could not be restarted", id, e);
      }
    }
  }

  public ActorSystem<Void> get(int id) {
    return running(id, running.get(id));
  }

  private static ActorSystem<Void> running(int id, @Nullable ActorSystem<Void> system) {
    if (system == null) {
      throw new IllegalStateException("node " + id + " does not run");
    }
    return system;
  }

  private ActorSystem<Void> remove(int id) {
    applications.remove(id);
    return running(id, running.remove(id));
  }

  public void kill(int id) {
    ActorSystem<Void> system = remove(id);
    system.terminate();
    await(ForeignStages.detachInline(system.getWhenTerminated()));
  }

  public void stop(int id) {
    ActorSystem<Void> system = remove(id);
    // Wait for termination, not for the shutdown phases, which never complete if the node fails and
    // terminates by itself meanwhile.
    CoordinatedShutdown.get(system).runAll(CoordinatedShutdown.jvmExitReason());
    await(ForeignStages.detachInline(system.getWhenTerminated()));
  }

  public void killAll() {
    List<ActorSystem<Void>> ending = new ArrayList<>();
    synchronized (networkPartitions) {
      ending.addAll(running.values());
      running.clear();
    }
    ending.forEach(ActorSystem::terminate);
    ending.forEach(system -> await(ForeignStages.detachInline(system.getWhenTerminated())));
  }

  public void cut(int one, int other) {
    synchronized (networkPartitions) {
      if (networkPartitions.add(new NetworkPartition(Math.min(one, other), Math.max(one, other)))) {
        apply(one, other, ArteryNetworkPartitions::cut);
      }
    }
  }

  public void heal() {
    synchronized (networkPartitions) {
      networkPartitions.forEach(cut -> apply(cut.one(), cut.other(), ArteryNetworkPartitions::heal));
      networkPartitions.clear();
    }
  }

  /** Blocks or restores the link between two actor systems, on each side that is running. */
  private void apply(int one, int other, BiFunction<ActorSystem<?>, Address, CompletionStage<Object>> change) {
    for (int id : List.of(one, other)) {
      ActorSystem<Void> system = running.get(id);
      if (system != null) {
        Address peer = address(id == one ? other : one);
        await(change.apply(system, peer));
      }
    }
  }

  public static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
  }
}
