package io.tidemark.cluster;

import static io.tidemark.cluster.NumberedRecords.await;

import akka.actor.CoordinatedShutdown;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicDescription;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.common.PartitionState;
import io.tidemark.wire.BrokerActors;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Three nodes in this JVM, with the ids 1 to 3, and a client beside them. Three more may join. */
public final class LocalCluster implements AutoCloseable {
  static final List<Integer> IDS = List.of(1, 2, 3);
  private static final int MAX_NODES = 6;
  private static final String NAME = "tidemark";
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final Duration PAUSE = Duration.ofMillis(100);

  private final Path dir;
  private final Config settings;
  private final List<Integer> ports = FreePorts.find(2 * MAX_NODES);
  private final List<String> addresses =
      IDS.stream().map(id -> "127.0.0.1:" + ports.get(id - 1)).toList();
  private final Map<Integer, ActorSystem<Void>> nodes = new ConcurrentHashMap<>();
  private final ActorSystem<Void> clientSystem;
  private final TidemarkClient client;
  private final TestProbe<Void> probe;

  LocalCluster(Path dir) {
    this(dir, Map.of());
  }

  /**
   * @param settings of every node, before its own
   */
  public LocalCluster(Path dir, Map<String, ?> settings) {
    this(dir, settings, IDS);
    awaitTopic(null, topic -> topic.unfenced().size() == IDS.size());
  }

  /** The caller starts the nodes. */
  static LocalCluster notStarted(Path dir, Map<String, ?> settings) {
    return new LocalCluster(dir, settings, List.of());
  }

  private LocalCluster(Path dir, Map<String, ?> settings, List<Integer> started) {
    this.dir = dir;
    // On a busy machine, a follower may wait for a processor. These tests expect it to stay in
    // sync.
    Map<String, String> patient = Map.of("tidemark.replication.slow-follower-time-max", "30s");
    this.settings = ConfigFactory.parseMap(settings).withFallback(ConfigFactory.parseMap(patient));
    this.clientSystem = ActorSystem.create(Behaviors.empty(), NAME, config("tidemark-client.conf"));
    this.client =
        TidemarkClient.connect(
            clientSystem, IDS.stream().map(id -> "127.0.0.1:" + clientPortOf(id)).toList());
    this.probe = TestProbe.create(clientSystem);
    started.forEach(this::start);
  }

  private static Config config(String resource) {
    return ConfigFactory.parseMap(Map.of("akka.fail-mixed-versions", "off"))
        .withFallback(ConfigFactory.parseResources(resource))
        .withFallback(ConfigFactory.load());
  }

  public ActorSystem<Void> start(int id) {
    return start(
        id,
        ConfigFactory.parseMap(
            Map.of(
                "tidemark.broker.id",
                id,
                "tidemark.storage.directory",
                directoryOf(id).toString())));
  }

  /**
   * The node gets neither an id nor a directory, and knows only voter 3. Here it is known by this
   * number.
   */
  public ActorSystem<Void> startWithoutStorage(int number) {
    return start(
        number,
        ConfigFactory.parseMap(
            Map.of(
                "tidemark.broker.storage",
                "off",
                "tidemark.controller.voters",
                List.of(addressOf(3)))));
  }

  public Path directoryOf(int id) {
    return dir.resolve("node-" + id);
  }

  private ActorSystem<Void> start(int id, Config identity) {
    Config own =
        ConfigFactory.parseMap(
            Map.of(
                "akka.remote.artery.canonical.port",
                Integer.valueOf(addressOf(id).substring(addressOf(id).indexOf(':') + 1)),
                "akka.coordinated-shutdown.run-by-actor-system-terminate",
                "off",
                "tidemark.ports.client",
                clientPortOf(id),
                "tidemark.broker.rack",
                rackOf(id),
                "tidemark.controller.voters",
                addresses));
    ActorSystem<Void> system =
        ActorSystem.create(
            Behaviors.empty(),
            NAME,
            identity
                .withFallback(own)
                .withFallback(settings)
                .withFallback(config("tidemark-node.conf"))
                .resolve());
    nodes.put(id, system);
    Tidemark.get(system).joinCluster(() -> restartNode(id, identity, system));
    return system;
  }

