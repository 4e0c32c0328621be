package io.tidemark.internal.kafka.admin;

import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.ConcurrentSteps;
import io.tidemark.internal.kafka.common.ControllerGateway;
import io.tidemark.internal.kafka.common.KafkaErrors;
import io.tidemark.internal.kafka.common.NewTopicDefaults;
import io.tidemark.internal.kafka.common.SequentialRequests;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreatePartitions;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.DeleteTopic;
import io.tidemark.internal.protocol.metadata.ReplicaCount;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.settings.TopicSettingAliases;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.CreatePartitionsRequest;
import org.apache.kafka.common.requests.CreatePartitionsResponse;
import org.apache.kafka.common.requests.CreateTopicsRequest;
import org.apache.kafka.common.requests.CreateTopicsResponse;
import org.apache.kafka.common.requests.DeleteRecordsRequest;
import org.apache.kafka.common.requests.DeleteRecordsResponse;
import org.apache.kafka.common.requests.DeleteTopicsRequest;
import org.apache.kafka.common.requests.DeleteTopicsResponse;

/**
 * Handles Kafka's CreateTopics, CreatePartitions, DeleteTopics and DeleteRecords requests. Topic
 * changes are forwarded to the active controller, one request for each topic, and DeleteRecords
 * goes to the partition's leader on this node.
 */
public final class TopicRequests {
  /**
   * The partition count or replication factor with which a client leaves the choice to the broker.
   */
  private static final int UNSPECIFIED = -1;

  private final BrokerApi broker;
  private final NewTopicDefaults defaults;
  private final ControllerGateway controller;
  private final DistinctChanges changes;

  public TopicRequests(BrokerApi broker, NewTopicDefaults defaults, ConcurrentSteps changes) {
    this.changes = new DistinctChanges(changes);
    this.broker = broker;
    this.defaults = defaults;
    this.controller = new ControllerGateway(broker);
  }

  public CompletableFuture<AbstractResponse> handleCreateTopics(
      CreateTopicsRequest request, Caller caller) {
    boolean validateOnly = request.data().validateOnly();
    return changes
        .run(
            request.data().topics(),
            topic -> labelOf(topic.name()),
            topic -> createTopic(topic, validateOnly, caller),
            (topic, error) -> toCreationResult(topic, validateOnly, error, caller))
        .thenApply(
            results -> {
              var response = new CreateTopicsResponseData();
              response.topics().addAll(results);
              return new CreateTopicsResponse(response);
            });
  }

  private static String labelOf(String topic) {
    return "topic '%s'".formatted(topic);
  }

  private CompletableFuture<ApiError> createTopic(
      CreatableTopic topic, boolean validateOnly, Caller caller) {
    List<List<Integer>> assignment = new ArrayList<>();
    for (int i = 0; i < topic.assignments().size(); i++) {
      if (topic.assignments().find(i) == null) {
        return ControllerGateway.rejection(
            Errors.INVALID_REPLICA_ASSIGNMENT, "the assignment lacks partition " + i);
      }
      assignment.add(topic.assignments().find(i).brokerIds());
    }
    Map<String, String> configs;
    try {
      configs = configsOf(topic);
    } catch (ConfigException e) {
      return ControllerGateway.rejection(Errors.INVALID_CONFIG, e.getMessage());
    }
    UUID id = UUID.randomUUID();
    return controller.forward(
        caller,
        new CreateTopic(
            id,
            topic.name(),
            partitionCountOf(topic),
            replicationFactorOf(topic),
            configs,
            assignment,
            validateOnly,
            topic.replicationFactor() == UNSPECIFIED && assignment.isEmpty()
                ? defaults.replicationFactor()
                : 0));
  }

  private static Map<String, String> configsOf(CreatableTopic topic) {
    Map<String, String> configs = new HashMap<>();
    topic.configs().forEach(it -> KafkaTopicConfigs.putValidated(it.name(), it.value(), configs));
    return configs;
  }

  private int partitionCountOf(CreatableTopic topic) {
    if (topic.numPartitions() != UNSPECIFIED) {
      return topic.numPartitions();
    }
    return topic.assignments().isEmpty() ? defaults.partitions() : topic.assignments().size();
  }

