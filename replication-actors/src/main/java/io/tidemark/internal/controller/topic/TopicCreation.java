package io.tidemark.internal.controller.topic;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateInternalTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.Failed;
import io.tidemark.internal.protocol.metadata.MetadataRecord.TopicCreated;
import io.tidemark.internal.protocol.metadata.ReplicaCount;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Validates a request to create a topic on the active controller, and writes the topic and all of
 * its partitions to the metadata log atomically. The requester chooses the topic's ID, which lets
 * the controller tell a retry from a conflict with an existing topic.
 */
public final class TopicCreation {

  /**
   * The settings of internal topics. The coordinators depend on them, so the configured topic
   * defaults do not apply.
   */
  private static final Map<String, String> INTERNAL_CONFIG =
      Map.of(
          TopicConfig.MIN_INSYNC_REPLICAS, "2",
          TopicConfig.UNCLEAN_LEADER_ELECTION, "false",
          TopicConfig.MAX_MESSAGE_BYTES, "1052672",
          TopicConfig.RETENTION_BYTES, "unlimited",
          TopicConfig.RETENTION_TIME, "unlimited");

  private TopicCreation() {}

  /**
   * Creates an internal topic, if it does not exist.
   *
   * @param expectedVoters how many voters the quorum is meant to have; fewer than the settings
   *     list, if the cluster has shrunk
   */
  public static ControllerResponse createInternal(
      CreateInternalTopic request, int expectedVoters, MetadataBatchBuilder changes) {
    TopicImage existing = changes.image().topicsByName().get(request.name());
    if (existing != null) {
      return new ControllerResponse.TopicCreated(ErrorCode.NONE, existing.id());
    }
    CreateTopic topic =
        new CreateTopic(request.topicId(), request.name(), request.partitions(), 0, INTERNAL_CONFIG)
            .withWantedReplicas(ReplicaCount.MIN_FAULT_TOLERANT);
    return withReplicationFactor(
        topic,
        Math.min(expectedVoters, request.brokers()),
        changes.image(),
        resolved -> addTopicRecords(resolved, Map.of(), NewPartitions.ANY_BROKER, changes));
  }

  /**
   * Creates the topic that a client has requested.
   *
   * @param expectedVoters how many voters the quorum is meant to have
   */
  public static ControllerResponse createRequested(
      CreateTopic request,
      Map<String, String> defaults,
      int expectedVoters,
      MetadataBatchBuilder changes) {
    return withReplicationFactor(
        request,
        expectedVoters,
        changes.image(),
        resolved -> create(resolved, defaults, NewPartitions.ANY_BROKER, changes));
  }

  /**
   * Chooses the initial replication factor if the request leaves it open, and passes the request to
   * {@code next}.
   */
  private static ControllerResponse withReplicationFactor(
      CreateTopic request,
      int expectedBrokers,
      MetadataImage image,
      Function<CreateTopic, ControllerResponse> next) {
    if (request.replicationFactor() != 0
        || request.name() == null
        || image.topicsByName().containsKey(request.name())) {
      return next.apply(request);
    }
    int brokers = image.activeBrokers().size();
    int replicas = Math.min(request.wantedReplicas(), Math.max(brokers, expectedBrokers));
    if (brokers < replicas) {
      return reject(
          ErrorCode.LEADER_NOT_AVAILABLE,
          "topic '%s' needs %s replicas, but only %s brokers are registered; try again",
          request.name(),
          replicas,
          brokers);
    }
    return next.apply(request.withReplicas(replicas, request.wantedReplicas()));
  }