  /** On a busy machine two nodes may each form a cluster; one of them then joins the other. */
  private void restartNode(int id, Config identity, ActorSystem<Void> strayed) {
    strayed.terminate();
    strayed
        .getWhenTerminated()
        .thenRun(
            () -> {
              // Not by equals: as refs, all systems of one name are equal.
              if (nodes.get(id) == strayed) {
                start(id, identity);
              }
            });
  }

  /** As on SIGTERM: the node hands over first. */
  public void stop(int id) {
    ActorSystem<Void> node = nodes.remove(id);
    await(CoordinatedShutdown.get(node).runAll(CoordinatedShutdown.jvmExitReason()));
    await(node.getWhenTerminated());
  }

  /** The node does not hand over. */
  public void crash(int id) {
    ActorSystem<Void> node = nodes.remove(id);
    node.terminate();
    await(node.getWhenTerminated());
  }

  /** All at once, and none of them hands over. */
  public void crashAll() {
    List<ActorSystem<Void>> ending = List.copyOf(nodes.values());
    nodes.clear();
    ending.forEach(ActorSystem::terminate);
    ending.forEach(node -> await(node.getWhenTerminated()));
  }

  public ActorSystem<Void> node(int id) {
    return nodes.get(id);
  }

  static String rackOf(int id) {
    return "rack-" + id;
  }

  /** Bytes in the files of a node's journal. */
  long journalBytes(int id) {
    try (Stream<Path> files = Files.walk(dir.resolve("node-" + id).resolve("journal"))) {
      return files.map(Path::toFile).filter(File::isFile).mapToLong(File::length).sum();
    } catch (IOException | UncheckedIOException e) {
      // A file went while the folder was being walked.
      return Long.MAX_VALUE;
    }
  }

  private int clientPortOf(int id) {
    return ports.get(MAX_NODES + id - 1);
  }

  String addressOf(int id) {
    return "127.0.0.1:" + ports.get(id - 1);
  }

  /** The way to its brokers. */
  BrokerActors nodes() {
    return new BrokerActors(clientSystem);
  }

  public TidemarkClient client() {
    return client;
  }

  ActorSystem<Void> clientSystem() {
    return clientSystem;
  }

  public NumberedRecords createTopic(String topic, int partitions) {
    return createTopic(topic, partitions, Map.of("min-insync-replicas", "2"));
  }

  NumberedRecords createTopic(String topic, int partitions, Map<String, String> configs) {
    await(client.createTopic(topic, partitions, IDS.size(), configs));
    awaitWhole(topic);
    return records(topic, partitions);
  }

  public NumberedRecords records(String topic, int partitions) {
    return new NumberedRecords(clientSystem, client, topic, partitions);
  }

  /** Every partition has a leader, and all of its replicas in sync. */
  public TopicDescription awaitWhole(String topic) {
    return awaitTopic(
        topic,
        it ->
            !it.partitions().isEmpty()
                && it.partitions().stream()
                    .allMatch(
                        partition -> hasLeader(partition) && partition.isr().size() == IDS.size()));
  }

  static boolean hasLeader(PartitionState partition) {
    return partition.leader() != PartitionState.NO_LEADER;
  }

  public TopicDescription awaitTopic(String topic, Predicate<TopicDescription> condition) {
    return probe.awaitAssert(
        TIMEOUT,
        PAUSE,
        () -> {
          TopicDescription found = await(client.describeTopic(topic));
          if (!condition.test(found)) {
            throw new AssertionError("not yet: " + found);
          }
          return found;
        });
  }

  /** Until it holds. */
  public void awaitAssert(Runnable assertion) {
    probe.awaitAssert(
        TIMEOUT,
        PAUSE,
        () -> {
          assertion.run();
          return null;
        });
  }

  /** Without handing over: the last nodes would wait for a controller that is gone. */
  @Override
  public void close() {
    clientSystem.terminate();
    crashAll();
    await(clientSystem.getWhenTerminated());
  }
}