  private int replicationFactorOf(CreatableTopic topic) {
    if (topic.replicationFactor() != UNSPECIFIED) {
      return topic.replicationFactor();
    }
    if (topic.assignments().isEmpty()) {
      return defaults.effectiveReplicationFactor(broker.image());
    }
    return topic.assignments().find(0).brokerIds().size();
  }

  /**
   * Predicts the requested topic's metadata from this node's defaults, for a topic that is not in
   * the local metadata.
   */
  private TopicImage predictTopicImage(CreatableTopic topicRequest) {
    return new TopicImage(
            topicRequest.name(),
            new UUID(0, 0),
            partitionCountOf(topicRequest),
            ReplicaCount.FIXED,
            Map.of(),
            defaults.configs(),
            TopicConfig.DEFAULT,
            /* hasGrown= */ false)
        .withConfigs(TopicSettingAliases.toStored(configsOf(topicRequest)));
  }

  /**
   * Builds one topic's entry in the CreateTopics response. The entry includes the new topic's
   * settings if the client may describe them.
   */
  private CreatableTopicResult toCreationResult(
      CreatableTopic topicRequest, boolean validateOnly, ApiError error, Caller caller) {
    String name = topicRequest.name();
    var result =
        new CreatableTopicResult()
            .setName(name)
            .setErrorCode(error.error().code())
            .setErrorMessage(error.message());
    if (error.is(Errors.TOPIC_ALREADY_EXISTS)) {
      // Use Kafka's exact wording, because scripts search for it.
      return result.setErrorMessage("Topic '%s' already exists.".formatted(name));
    }
    if (error.isFailure()) {
      return result;
    }
    // This node may not have the new metadata yet.
    TopicImage existingTopic = validateOnly ? null : broker.image().topicsByName().get(name);
    TopicImage topic = existingTopic == null ? predictTopicImage(topicRequest) : existingTopic;
    result.setTopicId(TopicResolver.kafkaUuidOf(topic));
    if (!broker.allows(caller, RequiredPermission.topic(Operation.DESCRIBE_CONFIGS, name))) {
      return result.setTopicConfigErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
    }
    for (var config : KafkaTopicConfigs.describe(topic)) {
      result
          .configs()
          .add(
              new CreatableTopicConfigs()
                  .setName(config.name())
                  .setValue(config.value())
                  .setReadOnly(config.readOnly())
                  .setConfigSource(config.configSource()));
    }
    return result
        .setNumPartitions(topic.partitions())
        .setReplicationFactor((short) replicationFactorOf(topicRequest));
  }

  public CompletableFuture<AbstractResponse> handleDeleteTopics(
      DeleteTopicsRequest request, Caller caller) {
    return changes
        .run(
            request.topics(),
            topic -> labelOf(topic.name() == null ? topic.topicId().toString() : topic.name()),
            topic -> deleteTopic(topic, caller),
            TopicRequests::toDeletionResult)
        .thenApply(
            results -> {
              var response = new DeleteTopicsResponseData();
              response.responses().addAll(results);
              return new DeleteTopicsResponse(response);
            });
  }

  private static DeletableTopicResult toDeletionResult(DeleteTopicState topic, ApiError error) {
    return new DeletableTopicResult()
        .setName(topic.name())
        .setTopicId(topic.topicId())
        .setErrorCode(error.error().code())
        .setErrorMessage(error.message());
  }

  private CompletableFuture<ApiError> deleteTopic(DeleteTopicState topicRequest, Caller caller) {
    TopicImage topic =
        new TopicResolver(broker.image()).findTopic(topicRequest.name(), topicRequest.topicId());
    String name = topic == null ? topicRequest.name() : topic.name();
    if (name != null
        && !broker.authorize(caller, RequiredPermission.topic(Operation.DESCRIBE, name))) {
      return ControllerGateway.rejection(Errors.TOPIC_AUTHORIZATION_FAILED, null);
    }
    if (topic == null) {
      return ControllerGateway.rejection(TopicResolver.unknownPartitionError(name), null);
    }
    return controller.forward(caller, new DeleteTopic(topic.name(), topic.id()));
  }

