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
import io.tidemark.client.internal.consumer.FetchMemoryLimiter;
import io.tidemark.client.internal.consumer.SubscribedTopics;
import io.tidemark.client.internal.core.producer.ProducerCoreSettings;
import io.tidemark.client.internal.metrics.ClientMetrics;
import io.tidemark.client.internal.producer.ProducerConfig;
import io.tidemark.client.internal.producer.ProducerMemoryLimiter;
import io.tidemark.client.internal.producer.SendQueue;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.client.internal.transport.RequestRetrier;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.channel.FrameSize;
import io.tidemark.internal.channel.artery.ArteryConnectionMonitor;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.internal.protocol.NodeTag;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.security.SecuritySettings;
import io.tidemark.internal.settings.SettingNameValidator;
import io.tidemark.internal.settings.SettingsReader;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.supervision.LateShutdownTasks;
import io.tidemark.internal.wire.WireSerializer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The connection to a cluster, on which producers, consumers and administration are built. On a
 * node, use {@code Tidemark.get(system).client()}. Any other actor system connects to the brokers'
 * client ports:
 *
 * <pre>{@code
 * TidemarkClient client = TidemarkClient.connect(system, brokerAddresses);
 * CompletionStage<Done> finished =
 *     client.ensureTopic(NewTopic.of("orders", 6)).thenCompose(topicId -> client.stop());
 * }</pre>
 *
 * <p>A client is thread-safe, and one per cluster is enough. It retries requests for up to {@code
 * tidemark.client.api-timeout}, and runs until {@link #stop} is called or the actor system
 * terminates.
 */
public final class TidemarkClient {
  private static final String CLIENTS_NAME = "tidemark-clients";
  private static final String API_TIMEOUT_PATH = "tidemark.client.api-timeout";

  private final ActorSystem<?> system;
  private final ClusterNodes nodes;
  private final int maxBatchBytes;
  private final Duration apiTimeout;
  private final FetchMemoryLimiter fetchMemory;
  private final SubscribedTopics subscribedTopics = new SubscribedTopics();
  private final RequestRetrier retrier;
  private final ActorSpawner spawner;
  private final ElasticThreadPool pool;
  private final MetadataClient metadata;
  private final PartitionReaderFactory readers;
  private final ClientShutdown shutdown = new ClientShutdown();
  private final Cancellable shutdownTask;
  private final Runnable cancelLateShutdownTask;
  private final ClientMetrics metrics;
  private final Runnable removeFetchMemoryFromMetrics;
  private @Nullable CompletionStage<Done> stopped;

  private TidemarkClient(ActorSystem<?> system, ClusterNodes nodes, int frameBytes) {
    Config config = Objects.requireNonNull(system, "system").settings().config();

    checkSettings(config);

    this.apiTimeout = apiTimeout(config);
    this.fetchMemory = new FetchMemoryLimiter(fetchMemoryBytes(config));
    this.system = system;
    this.pool = ApplicationDispatcher.pool(system);
    this.nodes = nodes;
    this.maxBatchBytes = frameBytes - WireSerializer.OVERHEAD_BYTES;
    this.retrier = new RequestRetrier(nodes, apiTimeout);
    this.spawner = new ActorSpawner(system, CLIENTS_NAME + "-" + UUID.randomUUID());
    this.metadata = new MetadataClient(nodes, retrier);
    this.readers = new PartitionReaderFactory(nodes, spawner, pool, apiTimeout);
    this.shutdownTask =
        CoordinatedShutdown.get(system)
            .addCancellableTask(
                CoordinatedShutdown.PhaseServiceStop(), CLIENTS_NAME, shutdown::drain);
    this.cancelLateShutdownTask = LateShutdownTasks.get(system).add(shutdown::closeProducers);
    this.metrics = ClientMetrics.get(system);
    this.removeFetchMemoryFromMetrics =
        metrics.fetchBuffers().add(fetchMemory::bufferedBytes, fetchMemory.limitBytes());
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
    int frameBytes = FrameSize.acceptedBytes(typed.settings().config());
    return new TidemarkClient(typed, ClusterNodes.ofClientPorts(typed, bootstrap), frameBytes);
  }

  /**
   * Creates a client that finds the brokers through Akka remoting, and connects to their ports for
   * other nodes, {@code tidemark.ports.data}. Use it only in an actor system that is trusted like a
   * node, such as a member of the Akka cluster, and use {@link #connect} elsewhere. An actor system
   * can reach only one cluster in this way: the cluster of its own node or, without a node, the
   * cluster of its newest client.
   *
   * <p>A batch of records must fit into this actor system's {@code tidemark.max-frame-size}, so
   * give it the same value as the nodes.
   *
   * @param bootstrap the remoting {@code host:port} of one or more brokers
   * @throws IllegalArgumentException if the list is empty or a setting is invalid
   */
  public static TidemarkClient connectByRemoting(
      ClassicActorSystemProvider system, List<String> bootstrap) {
    ActorSystem<?> typed = Adapter.toTyped(system.classicSystem());
    Config config = typed.settings().config();

    ArteryConnectionMonitor.start(typed);
    return new TidemarkClient(
        typed, new ClusterNodes(typed, bootstrap), FrameSize.maxBytes(config));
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
    FrameSize.maxBytes(config);
    apiTimeout(config);
    fetchMemoryBytes(config);
    ProducerConfig.from(config.getConfig(ProducerConfig.CONFIG_PATH));
    ConsumerConfig.from(config.getConfig(ConsumerConfig.CONFIG_PATH));
    CommitterConfig.from(config.getConfig(CommitterConfig.CONFIG_PATH));
  }

  private static long fetchMemoryBytes(Config config) {
    return new SettingsReader(config).getBytes("tidemark.client.fetch-memory", 1 << 20, 1L << 40);
  }

  private static Duration apiTimeout(Config config) {
    return Duration.ofMillis(
        new SettingsReader(config)
            .getMillis(API_TIMEOUT_PATH, Duration.ofMillis(10), Duration.ofHours(1)));
  }

  /**
   * Generates a random ID for a group member or a transactional producer. If this actor system has
   * a remote address, the ID carries that address's {@link NodeTag}.
   */
  UUID newInstanceId() {
    Address self = system.address();
    UUID random = UUID.randomUUID();
    return self.hasGlobalScope()
        ? NodeTag.of(self.host().get() + ":" + self.port().get()).embedIn(random)
        : random;
  }

  Config config() {
    return system.settings().config();
  }

  /** Returns how many bytes of records fit into one message of this client's transport. */
  int maxBatchBytes() {
    return maxBatchBytes;
  }

  /** Returns the memory that all consumers of this client share. */
  FetchMemoryLimiter fetchMemory() {
    return fetchMemory;
  }

  ClientMetrics metrics() {
    return metrics;
  }

  SubscribedTopics subscribedTopics() {
    return subscribedTopics;
  }

  ClientShutdown shutdownHooks() {
    return shutdown;
  }

  ActorRef<ProducerActor.Command> startProducer(
      String topic,
      SendQueue sendQueue,
      SendResultDispatcher results,
      ProducerCoreSettings settings,
      ProducerMemoryLimiter memory,
      AtomicLong firstProducerId) {
    return system.systemActorOf(
        ActorFailurePolicy.OWNER_DECIDES.supervise(
            ProducerActor.create(
                topic,
                sendQueue,
                new ProducerActor.Setup(
                    settings, nodes, maxBatchBytes, memory, results, firstProducerId))),
        "tidemark-producer-" + UUID.randomUUID(),
        Props.empty());
  }

  /**
   * Creates a reader for the partition's leader, which hides the records of open and aborted
   * transactions. Call {@link PartitionReader#stop} after use. Fails with {@link ReadException} if
   * the partition number is negative. Whether the partition exists is checked only by the reader's
   * requests.
   */
  public CompletionStage<PartitionReader> reader(String topic, int partition) {
    return reader(topic, partition, IsolationLevel.READ_COMMITTED);
  }

  /**
   * Like {@link #reader(String, int)}, with an isolation level that determines whether open and
   * aborted transactions are visible.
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
   * traffic between racks, but records become visible a little later. The reader hides the records
   * of open and aborted transactions.
   *
   * @param rack the value of {@code tidemark.broker.rack} on these brokers
   */
  public CompletionStage<PartitionReader> reader(String topic, int partition, String rack) {
    return pool.deliver(
        readers.open(
            topic,
            partition,
            new ReaderActor.Source(-1, rack, IsolationLevel.READ_COMMITTED),
            apiTimeout));
  }

  /**
   * Creates a reader for a consumer. Its requests have no timeout, so that a stream continues after
   * any outage. They also wait until a restore is finished, because the original cluster's
   * consumers may be processing the same records.
   *
   * @param topicId the ID that the topic must have, or null to read any topic of that name
   */
  CompletionStage<PartitionReader> retryingReader(
      TopicPartition partition, @Nullable UUID topicId, String rack, IsolationLevel isolation) {
    var source =
        new ReaderActor.Source(-1, rack, isolation, topicId, /* pausesDuringRestore= */ true);
    return readers.open(partition.topic(), partition.partition(), source, null);
  }

  /** Like {@link #retryingReader}, but also works before a restore is finished. */
  CompletionStage<PartitionReader> unpausedReader(
      TopicPartition partition, @Nullable UUID topicId, String rack, IsolationLevel isolation) {
    var source =
        new ReaderActor.Source(-1, rack, isolation, topicId, /* pausesDuringRestore= */ false);
    return readers.open(partition.topic(), partition.partition(), source, null);
  }

  GroupCoordinatorClient groupCoordinators() {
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

  /**
   * Returns the thread pool that runs application callbacks and completes the stages that the API
   * returns.
   */
  ElasticThreadPool pool() {
    return pool;
  }

  /**
   * Creates a reader for one specific replica. It returns the records that this broker has and
   * knows to be committed, without those of open and aborted transactions. {@link
   * PartitionReader#latest} and the other offsets still come from the leader, so the replica may
   * reach them a little later.
   */
  public CompletionStage<PartitionReader> replicaReader(String topic, int partition, int broker) {
    return pool.deliver(
        readers.open(
            topic,
            partition,
            new ReaderActor.Source(broker, "", IsolationLevel.READ_COMMITTED),
            apiTimeout));
  }

  <T> CompletionStage<ActorRef<T>> spawn(Behavior<T> behavior) {
    return spawner.spawn(behavior);
  }

  /**
   * Spawns an actor on the application dispatcher, because the actor calls application code, which
   * may block.
   */
  <T> CompletionStage<ActorRef<T>> spawnOnApplicationDispatcher(Behavior<T> behavior) {
    return spawner.spawn(behavior, DispatcherSelector.fromConfig(ApplicationDispatcher.ID));
  }

  /** Returns the API for administration: groups, replicas, and the controller quorum's voters. */
  public TidemarkAdmin admin() {
    GroupAdmin groups = new GroupAdmin(system, metadata, readers, groupCoordinators());
    CompactionAdmin compaction = new CompactionAdmin(system, nodes, spawner, readers, apiTimeout);
    return new TidemarkAdmin(nodes, metadata, readers, groups, compaction, apiTimeout, pool);
  }

  /**
   * Creates a topic, and completes with its ID once the controller quorum has committed it. The
   * partitions get their leaders shortly afterwards. See {@link NewTopic} for the meaning and
   * ranges of the arguments. Fails with {@link TopicException} if the topic exists, an argument is
   * invalid or the request times out.
   *
   * @param replicationFactor from 1 to the number of brokers
   * @param configs the settings that differ from {@code tidemark.topic-defaults}, such as {@code
   *     retention-time}
   */
  public CompletionStage<UUID> createTopic(
      String name, int partitions, int replicationFactor, Map<String, String> configs) {
    if (configs != null && configs.keySet().stream().anyMatch(Objects::isNull)) {
      return CompletableFuture.failedFuture(
          new TopicException(ErrorCode.INVALID_CONFIG, name, "a setting has no name"));
    }
    CreateTopic request =
        new CreateTopic(UUID.randomUUID(), name, partitions, replicationFactor, configs);
    return pool.deliver(metadata.sendOrFail(name, request).thenApply(created -> request.topicId()));
  }

  /**
   * Creates a topic unless it already exists, so every node can call this method during startup. If
   * too few brokers have registered for the replication factor, the request waits for them for up
   * to {@code tidemark.client.api-timeout}.
   *
   * <p>An existing topic gets the given {@code retention-time} or {@code retention-bytes} if that
   * keeps records longer, which needs the permission {@code ALTER_CONFIGS}. It keeps everything
   * else, and each difference is logged as a warning. No retention is ever shortened.
   *
   * <p>Fails with {@link TopicException} if the topic cannot be created, if an argument is invalid
   * even though the topic exists, or if it exists with another {@code cleanup-policy} than the
   * given one.
   *
   * @return the ID of the new or existing topic
   */
  public CompletionStage<UUID> ensureTopic(NewTopic topic) {
    return pool.deliver(metadata.ensureTopic(topic.toRequest(/* validateOnly= */ false)));
  }

  /**
   * Describes a topic as one of the brokers currently knows it. Fails with {@link TopicException}
   * if no broker responds or the topic is unknown. In the latter case the error is {@link
   * ErrorCode#UNKNOWN_TOPIC_OR_PARTITION}, which can also occur briefly after a topic was created.
   */
  public CompletionStage<TopicDescription> describeTopic(String topic) {
    return pool.deliver(metadata.describeTopic(topic));
  }

  /**
   * Describes the cluster as one of the brokers currently knows it. Fails with {@link
   * TopicException} when no broker responds.
   */
  public CompletionStage<ClusterDescription> describeCluster() {
    return pool.deliver(
        metadata
            .fetchMetadata(null)
            .thenApply(it -> new Results.Cluster(it.brokers(), it.unfenced(), it.controllerId())));
  }

  /**
   * Stops this client gracefully, and leaves the actor system running. Consumers that use a group
   * get 2 seconds to commit, and leave their groups. Producers are then closed, which can take up
   * to their delivery timeout. Finally, any remaining consumers, tables and readers fail, and the
   * client's connections are closed.
   *
   * <p>Afterwards, requests fail with {@link IllegalStateException}, and producers reject all
   * records. Calling this method again waits for the same shutdown.
   *
   * @return a stage that completes when the client has stopped. It fails with {@link
   *     IllegalStateException} for the client of a node, which stops only together with the node
   */
  public synchronized CompletionStage<Done> stop() {
    if (NodeOwnedClient.get(system).isOwnedByNode(this)) {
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
                    cancelLateShutdownTask.run();
                    removeFetchMemoryFromMetrics.run();
                  });
    }
    return pool.deliver(stopped.toCompletableFuture().copy());
  }
}
