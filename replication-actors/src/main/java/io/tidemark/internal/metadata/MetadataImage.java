package io.tidemark.internal.metadata;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerFenced;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerRegistered;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerShuttingDown;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerSnapshot;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerUnfenced;
import io.tidemark.internal.protocol.metadata.MetadataRecord.ClusterNamed;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.MetadataRecord.ProducerIdsGiven;
import io.tidemark.internal.protocol.metadata.MetadataRecord.TopicCreated;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.metadata.ReplicaCount;
import io.tidemark.internal.protocol.metadata.SettingsOwner;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import io.tidemark.internal.wire.WireSerializer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.pcollections.HashTreePMap;
import org.pcollections.HashTreePSet;
import org.pcollections.OrderedPSet;
import org.pcollections.PMap;
import org.pcollections.PSet;
import org.pcollections.PVector;
import org.pcollections.TreePMap;
import org.pcollections.TreePVector;

/**
 * An immutable view of the cluster's metadata, such as brokers, topics and partition leaders. Each
 * node builds it by applying the records of the controller quorum's metadata log up to some offset.
 * Applying a record returns a new image, which shares most of its data with the previous image.
 *
 * <p>Applying a record that does not fit throws an exception, for example if an offset was skipped
 * or the record names an outdated registration of a broker. A node that continued would differ from
 * the others forever.
 *
 * @param nextOffset offset of the next record to apply
 * @param clusterId a random ID that is the same on all nodes; null until the first broker has
 *     registered
 * @param brokers the brokers by ID
 * @param topicsByName the topics by name
 * @param topicsById the same topics by ID
 * @param partitions the state of each partition
 * @param assignments for each broker ID, the partitions that have a replica on that broker
 * @param preferredLeaders for each broker, the number of partitions that have it as their preferred
 *     leader (first replica)
 * @param nextProducerId the lowest producer ID that has not been reserved yet
 * @param acls the access rules
 * @param deletedTopics IDs of the last deleted topics, oldest first. A broker that was down deletes
 *     their logs when it returns
 * @param backups the state of backups and restores
 * @param features the release that each broker runs, and the feature level, which determines the
 *     record and message formats that the cluster may use
 * @param nodes facts about nodes that survive their restarts, such as whether an operator is
 *     emptying a node in order to remove it
 * @param settings the settings that operators have changed at run time, such as client quotas
 * @param hostings which nodes run each state machine type or the entity journal, by topic name;
 *     removed types keep an entry
 * @param completedChanges the latest changes that clients have requested
 * @param openTransaction the last records before {@code nextOffset} if they belong to a transaction
 *     whose end has not been read; see {@link MetadataBatchCodec}. They have no effect yet
 */
