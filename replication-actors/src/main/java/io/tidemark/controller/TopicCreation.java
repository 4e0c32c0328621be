package io.tidemark.controller;

import static io.tidemark.controller.Refusal.refuse;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.PartitionState;
import io.tidemark.protocol.ControllerRequest.CreateInternalTopic;
import io.tidemark.protocol.ControllerRequest.CreateTopic;
import io.tidemark.protocol.ControllerResponse;
import io.tidemark.protocol.MetadataRecord.PartitionChanged;
import io.tidemark.protocol.MetadataRecord.TopicCreated;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.TopicName;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Creates a topic with all of its partitions in one atomic batch. */
final class TopicCreation {
  static final int MAX_PARTITIONS = 1_000;

  /**
   * When a broker fails, one batch changes all of its partitions, and that batch must not be too
   * large.
   */
  static final int MAX_PARTITIONS_IN_ALL = 10_000;

  /**
   * Settings are stored as they are given, and a batch of the metadata log must fit into a message.
   */
  private static final int MAX_VALUE_LENGTH = 100;

  private static final int INTERNAL_REPLICAS = 3;

  /** Settings that the coordinators depend on, independent of defaults for other topics. */
  private static final Map<String, String> INTERNAL_CONFIG =
      Map.of(
          TopicConfig.MIN_INSYNC_REPLICAS, "2",
          TopicConfig.UNCLEAN_LEADER_ELECTION, "false",
          TopicConfig.MAX_MESSAGE_BYTES, "1052672",
          TopicConfig.RETENTION_BYTES, "unlimited",
          TopicConfig.RETENTION_TIME, "unlimited");

  private TopicCreation() {}

  /** Creates an internal topic, if it does not exist. */
  static ControllerResponse createInternal(CreateInternalTopic request, Changes changes) {
    Topic known = changes.image().topicsByName().get(request.name());
    if (known != null) {
      return new ControllerResponse.TopicCreated(ErrorCode.NONE, known.id());
    }
    int brokers = changes.image().brokers().size();
    int replicas = Math.min(INTERNAL_REPLICAS, Math.max(brokers, request.brokers()));
    if (brokers < replicas) {
      return refuse(
          ErrorCode.LEADER_NOT_AVAILABLE,
          "topic '%s' needs %d replicas, but only %d brokers are registered; try again",
          request.name(),
          replicas,
          brokers);
    }
    return place(
        new CreateTopic(
            request.topicId(), request.name(), request.partitions(), replicas, INTERNAL_CONFIG),
        Map.of(),
        changes);
  }

  /**
   * @param defaults for settings that the request does not contain. They are stored with the topic,
   *     because the defaults can differ between nodes and change later
   */
  static ControllerResponse create(
      CreateTopic request, Map<String, String> defaults, Changes changes) {
    MetadataImage image = changes.image();
    String name = request.name();
    String problem = TopicName.problemOf(name);
    if (problem != null) {
      return refuse(ErrorCode.INVALID_TOPIC_EXCEPTION, "%s", problem);
    }
    if (TopicName.isInternal(name)) {
      return refuse(
          ErrorCode.INVALID_TOPIC_EXCEPTION,
          "topic '%s' is internal: it is created automatically at its first use",
          name);
    }
    if (request.topicId() == null) {
      return refuse(
          ErrorCode.INVALID_REQUEST, "the request to create topic '%s' has no topic id", name);
    }
    if (request.topicId().equals(PartitionId.METADATA.topicId())) {
      return refuse(
          ErrorCode.INVALID_REQUEST, "topic '%s' cannot have the id of the metadata log", name);
    }
    Topic known = image.topicsByName().get(name);
    if (known != null && known.id().equals(request.topicId())) {
      // This is a retry: the answer to an earlier request was lost.
      return new ControllerResponse.TopicCreated(ErrorCode.NONE, known.id());
    }
    if (known != null || image.topicsById().containsKey(request.topicId())) {
      return refuse(ErrorCode.TOPIC_ALREADY_EXISTS, "topic '%s' already exists", name);
    }
    if (request.partitions() < 1 || request.partitions() > MAX_PARTITIONS) {
      return refuse(
          ErrorCode.INVALID_REQUEST,
          "topic '%s' cannot have %d partitions; allowed: 1 to %d",
          name,
          request.partitions(),
          MAX_PARTITIONS);
    }
    if (image.partitions().size() + request.partitions() > MAX_PARTITIONS_IN_ALL) {
      return refuse(
          ErrorCode.INVALID_REQUEST,
          "topic '%s' cannot have %d partitions: the limit for all topics together is %d, and %d exist already",
          name,
          request.partitions(),
          MAX_PARTITIONS_IN_ALL,
          image.partitions().size());
    }
    return place(request, defaults, changes);
  }

