package io.tidemark.testkit.internal.nodes;

import akka.actor.Address;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigResolveOptions;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.cluster.internal.node.Node;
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
import java.util.function.BiFunction;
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
  public static final int CLIENT_ID = 0;

  private static final Logger LOG = EscapingLogger.of(InProcessNodes.class);
  private static final String SYSTEM_NAME = "tidemark";
  private static final String SYSTEM_CONFIG = "tidemark-testkit-system.conf";
  private static final String HOST = "127.0.0.1";
  private static final String CLIENT_PORT_SETTING = "tidemark.ports.client";
  private static final List<String> OTHER_PORT_SETTINGS =
      List.of("tidemark.ports.data", "tidemark.kafka.port");
  private static final long TIMEOUT_SECONDS = 60;

  /** A blocked link between two actor systems, with the lower ID first. */
  private record NetworkPartition(int firstId, int secondId) {}

  private final Path dir;
  private final TestNodeSettings settings;
  private final boolean networkFaults;
  private final BiConsumer<Integer, ActorSystem<Void>> startupFunction;

  /** The remoting port of each actor system by ID, beginning with the client's. */
  private final List<Integer> remotingPorts;

  private final List<Integer> clientPorts;

  /** The actor systems that the test has started and not yet stopped, by ID. */
  private final Map<Integer, ActorSystem<Void>> runningSystems = new ConcurrentHashMap<>();

  /**
   * By node ID, a future that completes when the test's startup functions have run in the node's
   * current actor system.
   */
  private final Map<Integer, CompletableFuture<Void>> applicationStartups =
      new ConcurrentHashMap<>();

  /**
   * The links that are currently blocked. The set is guarded by its own lock, which is also held
   * while a node starts, so that the node misses no change.
   */
  private final Set<NetworkPartition> networkPartitions = new HashSet<>();

  /**
   * Chooses free ports for the nodes, without starting them.
   *
   * @param settings the test's settings, which override the test kit's defaults
   * @param networkFaults whether to enable Artery's test mode, without which {@link #disconnect}
   *     has no effect
   */
  public InProcessNodes(
      Path dir,
      int nodeCount,
      TestNodeSettings settings,
      boolean networkFaults,
      BiConsumer<Integer, ActorSystem<Void>> startupFunction) {
    this.dir = dir;
    this.settings = settings;
    this.networkFaults = networkFaults;
    this.startupFunction = startupFunction;
    List<Integer> freePorts = FreePorts.find(2 * nodeCount + 1);
    this.remotingPorts = freePorts.subList(0, nodeCount + 1);
    this.clientPorts = freePorts.subList(nodeCount + 1, freePorts.size());
  }

  int nodeCount() {
    return remotingPorts.size() - 1;
  }

  /** Returns each node's remoting address as {@code host:port}, ordered by node ID. */
  public List<String> remotingAddresses() {
    return remotingPorts.stream().skip(1).map(port -> HOST + ":" + port).toList();
  }

  public List<String> clientAddresses() {
    return IntStream.rangeClosed(1, nodeCount())
        .mapToObj(id -> HOST + ":" + portOf(CLIENT_PORT_SETTING, id, clientPorts.get(id - 1)))
        .toList();
  }

  /**
   * Returns a node's port. Because the nodes share a host, a port in the common settings applies to
   * node 1, and the other nodes use the following numbers.
   */
  private int portOf(String setting, int id, int defaultPort) {
    int nodePort = portIn(settings.perNode().apply(id), setting);
    int basePort = portIn(settings.common(), setting);
    if (nodePort > 0) {
      return nodePort;
    }
    return basePort > 0 ? basePort + id - 1 : defaultPort;
  }

  /** Returns the port that the configuration has for the setting, or 0 if it has none. */
  private static int portIn(Config config, String setting) {
    Config resolved = config.resolve(ConfigResolveOptions.defaults().setAllowUnresolved(true));
    return resolved.hasPath(setting) ? resolved.getInt(setting) : 0;
  }

  private Config portConfigOf(int id) {
    Map<String, Integer> portsBySetting = new HashMap<>();
    portsBySetting.put(
        CLIENT_PORT_SETTING, portOf(CLIENT_PORT_SETTING, id, clientPorts.get(id - 1)));
    OTHER_PORT_SETTINGS.forEach(setting -> portsBySetting.put(setting, portOf(setting, id, 0)));
    portsBySetting.values().removeIf(port -> port == 0);
    return ConfigFactory.parseMap(portsBySetting);
  }

  private Address address(int id) {
    return new Address("akka", SYSTEM_NAME, HOST, remotingPorts.get(id));
  }

  Config config(int id) {
    Config remotingPort =
        ConfigFactory.parseMap(Map.of("akka.remote.artery.canonical.port", remotingPorts.get(id)));
    Config testMode =
        ConfigFactory.parseMap(Map.of(ArteryNetworkPartitions.TEST_MODE, networkFaults));
    if (id == CLIENT_ID) {
      return remotingPort.withFallback(testMode).withFallback(clientConfig(settings.common()));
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
                remotingAddresses()));
    return remotingPort
        .withFallback(portConfigOf(id))
        .withFallback(settings.forNode(id))
        .withFallback(node)
        .withFallback(testMode)
        .withFallback(ConfigFactory.parseResources(SYSTEM_CONFIG))
        .withFallback(ConfigFactory.parseResources("tidemark-testkit.conf"))
        .withFallback(ConfigFactory.parseResources("tidemark-standalone.conf"))
        .withFallback(defaults());
  }

  public static Config clientConfig(Config testSettings) {
    return testSettings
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
    IntStream.rangeClosed(CLIENT_ID + 1, nodeCount()).forEach(this::start);
  }

  /** Returns the client's actor system. It starts on first use, because a test may not need it. */
  public ActorSystem<Void> clientSystem() {
    start(CLIENT_ID);
    return systemOf(CLIENT_ID);
  }

  /** Starts the actor system with this ID, unless it is already running. */
  public void start(int id) {
    synchronized (networkPartitions) {
      runningSystems.computeIfAbsent(id, this::createSystem);
    }
  }

  private ActorSystem<Void> createSystem(int id) {
    Config config = config(id).resolve();
    checkTestMode(id, config);
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), SYSTEM_NAME, config);
    try {
      for (NetworkPartition partition : networkPartitions) {
        if (partition.firstId() == id || partition.secondId() == id) {
          await(
              ArteryNetworkPartitions.cut(
                  system,
                  address(partition.firstId() == id ? partition.secondId() : partition.firstId())));
        }
      }
      if (id != CLIENT_ID) {
        Tidemark.get(system).joinCluster(system::terminate);
        applicationStartups.put(id, startApplication(id, system));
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
   * Rejects settings that disable the test mode. Otherwise a node would ignore network faults, and
   * the test would pass without checking what it is meant to.
   */
  private void checkTestMode(int id, Config config) {
    if (networkFaults && !config.getBoolean(ArteryNetworkPartitions.TEST_MODE)) {
      throw new IllegalArgumentException(
          ("Cannot start node %s, because withSettings sets %s = off, but withNetworkFaults() needs"
                  + " that mode to drop messages. Remove the setting, or remove"
                  + " withNetworkFaults() if the test does not call disconnect or isolate.")
              .formatted(id, ArteryNetworkPartitions.TEST_MODE));
    }
  }

  /**
   * Runs the test's startup functions on a new thread, because they may wait for nodes that have
   * not started yet.
   */
  private CompletableFuture<Void> startApplication(int id, ActorSystem<Void> system) {
    return CompletableFuture.runAsync(
        () -> startupFunction.accept(id, system),
        task -> {
          Thread thread = new Thread(task, "tidemark-testkit-start-" + id);
          thread.setDaemon(true);
          thread.start();
        });
  }

  public boolean isReady(int id) {
    ActorSystem<Void> system = runningSystems.get(id);
    CompletableFuture<Void> startup = applicationStartups.get(id);
    return system != null
        && startup != null
        && startup.isDone()
        && !startup.isCompletedExceptionally()
        // Tidemark.isReady would hang a test whose node cannot catch up or fails its release check.
        && Node.of(system).status().isReady();
  }

  /** Throws if the application could not start on a node that is meant to run. */
  public void checkApplications() {
    applicationStartups.forEach(
        (id, startup) -> {
          try {
            startup.getNow(null);
          } catch (CompletionException e) {
            throw new IllegalStateException("onStart failed on node " + id, e.getCause());
          }
        });
  }

  /** Restarts a node that has terminated without the test asking for it. */
  private void restartIfUnexpected(int id, ActorSystem<Void> system) {
    synchronized (networkPartitions) {
      // Compare by identity, because all actor systems with the same name are equal.
      if (runningSystems.get(id) != system) {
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

  public ActorSystem<Void> systemOf(int id) {
    return requireRunning(id, runningSystems.get(id));
  }

  private static ActorSystem<Void> requireRunning(int id, @Nullable ActorSystem<Void> system) {
    if (system == null) {
      throw new IllegalStateException("node " + id + " does not run");
    }
    return system;
  }

  private ActorSystem<Void> remove(int id) {
    applicationStartups.remove(id);
    return requireRunning(id, runningSystems.remove(id));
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
    List<ActorSystem<Void>> systems = new ArrayList<>();
    synchronized (networkPartitions) {
      systems.addAll(runningSystems.values());
      runningSystems.clear();
    }
    systems.forEach(ActorSystem::terminate);
    systems.forEach(system -> await(ForeignStages.detachInline(system.getWhenTerminated())));
  }

  public void disconnect(int firstId, int secondId) {
    synchronized (networkPartitions) {
      if (networkPartitions.add(
          new NetworkPartition(Math.min(firstId, secondId), Math.max(firstId, secondId)))) {
        changeLink(firstId, secondId, ArteryNetworkPartitions::cut);
      }
    }
  }

  public void heal() {
    synchronized (networkPartitions) {
      networkPartitions.forEach(
          partition ->
              changeLink(partition.firstId(), partition.secondId(), ArteryNetworkPartitions::heal));
      networkPartitions.clear();
    }
  }

  /** Blocks or restores the link between two actor systems, on each side that is running. */
  private void changeLink(
      int firstId,
      int secondId,
      BiFunction<ActorSystem<?>, Address, CompletionStage<Object>> change) {
    for (int id : List.of(firstId, secondId)) {
      ActorSystem<Void> system = runningSystems.get(id);
      if (system != null) {
        Address peer = address(id == firstId ? secondId : firstId);
        await(change.apply(system, peer));
      }
    }
  }

  public static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
  }
}