  /**
   * Validates the topic's name, ID and partition count, and creates it. A retry with the same topic
   * ID succeeds without a change.
   *
   * @param defaults the values of settings that the request does not contain. They are stored with
   *     the topic, because the defaults can differ between nodes and change later
   * @param requiredBroker a broker that should get a replica of each partition, or {@link
   *     NewPartitions#ANY_BROKER}
   */
  static ControllerResponse create(
      CreateTopic request,
      Map<String, String> defaults,
      int requiredBroker,
      MetadataBatchBuilder changes) {
    MetadataImage image = changes.image();
    String name = request.name();
    String problem = TopicName.validationErrorOf(name);
    if (problem != null) {
      return reject(ErrorCode.INVALID_TOPIC_EXCEPTION, "%s", problem);
    }
    if (TopicName.INTERNAL.contains(name)) {
      return reject(
          ErrorCode.INVALID_TOPIC_EXCEPTION,
          "topic '%s' is internal: it is created automatically at its first use",
          name);
    }
    if (request.topicId() == null) {
      return reject(
          ErrorCode.INVALID_REQUEST, "the request to create topic '%s' has no topic id", name);
    }
    if (request.topicId().equals(PartitionId.METADATA.topicId())) {
      return reject(
          ErrorCode.INVALID_REQUEST, "topic '%s' cannot have the id of the metadata log", name);
    }
    TopicImage existing = image.topicsByName().get(name);
    if (existing != null && existing.id().equals(request.topicId())) {
      // This is a retry: the response to an earlier request was lost.
      return new ControllerResponse.TopicCreated(ErrorCode.NONE, existing.id());
    }
    if (existing != null || image.topicsById().containsKey(request.topicId())) {
      return reject(ErrorCode.TOPIC_ALREADY_EXISTS, "topic '%s' already exists", name);
    }
    if (image.deletedTopics().contains(request.topicId())) {
      // A delayed retry must not recreate a deleted topic, because brokers may still have old logs
      // with this topic ID.
      return reject(ErrorCode.INVALID_REQUEST, "topic '%s' was created, and deleted since", name);
    }
    Failed rejection = NewPartitions.checkCount(name, 0, request.partitions(), image);
    if (rejection != null) {
      return rejection;
    }
    return addTopicRecords(request, defaults, requiredBroker, changes);
  }

  /**
   * Validates the topic's replicas and settings, and adds the records that create the topic and its
   * partitions.
   */
  private static ControllerResponse addTopicRecords(
      CreateTopic request,
      Map<String, String> defaults,
      int requiredBroker,
      MetadataBatchBuilder changes) {
    if (changes.image().backups().restore().blocksWrites()) {
      return reject(
          ErrorCode.LEADER_NOT_AVAILABLE,
          "topic '%s': the cluster is being restored; try again",
          request.name());
    }
    NewPartitions partitions =
        new NewPartitions(
            request.name(),
            request.partitions(),
            request.replicationFactor(),
            request.assignment());
    Failed rejection = partitions.checkReplicas(changes.image());
    if (rejection != null) {
      return rejection;
    }
    if (request.wantedReplicas() > NewPartitions.MAX_REPLICATION_FACTOR) {
      return NewPartitions.rejectReplicationFactor(request.name(), request.wantedReplicas());
    }
    rejection = checkConfigs(request, defaults, changes.image());
    if (rejection != null) {
      return rejection;
    }
    int initial = request.replicationFactor();
    ReplicaCount replicas = new ReplicaCount(initial, Math.max(initial, request.wantedReplicas()));
    changes.add(
        new TopicCreated(request.name(), request.topicId(), request.configs(), defaults, replicas));
    partitions.addTo(changes, requiredBroker);
    return new ControllerResponse.TopicCreated(ErrorCode.NONE, request.topicId());
  }

  /** Returns a rejection if the requested settings are invalid, and otherwise null. */
  static @Nullable Failed checkConfigs(
      CreateTopic request, Map<String, String> defaults, MetadataImage image) {
    if (request.configs() == null) {
      return reject(
          ErrorCode.INVALID_CONFIG,
          "the request to create topic '%s' has no settings",
          request.name());
    }
    Map<String, String> all = new HashMap<>(defaults);
    all.putAll(request.configs());
    String problem = TopicConfig.problemOf(all);
    if (problem == null && !TopicName.INTERNAL.contains(request.name())) {
      problem = TopicConfig.sizeProblemOf(request.configs(), image.maxBatchBytes());
    }

    if (problem != null) {
      return reject(ErrorCode.INVALID_CONFIG, "topic '%s': %s", request.name(), problem);
    }
    return null;
  }
}