  private static ControllerResponse place(
      CreateTopic request, Map<String, String> defaults, Changes changes) {
    MetadataImage image = changes.image();
    if (image.brokers().values().stream().noneMatch(Broker::eligible)) {
      return refuse(
          ErrorCode.LEADER_NOT_AVAILABLE,
          "topic '%s': no broker is available for its replicas; try again",
          request.name());
    }
    int brokers = image.brokers().size();
    int replicationFactor = request.replicationFactor();
    if (replicationFactor < 1 || replicationFactor > brokers) {
      return refuse(
          ErrorCode.INVALID_REPLICATION_FACTOR,
          "topic '%s' cannot have replication factor %d; allowed: 1 to the number of brokers, %d",
          request.name(),
          replicationFactor,
          brokers);
    }
    if (request.configs() == null) {
      return refuse(
          ErrorCode.INVALID_CONFIG,
          "the request to create topic '%s' has no settings",
          request.name());
    }
    for (Map.Entry<String, String> setting : request.configs().entrySet()) {
      if (setting.getValue() == null) {
        return refuse(
            ErrorCode.INVALID_CONFIG,
            "topic '%s': setting '%s' has no value; omit the setting to use its default",
            request.name(),
            setting.getKey());
      }
      if (setting.getValue().length() > MAX_VALUE_LENGTH) {
        return refuse(
            ErrorCode.INVALID_CONFIG,
            "topic '%s': the value of '%s' has more than %d characters",
            request.name(),
            setting.getKey(),
            MAX_VALUE_LENGTH);
      }
    }
    Map<String, String> configs = new HashMap<>(defaults);
    configs.putAll(request.configs());
    TopicConfig config;
    try {
      config = TopicConfig.parse(configs);
    } catch (IllegalArgumentException e) {
      return refuse(ErrorCode.INVALID_CONFIG, "topic '%s': %s", request.name(), e.getMessage());
    }
    changes.add(new TopicCreated(request.name(), request.topicId(), configs));
    LeaderElection election = new LeaderElection(image.brokers(), config);
    int partition = 0;
    for (List<Integer> replicas : placement(request, image)) {
      PartitionState state = election.create(replicas);
      changes.add(new PartitionChanged(new PartitionId(request.topicId(), partition++), state));
    }
    return new ControllerResponse.TopicCreated(ErrorCode.NONE, request.topicId());
  }

  private static List<List<Integer>> placement(CreateTopic request, MetadataImage image) {
    ReplicaPlacement placement = new ReplicaPlacement(image.brokers().values());
    List<Integer> preferred =
        image.partitions().values().stream().map(state -> state.replicas().get(0)).toList();
    int toss = Long.hashCode(request.topicId().getLeastSignificantBits());
    int shift = Long.hashCode(request.topicId().getMostSignificantBits());
    int replicas = request.replicationFactor();
    int start = placement.fewestLeaderships(preferred, replicas, toss);
    return placement.place(request.partitions(), replicas, start, shift);
  }
}