  public CompletableFuture<AbstractResponse> handleCreatePartitions(
      CreatePartitionsRequest request, Caller caller) {
    return changes
        .run(
            request.data().topics(),
            topic -> labelOf(topic.name()),
            topic -> createPartitions(topic, request.data().validateOnly(), caller),
            TopicRequests::toGrowthResult)
        .thenApply(
            results ->
                new CreatePartitionsResponse(
                    new CreatePartitionsResponseData().setResults(results)));
  }

  private static CreatePartitionsTopicResult toGrowthResult(
      CreatePartitionsTopic topic, ApiError error) {
    return new CreatePartitionsTopicResult()
        .setName(topic.name())
        .setErrorCode(error.error().code())
        .setErrorMessage(error.message());
  }

  private CompletableFuture<ApiError> createPartitions(
      CreatePartitionsTopic topic, boolean validateOnly, Caller caller) {
    List<List<Integer>> assignment =
        topic.assignments() == null
            ? List.of()
            : topic.assignments().stream().map(CreatePartitionsAssignment::brokerIds).toList();

    // The controller treats a request for the current partition count as a successful retry, but
    // Kafka's clients expect an error.
    boolean hadRequestedCount = broker.image().partitionsOf(topic.name()).size() >= topic.count();
    return controller
        .forward(
            caller, new CreatePartitions(topic.name(), topic.count(), assignment, validateOnly))
        .thenApply(
            error -> {
              if (error.isSuccess() && hadRequestedCount) {
                return new ApiError(
                    Errors.INVALID_PARTITIONS,
                    "topic '%s' already has %s partitions".formatted(topic.name(), topic.count()));
              }
              return error;
            });
  }

  public CompletableFuture<AbstractResponse> handleDeleteRecords(
      DeleteRecordsRequest request, Caller caller) {
    var response = new DeleteRecordsResponseData();
    SequentialRequests steps = new SequentialRequests();
    for (DeleteRecordsTopic topic : request.data().topics()) {
      var topicResponse = new DeleteRecordsTopicResult().setName(topic.name());
      response.topics().add(topicResponse);
      for (DeleteRecordsPartition partition : topic.partitions()) {
        steps.add(
            () -> deleteRecords(request, topic.name(), partition, caller),
            topicResponse.partitions()::add);
      }
    }
    return steps.runAll(() -> new DeleteRecordsResponse(response));
  }

  private CompletableFuture<DeleteRecordsPartitionResult> deleteRecords(
      DeleteRecordsRequest request,
      String topic,
      DeleteRecordsPartition partitionRequest,
      Caller caller) {
    var result =
        new DeleteRecordsPartitionResult()
            .setPartitionIndex(partitionRequest.partitionIndex())
            .setLowWatermark(-1);
    PartitionId id =
        new TopicResolver(broker.image())
            .findPartition(topic, Uuid.ZERO_UUID, partitionRequest.partitionIndex());
    if (id == null) {
      return CompletableFuture.completedFuture(
          result.setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code()));
    }
    TopicImage existingTopic = broker.image().topicsById().get(id.topicId());
    if (existingTopic != null && TopicConfig.isOnlyCompacted(existingTopic.allConfigs())) {
      return CompletableFuture.completedFuture(result.setErrorCode(Errors.POLICY_VIOLATION.code()));
    }
    if (!caller.isWaiting().getAsBoolean()) {
      // The client may have repeated the request elsewhere, and have written new records since.
      return CompletableFuture.completedFuture(
          result.setErrorCode(Errors.REQUEST_TIMED_OUT.code()));
    }
    var completion = new CompletableFuture<DeleteRecordsPartitionResult>();
    broker.sendToReplica(
        caller,
        new io.tidemark.internal.protocol.replica.DeleteRecordsRequest(
            id, -1, partitionRequest.offset()),
        deleted ->
            completion.complete(
                result
                    .setErrorCode(KafkaErrors.codeOf(deleted.error(), request))
                    .setLowWatermark(deleted.logStartOffset())));
    return completion;
  }
}