public record MetadataImage(
    long nextOffset,
    @Nullable UUID clusterId,
    PMap<Integer, RegisteredBroker> brokers,
    PMap<String, TopicImage> topicsByName,
    PMap<UUID, TopicImage> topicsById,
    PMap<PartitionId, PartitionState> partitions,
    PMap<Integer, PSet<PartitionId>> assignments,
    PMap<Integer, Integer> preferredLeaders,
    long nextProducerId,
    AclsImage acls,
    PSet<UUID> deletedTopics,
    BackupsImage backups,
    FeaturesImage features,
    NodesImage nodes,
    RuntimeSettings settings,
    PMap<String, StateMachineHosts> hostings,
    CompletedChanges completedChanges,
    PVector<MetadataRecord> openTransaction) {
  static final int MAX_DELETED_TOPICS = 10_000;

  public static final MetadataImage EMPTY =
      new MetadataImage(
          /* nextOffset= */ 0,
          /* clusterId= */ null,
          TreePMap.empty(),
          TreePMap.empty(),
          HashTreePMap.empty(),
          HashTreePMap.empty(),
          HashTreePMap.empty(),
          TreePMap.empty(),
          /* nextProducerId= */ 0,
          AclsImage.NONE,
          OrderedPSet.empty(),
          BackupsImage.NONE,
          FeaturesImage.NONE,
          NodesImage.NONE,
          RuntimeSettings.NONE,
          TreePMap.empty(),
          CompletedChanges.NONE,
          TreePVector.empty());

  private static final Comparator<PartitionId> BY_TOPIC_AND_NUMBER =
      Comparator.comparing(PartitionId::topicId).thenComparingInt(PartitionId::partition);

  /**
   * Returns the image that results from applying the next record of the metadata log. This aborts
   * an open transaction.
   *
   * @throws IllegalArgumentException when the record does not fit the metadata before it
   */
  public MetadataImage apply(long offset, MetadataRecord record) {
    requireNextOffset(offset);
    Draft draft = new Draft(this);
    switch (record) {
      // The cluster
      case ClusterNamed r -> draft.clusterId = r.clusterId();
      case MetadataRecord.FeatureLevelSet r -> raiseFeatureLevel(r, draft);
      case MetadataRecord.SettingsChanged r ->
          draft.settings = settings.with(r.owner(), r.values());
      case ProducerIdsGiven r -> draft.nextProducerId = r.next();
      case MetadataRecord.AclCreated r -> draft.acls = acls.plus(r.acl());
      case MetadataRecord.AclDeleted r -> draft.acls = acls.minus(r.acl());
      case MetadataRecord.ChangeCompleted r -> draft.completedChanges = completedChanges.with(r);

      // The registration and liveness of brokers
      case BrokerSnapshot r -> loadBroker(r, draft);
      case BrokerRegistered r -> registerBroker(offset, r, draft);
      case BrokerFenced r ->
          draft.put(requireBrokerWithEpoch(r.brokerId(), r.brokerEpoch()).asFenced(r.expired()));
      case MetadataRecord.SessionExpired r -> expireSession(r, draft);
      case BrokerUnfenced r ->
          draft.put(requireBrokerWithEpoch(r.brokerId(), r.brokerEpoch()).asUnfenced());
      case MetadataRecord.BrokerStarted r ->
          draft.put(requireBrokerWithEpoch(r.brokerId(), r.brokerEpoch()).asStarted());
      case MetadataRecord.LeaseRevoked r ->
          draft.put(requireBrokerWithEpoch(r.brokerId(), r.brokerEpoch()).asRevoked());
      case BrokerShuttingDown r ->
          draft.put(requireBrokerWithEpoch(r.brokerId(), r.brokerEpoch()).withShuttingDown());
      case MetadataRecord.BrokerUnregistered r -> unregisterBroker(r, draft);

      // Facts about nodes that survive their restarts
      case MetadataRecord.NodeChanged r -> changeNode(r, draft);
      case MetadataRecord.DirectoriesSeen r -> draft.nodes = nodes.with(r);
      case MetadataRecord.QuorumRecovered r ->
          draft.nodes = nodes.afterForcedRecovery(r.brokerId());
      case MetadataRecord.RecognizedClusterChanged r -> draft.nodes = nodes.with(r.cluster());

      // Topics and partitions
      case TopicCreated r -> createTopic(r, draft);
      case MetadataRecord.TopicConfigured r -> configureTopic(r, draft);
      case MetadataRecord.TopicDeleted r -> draft.deleteTopic(r.topicId());
      case PartitionChanged r -> draft.put(r.partition(), r.state());
      case MetadataRecord.HostingChanged r ->
          draft.hostings = hostings.plus(r.topic(), r.hosting());

      // Backups and restores
      case MetadataRecord.BackupsChanged r -> draft.backups = backups.with(r.status());
      case MetadataRecord.StoreWriterChanged r -> draft.backups = backups.with(r.writer());
      case MetadataRecord.RestoreChanged r -> draft.backups = backups.with(r.restore());
      case MetadataRecord.RestoreOrdered r -> draft.backups = backups.with(r);
      case MetadataRecord.OriginChanged r -> draft.backups = backups.with(r.origin());
      case MetadataRecord.TopicRestored r -> markTopicRestored(r, draft);

      // These records only occupy an offset.
      case MetadataRecord.LeaderStarted _, MetadataRecord.NoOperation _ -> {}
    }
    return draft.build(offset + 1);
  }

  private void raiseFeatureLevel(MetadataRecord.FeatureLevelSet r, Draft draft) {
    require(
        r.level().number() > features.level().number(),
        "%s is not above %s",
        r.level(),
        features.level());
    draft.features = features.with(r.level());
  }

  private void loadBroker(BrokerSnapshot r, Draft draft) {
    draft.put(brokerFromSnapshot(r));
    draft.features = features.with(r.brokerId(), r.buildVersion());
  }

  private void registerBroker(long offset, BrokerRegistered r, Draft draft) {
    draft.put(brokerFromRegistration(offset, r));
    draft.features = features.with(r.brokerId(), r.buildVersion());
    if (clusterId == null) {
      // The controller has no source of randomness, so the cluster borrows its first broker's
      // random ID.
      draft.clusterId = r.incarnation();
    }
  }

  private void expireSession(MetadataRecord.SessionExpired r, Draft draft) {
    RegisteredBroker suspected = requireBrokerWithEpoch(r.brokerId(), r.brokerEpoch());
    require(suspected.isSuspected(), "broker %s was not reported dead", r.brokerId());
    draft.put(suspected.asExpiredWhileFenced());
  }

  private void unregisterBroker(MetadataRecord.BrokerUnregistered r, Draft draft) {
    require(partitionsOn(r.brokerId()).isEmpty(), "broker %s has replicas", r.brokerId());
    draft.brokers = brokers.minus(requireBrokerWithEpoch(r.brokerId(), r.brokerEpoch()).id());
    draft.assignments = assignments.minus(r.brokerId());
    draft.features = features.without(r.brokerId());
    draft.nodes = nodes.with(r.brokerId(), NodeState.ACTIVE);
    draft.settings = settings.with(SettingsOwner.broker(r.brokerId()), Map.of());
  }

  private void changeNode(MetadataRecord.NodeChanged r, Draft draft) {
    require(brokers.containsKey(r.brokerId()), "broker %s is not registered", r.brokerId());
    draft.nodes = nodes.with(r.brokerId(), r.state());
  }

  private void createTopic(TopicCreated r, Draft draft) {
    require(!topicsByName.containsKey(r.name()), "topic '%s' already exists", r.name());
    require(!topicsById.containsKey(r.topicId()), "topic id %s already exists", r.topicId());
    draft.put(TopicImage.of(r));
  }

  private void configureTopic(MetadataRecord.TopicConfigured r, Draft draft) {
    require(topicsById.containsKey(r.topicId()), "topic id %s does not exist", r.topicId());
    draft.put(requireTopic(r.topicId()).withConfigs(r.configs()).withGrowth(r.hasGrown()));
  }

  private void markTopicRestored(MetadataRecord.TopicRestored r, Draft draft) {
    require(topicsById.containsKey(r.topicId()), "topic id %s does not exist", r.topicId());
    draft.backups = backups.with(r);
  }

  /** Returns the image in which the next record is added to the open transaction. */
  MetadataImage holdBack(long offset, MetadataRecord record) {
    requireNextOffset(offset);
    Draft draft = new Draft(this);
    draft.openTransaction = openTransaction.plus(record);
    return draft.build(offset + 1);
  }

  private void requireNextOffset(long offset) {
    require(
        offset == nextOffset,
        "expected the record at offset %s, but got offset %s",
        nextOffset,
        offset);
  }

  /** Returns whether the partition's topic is known to be deleted. */
  public boolean isDeleted(PartitionId partition) {
    return deletedTopics.contains(partition.topicId());
  }

  /**
   * Returns whether the brokers of all replicas are running, but no replica is known to have the
   * partition's committed records. A partition does not count if it has lost at most unflushed
   * writes, and is about to elect a leader by itself.
   */
  public boolean isLost(PartitionId partition) {
    PartitionState state = requirePartition(partition);
    return state.isr().isEmpty()
        && state.elr().isEmpty()
        && (state.lastKnownElr().isEmpty() || !state.offline().isEmpty())
        && !backups.isDownloading(partition.topicId())
        && state.replicas().stream().allMatch(it -> requireBroker(it).isEligible());
  }

  /** Returns the state of a partition, or null if the partition does not exist. */
  public @Nullable PartitionState partition(PartitionId partition) {
    return partitions.get(partition);
  }

  /**
   * Returns the state of a partition that must exist, for example because this image has listed it.
   *
   * @throws IllegalStateException if the partition does not exist
   */
  public PartitionState requirePartition(PartitionId partition) {
    return requireEntry(partitions, partition, "partition");
  }

  /**
   * Returns the ID of a cluster in which a broker is known to have registered.
   *
   * @throws IllegalStateException if the cluster has no ID yet
   */
  public UUID requireClusterId() {
    if (clusterId == null) {
      throw new IllegalStateException(
          "the cluster has no ID until its first broker has registered");
    }
    return clusterId;
  }

  /**
   * Returns a topic that must exist, such as the topic of one of this image's partitions.
   *
   * @throws IllegalStateException if the topic does not exist
   */
  public TopicImage requireTopic(UUID topicId) {
    return requireEntry(topicsById, topicId, "topic");
  }

  /**
   * Returns the topic with this name, which must exist.
   *
   * @throws IllegalStateException if the topic does not exist
   */
  public TopicImage requireTopic(String name) {
    return requireEntry(topicsByName, name, "topic");
  }

  /**
   * Returns a broker that must be registered. That is true of every broker that has a replica,
   * because such a broker cannot be unregistered.
   *
   * @throws IllegalStateException if the broker is not registered
   */
  public RegisteredBroker requireBroker(int brokerId) {
    return requireEntry(brokers, brokerId, "broker");
  }

  private static <K, V> V requireEntry(Map<K, V> entries, K key, String entryKind) {
    V value = entries.get(key);
    if (value == null) {
      throw new IllegalStateException("the metadata has no %s %s".formatted(entryKind, key));
    }
    return value;
  }

  /**
   * Describes a partition for errors and log lines, by its number and its topic's name. If the name
   * is unknown, the topic's ID is used instead.
   */
  public String nameOf(PartitionId partition) {
    return partition.describe(topicNameOf(partition));
  }

  /** Returns the name of the partition's topic, or the topic's ID if its name is unknown. */
  public String topicNameOf(PartitionId partition) {
    TopicImage topic = topicsById.get(partition.topicId());
    return topic == null ? partition.topicId().toString() : topic.name();
  }

  /**
   * Returns a topic's partitions in ascending order, or an empty list if the topic does not exist.
   */
  public List<PartitionId> partitionsOf(@Nullable String topic) {
    TopicImage topicImage = topic == null ? null : topicsByName.get(topic);
    if (topicImage == null) {
      return List.of();
    }
    return IntStream.range(0, topicImage.partitions())
        .mapToObj(number -> new PartitionId(topicImage.id(), number))
        .toList();
  }

  /**
   * Returns the partitions that have a replica on this broker, sorted by topic ID and partition
   * number.
   */
  public List<PartitionId> partitionsOn(int brokerId) {
    return assignments.getOrDefault(brokerId, HashTreePSet.empty()).stream()
        .sorted(BY_TOPIC_AND_NUMBER)
        .toList();
  }

  /**
   * Returns what nodes have declared about running the state machine type or journal that this
   * topic stores. Unlike {@link #hostsOf}, the result can include processes that have since been
   * replaced.
   */
  public StateMachineHosts hosting(String topic) {
    return hostings.getOrDefault(topic, StateMachineHosts.NONE);
  }

  /**
   * Returns the node processes that have started this topic's state machine type or journal. A
   * process that is down counts until its node registers again or is unregistered.
   */
  public List<StateMachineHosts.Host> hostsOf(String topic) {
    return hosting(topic).hosts().stream().filter(this::isRegistered).toList();
  }

  /**
   * Returns whether the given process is the one that is currently registered with its broker ID.
   */
  public boolean isRegistered(StateMachineHosts.Host host) {
    RegisteredBroker broker = brokers.get(host.brokerId());
    return broker != null && host.isProcessOf(broker.incarnation());
  }

  /**
   * Returns the brokers that have storage and are not being drained, whether they are running or
   * not. They may get replicas and become voters.
   */
  public List<RegisteredBroker> activeBrokers() {
    return brokers.values().stream()
        .filter(it -> nodes.stateOf(it.id()).mode() == NodeState.Mode.ACTIVE)
        .toList();
  }

  /**
   * Returns whether a broker has the code that a leader of this topic needs. An internal topic
   * needs the module {@code tidemark-services}, and a node without it can only follow.
   */
  public boolean mayLead(int brokerId, String topic) {
    return !nodes.stateOf(brokerId).withoutServices() || !TopicName.isInternal(topic);
  }

  /**
   * Returns whether the cluster has nodes with storage, and all of them lack the services. A node
   * that is down counts as it last registered, so a restart does not change the result.
   */
  public boolean lacksServices() {
    List<NodeState> withStorage =
        brokers.keySet().stream()
            .map(nodes::stateOf)
            .filter(node -> node.mode() != NodeState.Mode.NO_STORAGE)
            .toList();
    return !withStorage.isEmpty() && withStorage.stream().allMatch(NodeState::withoutServices);
  }

  /** Returns the registered brokers by the UIDs of their actor systems. */
  public Map<Long, RegisteredBroker> brokersByUid() {
    Map<Long, RegisteredBroker> byUid = new HashMap<>();
    brokers.values().forEach(broker -> byUid.put(broker.uid(), broker));
    return byUid;
  }

  /**
   * Returns the initial and the target replication factor of the partition's topic, which must
   * exist.
   */
  public ReplicaCount replicaCountOf(PartitionId partition) {
    return requireTopic(partition.topicId()).replicas();
  }

  /**
   * Returns the size of the largest message that all registered brokers accept, or {@link
   * Integer#MAX_VALUE} if there are no brokers.
   */
  public int smallestMaxMessageBytes() {
    return brokers.values().stream()
        .mapToInt(RegisteredBroker::maxMessageBytes)
        .min()
        .orElse(Integer.MAX_VALUE);
  }

  /** Returns the size of the largest record batch that the transport of every broker can carry. */
  public int maxBatchBytes() {
    return smallestMaxMessageBytes() - WireSerializer.OVERHEAD_BYTES;
  }

  MetadataImage withNextOffset(long offset) {
    return new Draft(this).build(offset);
  }

  private static RegisteredBroker brokerFromSnapshot(BrokerSnapshot r) {
    return new RegisteredBroker(
        r.brokerId(),
        r.brokerEpoch(),
        r.incarnation(),
        r.directoryId(),
        r.address(),
        r.livenessPort(),
        r.rack(),
        r.maxMessageBytes(),
        r.fenced(),
        r.shuttingDown(),
        r.interrupted(),
        r.expired(),
        r.kafkaAddress(),
        r.clientPort(),
        r.revoked(),
        /* expiredWhileFenced= */ false,
        /* started= */ false);
  }

  /**
   * Creates the entry of a newly registered broker, which is fenced until it has caught up with the
   * metadata log. The record's offset becomes the broker epoch.
   */
  private static RegisteredBroker brokerFromRegistration(long offset, BrokerRegistered r) {
    return new RegisteredBroker(
        r.brokerId(),
        offset,
        r.incarnation(),
        r.directoryId(),
        r.address(),
        r.livenessPort(),
        Objects.requireNonNullElse(r.rack(), ""),
        r.maxMessageBytes(),
        /* fenced= */ true,
        /* shuttingDown= */ false,
        /* interrupted= */ false,
        /* expired= */ false,
        r.kafkaAddress(),
        r.clientPort(),
        /* revoked= */ false,
        /* expiredWhileFenced= */ false,
        /* started= */ false);
  }

  private RegisteredBroker requireBrokerWithEpoch(int id, long epoch) {
    RegisteredBroker broker = brokers.get(id);
    if (broker == null || broker.epoch() != epoch) {
      throw new IllegalArgumentException(
          "broker %s is not registered with epoch %s".formatted(id, epoch));
    }
    return broker;
  }

  private static void require(boolean condition, String message, Object... arguments) {
    if (!condition) {
      throw new IllegalArgumentException(message.formatted(arguments));
    }
  }

  /** The components of the next image while a record is applied. */
  private static final class Draft {
    private @Nullable UUID clusterId;
    private PMap<Integer, RegisteredBroker> brokers;
    private PMap<String, TopicImage> topicsByName;
    private PMap<UUID, TopicImage> topicsById;
    private PMap<PartitionId, PartitionState> partitions;
    private PMap<Integer, PSet<PartitionId>> assignments;
    private PMap<Integer, Integer> preferredLeaders;
    private long nextProducerId;
    private AclsImage acls;
    private PSet<UUID> deletedTopics;
    private BackupsImage backups;
    private FeaturesImage features;
    private NodesImage nodes;
    private RuntimeSettings settings;
    private PMap<String, StateMachineHosts> hostings;
    private CompletedChanges completedChanges;
    private PVector<MetadataRecord> openTransaction = TreePVector.empty();

    private Draft(MetadataImage image) {
      clusterId = image.clusterId;
      brokers = image.brokers;
      topicsByName = image.topicsByName;
      topicsById = image.topicsById;
      partitions = image.partitions;
      assignments = image.assignments;
      preferredLeaders = image.preferredLeaders;
      nextProducerId = image.nextProducerId;
      acls = image.acls;
      deletedTopics = image.deletedTopics;
      backups = image.backups;
      features = image.features;
      nodes = image.nodes;
      settings = image.settings;
      hostings = image.hostings;
      completedChanges = image.completedChanges;
    }

    private void put(RegisteredBroker broker) {
      brokers = brokers.plus(broker.id(), broker);
    }

    private void put(TopicImage topic) {
      topicsByName = topicsByName.plus(topic.name(), topic);
      topicsById = topicsById.plus(topic.id(), topic);
    }

    private void put(PartitionId id, PartitionState newState) {
      TopicImage topic = topicsById.get(id.topicId());
      if (topic == null) {
        throw new IllegalArgumentException(
            "partition %s belongs to a topic that does not exist".formatted(id));
      }
      if (id.partition() >= topic.partitions()) {
        put(topic.withPartitions(id.partition() + 1));
      }
      PartitionState oldState = partitions.get(id);
      List<Integer> oldReplicas = oldState == null ? List.of() : oldState.replicas();
      if (!oldReplicas.equals(newState.replicas())) {
        adjustPreferredLeaderCount(oldReplicas, -1);
        adjustPreferredLeaderCount(newState.replicas(), 1);
        oldReplicas.forEach(
            broker -> assignments = assignments.plus(broker, assignedTo(broker).minus(id)));
        newState
            .replicas()
            .forEach(broker -> assignments = assignments.plus(broker, assignedTo(broker).plus(id)));
      }
      partitions = partitions.plus(id, newState);
    }

    private void deleteTopic(UUID topicId) {
      deletedTopics = deletedTopics.plus(topicId);
      if (deletedTopics.size() > MAX_DELETED_TOPICS) {
        deletedTopics = deletedTopics.minus(deletedTopics.iterator().next());
      }
      TopicImage topic = topicsById.get(topicId);
      if (topic == null) {
        // A snapshot lists the IDs of deleted topics without creating those topics first.
        return;
      }
      topicsByName = topicsByName.minus(topic.name());
      topicsById = topicsById.minus(topicId);
      backups = backups.without(topicId);
      for (int i = 0; i < topic.partitions(); i++) {
        PartitionId id = new PartitionId(topicId, i);
        List<Integer> replicas = requireEntry(partitions, id, "partition").replicas();
        adjustPreferredLeaderCount(replicas, -1);
        for (int broker : replicas) {
          assignments = assignments.plus(broker, assignedTo(broker).minus(id));
        }
        partitions = partitions.minus(id);
      }
    }

    private void adjustPreferredLeaderCount(List<Integer> replicas, int delta) {
      if (!replicas.isEmpty()) {
        int preferredLeader = replicas.get(0);
        int count = preferredLeaders.getOrDefault(preferredLeader, 0) + delta;
        preferredLeaders =
            count == 0
                ? preferredLeaders.minus(preferredLeader)
                : preferredLeaders.plus(preferredLeader, count);
      }
    }

    private PSet<PartitionId> assignedTo(int broker) {
      return assignments.getOrDefault(broker, HashTreePSet.empty());
    }

    private MetadataImage build(long nextOffset) {
      return new MetadataImage(
          nextOffset,
          clusterId,
          brokers,
          topicsByName,
          topicsById,
          partitions,
          assignments,
          preferredLeaders,
          nextProducerId,
          acls,
          deletedTopics,
          backups,
          features,
          nodes,
          settings,
          hostings,
          completedChanges,
          openTransaction);
    }
  }
}
