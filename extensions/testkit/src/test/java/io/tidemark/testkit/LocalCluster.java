package io.tidemark.testkit;

import static io.tidemark.testkit.NumberedRecords.await;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.ClusterDescription;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicDescription;
import io.tidemark.common.PartitionDescription;
import io.tidemark.internal.channel.PeerConnections;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import io.tidemark.testkit.internal.nodes.TestNodeSettings;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** Three nodes in this JVM, with the ids 1 to 3, and a client beside them. Three more may join. */
public final class LocalCluster implements AutoCloseable {
  public static final List<Integer> IDS = List.of(1, 2, 3);
  private static final int MAX_NODES = 6;
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  private final Path dir;
  private final InProcessNodes nodes;
  private final Set<Integer> withoutStorage = ConcurrentHashMap.newKeySet();
  private final ActorSystem<Void> clientSystem;
  private TidemarkClient client;

  LocalCluster(Path dir) {
    this(dir, Map.of());
  }

  /**
   * @param settings of every node, before its own
   */
  public LocalCluster(Path dir, Map<String, ?> settings) {
    this(dir, settings, IDS);
    awaitCluster(topic -> topic.unfenced().size() == IDS.size());
  }

  /** The caller starts the nodes. */
  public static LocalCluster notStarted(Path dir, Map<String, ?> settings) {
    return new LocalCluster(dir, settings, List.of());
  }

  private LocalCluster(Path dir, Map<String, ?> settings, List<Integer> started) {
    this.dir = dir;
    IntFunction<Config> ofNode = id -> ConfigFactory.parseMap(settings).withFallback(configOf(id));
    this.nodes =
        new InProcessNodes(
            dir,
            MAX_NODES,
            new TestNodeSettings(ConfigFactory.empty(), ofNode),
            false,
            (id, it) -> {});
    this.clientSystem =
        ActorSystem.create(
            Behaviors.empty(), "tidemark", InProcessNodes.clientConfig(ConfigFactory.empty()));
    newClient();
    started.forEach(this::start);
  }

  /** Unlike the kit's nodes, these flush and vote as in production. */
  private Config configOf(int id) {
    Map<String, Object> own = new HashMap<>();
    for (String path :
        List.of("tidemark.replication.flush", "tidemark.controller.election-timeout")) {
      own.put(path, ConfigFactory.defaultReference().getValue(path));
    }
    own.put("tidemark.controller.voters", IDS.stream().map(this::addressOf).toList());
    if (withoutStorage.contains(id)) {
      own.put("tidemark.broker.storage", false);
      own.put("tidemark.broker.id", null);
      own.put("tidemark.storage.directory", "");
      own.put("tidemark.controller.voters", List.of(addressOf(3)));
    }
    return ConfigFactory.parseMap(own);
  }

  /** A node that ends by itself starts again. */
  public ActorSystem<Void> start(int id) {
    nodes.start(id);
    return nodes.systemOf(id);
  }

  /** The node gets neither an id nor a directory, and knows only voter 3. */
  public ActorSystem<Void> startWithoutStorage(int number) {
    withoutStorage.add(number);
    return start(number);
  }

  public Path directoryOf(int id) {
    return dir.resolve("node-" + id);
  }

  public void stop(int id) {
    nodes.stop(id);
  }

  public void crash(int id) {
    nodes.kill(id);
  }

  public void crashAll() {
    nodes.killAll();
  }

  public ActorSystem<Void> node(int id) {
    return nodes.systemOf(id);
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

  String addressOf(int id) {
    return nodes.remotingAddresses().get(id - 1);
  }

  /** The way to its brokers. */
  PeerConnections connections() {
    return PeerConnections.get(clientSystem);
  }

  /**
   * A client stays with its first cluster, so a new cluster at the same addresses needs a new one.
   */
  void newClient() {
    client = TidemarkClient.connect(clientSystem, clientAddresses());
  }

  public List<String> clientAddresses() {
    return nodes.clientAddresses().subList(0, IDS.size());
  }

  public TidemarkClient client() {
    return client;
  }

  public ActorSystem<Void> clientSystem() {
    return clientSystem;
  }

  public NumberedRecords createTopic(String topic, int partitions) {
    return createTopic(topic, partitions, Map.of("min-insync-replicas", "2"));
  }

  NumberedRecords createTopic(String topic, int partitions, Map<String, String> configs) {
    await(client.createTopic(topic, partitions, IDS.size(), configs));
    awaitInSync(topic);
    return records(topic, partitions);
  }

  public NumberedRecords records(String topic, int partitions) {
    return new NumberedRecords(clientSystem, client, topic, partitions);
  }

  /** Every partition has a leader, and all of its replicas in sync. */
  public TopicDescription awaitInSync(String topic) {
    return awaitTopic(
        topic,
        it ->
            !it.partitions().isEmpty()
                && it.partitions().stream()
                    .allMatch(
                        partition -> hasLeader(partition) && partition.isr().size() == IDS.size()));
  }

  static boolean hasLeader(PartitionDescription partition) {
    return partition.leader() != PartitionDescription.NO_LEADER;
  }

  public TopicDescription awaitTopic(String topic, Predicate<TopicDescription> condition) {
    return polling().until(() -> await(client.describeTopic(topic)), condition);
  }

  public ClusterDescription awaitCluster(Predicate<ClusterDescription> condition) {
    return polling().until(() -> await(client.describeCluster()), condition);
  }

  public void awaitAssert(Runnable assertion) {
    polling().untilAsserted(assertion::run);
  }

  private static ConditionFactory polling() {
    return Awaitility.await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .dontCatchUncaughtExceptions()
        .ignoreExceptions()
        .atMost(TIMEOUT);
  }

  /** Without handing over: the last nodes would wait for a controller that is gone. */
  @Override
  public void close() {
    clientSystem.terminate();
    crashAll();
    await(clientSystem.getWhenTerminated());
  }
}
