package io.tidemark.client;

import akka.Done;
import akka.actor.Address;
import akka.actor.Cancellable;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Adapter;
import com.typesafe.config.Config;
import io.tidemark.client.internal.ActorSpawner;
import io.tidemark.client.internal.ClientShutdown;
import io.tidemark.client.internal.NodeOwnedClient;
import io.tidemark.client.internal.consumer.CommitterConfig;
import io.tidemark.client.internal.consumer.ConsumerConfig;
import io.tidemark.client.internal.core.producer.ProducerCoreSettings;
import io.tidemark.client.internal.producer.ProducerConfig;
import io.tidemark.client.internal.producer.ProducerMemoryLimiter;
import io.tidemark.client.internal.producer.SendQueue;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.client.internal.transport.RequestRetrier;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.channel.DataChannels;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.internal.protocol.NodeTag;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.security.SecuritySettings;
import io.tidemark.internal.settings.SettingNameValidator;
import io.tidemark.internal.settings.SettingsReader;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The entry point for clients: it creates readers and manages topics, and {@link ProducerSettings}
 * uses it to create producers. It works in any actor system that can reach the brokers: on a node
 * of the cluster, or, with {@link #connect}, in a separate system.
 */
public final class TidemarkClient {
  private static final String CLIENTS = "tidemark-clients";
  private static final String API_TIMEOUT = "tidemark.client.api-timeout";

  private final ActorSystem<?> system;
  private final ClusterNodes nodes;
  private final Duration apiTimeout;
  private final RequestRetrier retrier;
  private final ActorSpawner spawner;
  private final ElasticThreadPool pool;
  private final MetadataClient metadata;
  private final PartitionReaderFactory readers;
  private final ClientShutdown shutdown = new ClientShutdown();
  private final Cancellable shutdownTask;
  private @Nullable CompletionStage<Done> stopped;

  private TidemarkClient(ActorSystem<?> system, ClusterNodes nodes) {
    Config config = Objects.requireNonNull(system, "system").settings().config();

    checkSettings(config);
    // If data channels cannot start, fail here and not in an actor at its first message.
    DataChannels.get(system);
    this.apiTimeout = apiTimeout(config);
    this.system = system;
    this.pool = ApplicationDispatcher.pool(system);
    this.nodes = nodes;
    this.retrier = new RequestRetrier(nodes, apiTimeout);
    this.spawner = new ActorSpawner(system, CLIENTS + "-" + UUID.randomUUID());
    this.metadata = new MetadataClient(retrier);
    this.readers = new PartitionReaderFactory(nodes, spawner, pool, apiTimeout);
    this.shutdownTask =
        CoordinatedShutdown.get(system)
            .addCancellableTask(CoordinatedShutdown.PhaseServiceStop(), CLIENTS, shutdown::run);
  }

  /**
   * Creates a client outside of the cluster, which uses only the brokers' client ports. The actor
   * system needs no remoting. Returns at once; connections are opened when they are needed.
   *
   * @param bootstrap {@code host:port} of the client ports of some brokers; at least one
   * @throws IllegalArgumentException when an address or a setting is wrong
   */
  public static TidemarkClient connect(ClassicActorSystemProvider system, List<String> bootstrap) {
    ActorSystem<?> typed = Adapter.toTyped(system.classicSystem());
    return new TidemarkClient(typed, ClusterNodes.ofClientPorts(typed, bootstrap));
  }

  /**
   * Creates a client in an actor system that is trusted like a node, such as a member of the Akka
   * cluster. It reaches the brokers through remoting. Other systems use {@link #connect}. Remoting
   * serves one cluster at a time: that of the system's node, or else that of its newest client.
   *
   * @param bootstrap {@code host:port} of the actor systems of some brokers; at least one
   * @throws IllegalArgumentException when there is no address, or a setting is wrong
   */
  public static TidemarkClient connectByRemoting(
      ClassicActorSystemProvider system, List<String> bootstrap) {
    ActorSystem<?> typed = Adapter.toTyped(system.classicSystem());
    return new TidemarkClient(typed, new ClusterNodes(typed, bootstrap));
  }

  /**
   * Validates the settings of clients, producers, consumers and committers.
   *
   * @param config the configuration of an actor system
   * @throws IllegalArgumentException when a setting is wrong; the message has its path, its value
   *     and the allowed values
   */
  public static void checkSettings(Config config) {
    SettingNameValidator.check(config);
    SecuritySettings.from(config);
    apiTimeout(config);
    new ProducerConfig(config.getConfig(ProducerConfig.CONFIG_PATH));
    new ConsumerConfig(config.getConfig(ConsumerConfig.CONFIG_PATH));
    new CommitterConfig(config.getConfig(CommitterConfig.CONFIG_PATH));
  }

  private static Duration apiTimeout(Config config) {
    return Duration.ofMillis(
        new SettingsReader(config).millis(API_TIMEOUT, Duration.ofMillis(10), Duration.ofHours(1)));
  }

  /** A new ID for a group member or a transactional producer, see {@link NodeTag}. */
  UUID newInstance() {
    Address self = system.address();
    UUID random = UUID.randomUUID();
    return self.hasGlobalScope()
        ? NodeTag.of(self.host().get() + ":" + self.port().get()).mark(random)
        : random;
  }

  Config config() {
    return system.settings().config();
  }

  ClientShutdown atShutdown() {
    return shutdown;
  }

  ActorRef<ProducerActor.Command> startProducer(
      String topic,
      SendQueue sends,
      SendResultDispatcher results,
      ProducerCoreSettings settings,
      ProducerMemoryLimiter memory) {
    return system.systemActorOf(
        ActorFailurePolicy.OWNER_DECIDES.supervise(
            ProducerActor.create(
                topic, sends, new ProducerActor.Setup(settings, nodes, memory, results))),
        "tidemark-producer-" + UUID.randomUUID(),
        Props.empty());
  }

  /** Creates a reader that reads from the partition's leader. */
  public CompletionStage<PartitionReader> reader(String topic, int partition) {
    return pool.deliver(readers.ofLeader(topic, partition));
  }

  /**
   * Creates a reader that reads from the partition's leader, and may hide open and aborted
   * transactions.
   */
  public CompletionStage<PartitionReader> reader(
      String topic, int partition, IsolationLevel isolation) {
    return pool.deliver(
        readers.open(
            topic,
            partition,
            new ReaderActor.Source(-1, "", Objects.requireNonNull(isolation, "isolation")),
            apiTimeout));
  }

  /**
   * Creates a reader that prefers an in-sync replica in its own rack (KIP-392). This reduces the
   * traffic between racks, but records become visible a little later.
   *
   * @param rack the value of {@code tidemark.broker.rack} on these brokers
   */
  public CompletionStage<PartitionReader> reader(String topic, int partition, String rack) {
    return pool.deliver(
        readers.open(topic, partition, new ReaderActor.Source(-1, rack), apiTimeout));
  }

  /**
   * Creates a reader whose calls have no time limit, so that a stream continues after any outage.
   *
   * @param topicId the only topic to read; null for whichever has the name
   */
  CompletionStage<PartitionReader> retryingReader(
      TopicPartition partition, @Nullable UUID topicId, String rack, IsolationLevel isolation) {
    ReaderActor.Source source = new ReaderActor.Source(-1, rack, isolation, topicId);
    return readers.open(partition.topic(), partition.partition(), source, null);
  }

  GroupCoordinatorClient groups() {
    return new GroupCoordinatorClient(nodes, retrier);
  }

  MetadataClient metadata() {
    return metadata;
  }

  ClusterNodes nodes() {
    return nodes;
  }

  ActorSystem<?> system() {
    return system;
  }

  /** Runs the application's code, and completes each stage that the application gets. */
  ElasticThreadPool pool() {
    return pool;
  }

  /**
   * Creates a reader for one specific replica. It returns the records that this broker has and
   * knows to be committed. {@link PartitionReader#latest} and the other offsets still come from the
   * leader, so the replica may reach them a little later.
   */
  public CompletionStage<PartitionReader> replicaReader(String topic, int partition, int broker) {
    return pool.deliver(
        readers.open(topic, partition, new ReaderActor.Source(broker, ""), apiTimeout));
  }

  <T> CompletionStage<ActorRef<T>> spawn(Behavior<T> behavior) {
    return spawner.spawn(behavior);
  }

  /** For an actor that calls the application. */
  <T> CompletionStage<ActorRef<T>> spawnInPool(Behavior<T> behavior) {
    return spawner.spawn(behavior, DispatcherSelector.fromConfig(ApplicationDispatcher.ID));
  }

  /** Returns the API for administration: groups, replicas, and the controller quorum's voters. */
  public TidemarkAdmin admin() {
    GroupAdmin groups = new GroupAdmin(system, metadata, readers, groups());
    CompactionAdmin compaction = new CompactionAdmin(system, nodes, spawner, readers, apiTimeout);
    return new TidemarkAdmin(nodes, metadata, readers, groups, compaction, apiTimeout, pool);
  }

  /**
   * Creates a topic. Completes when the controller quorum has committed it. Its partitions have
   * leaders a moment later. Fails with {@link TopicException}.
   *
   * @param configs see {@code TopicConfig} for the names
   */
  public CompletionStage<UUID> createTopic(
      String name, int partitions, int replicationFactor, Map<String, String> configs) {
    if (configs != null && configs.keySet().stream().anyMatch(Objects::isNull)) {
      return CompletableFuture.failedFuture(
          new TopicException(ErrorCode.INVALID_CONFIG, name, "a setting has no name"));
    }
    CreateTopic request =
        new CreateTopic(UUID.randomUUID(), name, partitions, replicationFactor, configs);
    return pool.deliver(metadata.require(name, request).thenApply(created -> request.topicId()));
  }

  /**
   * Creates a topic unless it exists. Each node of an application may call it at each start. It
   * waits up to {@code tidemark.client.api-timeout} for as many brokers as the replication factor
   * needs. A topic that exists keeps its partitions and settings. Fails with {@link
   * TopicException}.
   *
   * @return the ID of the new or existing topic
   */
  public CompletionStage<UUID> ensureTopic(NewTopic topic) {
    return pool.deliver(metadata.ensureTopic(topic.request(false)));
  }

  /**
   * Describes a topic as one of the brokers currently knows it. An unknown topic has no ID and no
   * partitions. Fails with {@link TopicException} when no broker answers.
   */
  public CompletionStage<TopicDescription> describeTopic(String topic) {
    return pool.deliver(metadata.describeTopic(topic));
  }

  /**
   * Describes the cluster as one of the brokers currently knows it. Fails with {@link
   * TopicException} when no broker answers.
   */
  public CompletionStage<ClusterDescription> describeCluster() {
    return pool.deliver(
        metadata
            .lookUp(null)
            .thenApply(it -> new Results.Cluster(it.brokers(), it.unfenced(), it.controllerId())));
  }

  public synchronized CompletionStage<Done> stop() {
    if (NodeOwnedClient.get(system).is(this)) {
      return CompletableFuture.failedFuture(
          new IllegalStateException(
              "The client of a node cannot be stopped, because the node's own services use it. Stop the whole node with Tidemark.stop() instead."));
    }
    if (stopped == null) {
      stopped =
          shutdown
              .stop()
              .thenCompose(drained -> spawner.stop())
              .whenComplete(
                  (done, failure) -> {
                    nodes.close();
                    shutdownTask.cancel();
                  });
    }
    return pool.deliver(stopped.toCompletableFuture().copy());
  }
}
