package io.tidemark.internal.kafka.partition;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.AuthorizedOperations;
import io.tidemark.internal.kafka.common.NewTopicDefaults;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerResponse.Failed;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.RateLimitedLogger;
import io.tidemark.internal.text.EscapingLogger;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.jspecify.annotations.Nullable;

/**
 * Handles Kafka's Metadata request, with which clients discover the brokers, topics and partition
 * leaders. It responds from this node's copy of the cluster metadata. If automatic topic creation
 * is enabled, it asks the controller to create a missing topic, and returns an error that makes the
 * client retry.
 */
public final class MetadataRequests {

  private final RateLimitedLogger warnings =
      new RateLimitedLogger(EscapingLogger.of(MetadataRequests.class));
  private final int brokerId;
  private final BrokerApi broker;
  private final NewTopicDefaults newTopics;

  public MetadataRequests(int brokerId, BrokerApi broker, NewTopicDefaults newTopics) {
    this.brokerId = brokerId;
    this.broker = broker;
    this.newTopics = newTopics;
  }

  public void handleMetadata(
      MetadataRequest request, Caller caller, Consumer<AbstractResponse> respond) {
    MetadataImage image = broker.image();
    MetadataResponseData response = new MetadataResponseData();
    response.setClusterId(String.valueOf(image.clusterId()));
    TopicResolver.reachableBrokers(image, image.brokers().keySet().stream())
        .forEach(it -> response.brokers().add(describeBroker(it)));
    // This node names itself as the controller, because every node forwards admin requests.
    response.setControllerId(brokerId);
    if (request.isAllTopics()) {
      image.topicsByName().values().stream()
          .filter(it -> isAuthorized(caller, Operation.DESCRIBE, it.name()))
          .forEach(it -> response.topics().add(describeTopic(it, image)));
    } else {
      boolean mayCreate = newTopics.autoCreate() && request.allowAutoTopicCreation();
      Set<String> seenTopics = new HashSet<>();
      for (MetadataRequestTopic topicRequest : request.data().topics()) {
        TopicImage topic =
            new TopicResolver(image).findTopic(topicRequest.name(), topicRequest.topicId());
        String name = topic == null ? topicRequest.name() : topic.name();
        if (topic != null && !seenTopics.add(name)) {
          continue;
        }
        if (name != null && !name.isEmpty() && !isAuthorized(caller, Operation.DESCRIBE, name)) {
          response.topics().add(unauthorizedTopicResponse(topicRequest));
        } else if (topic == null) {
          response.topics().add(handleMissingTopic(topicRequest, mayCreate, caller, image));
        } else {
          response.topics().add(describeTopic(topic, image));
        }
      }
    }
    addAuthorizedOperations(request, caller, response);
    respond.accept(new MetadataResponse(response, request.version()));
  }

  private void addAuthorizedOperations(
      MetadataRequest request, Caller caller, MetadataResponseData response) {
    if (request.data().includeClusterAuthorizedOperations()) {
      response.setClusterAuthorizedOperations(AuthorizedOperations.ofCluster(broker, caller));
    }
    if (request.data().includeTopicAuthorizedOperations()) {
      for (MetadataResponseTopic topic : response.topics()) {
        if (topic.errorCode() == Errors.NONE.code()) {
          topic.setTopicAuthorizedOperations(
              AuthorizedOperations.ofTopic(broker, caller, topic.name()));
        }
      }
    }
  }

  private boolean isAuthorized(Caller caller, Operation operation, String topic) {
    return broker.allows(caller, RequiredPermission.topic(operation, topic));
  }

  private static MetadataResponseTopic unauthorizedTopicResponse(
      MetadataRequestTopic topicRequest) {
    return new MetadataResponseTopic()
        .setName(topicRequest.name())
        .setTopicId(topicRequest.topicId())
        .setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
  }

  private static MetadataResponseBroker describeBroker(RegisteredBroker broker) {
    return new MetadataResponseBroker()
        .setNodeId(broker.id())
        .setHost(TopicResolver.hostOf(broker))
        .setPort(TopicResolver.portOf(broker))
        .setRack(TopicResolver.rackOf(broker));
  }

  private static MetadataResponseTopic describeTopic(TopicImage topic, MetadataImage image) {
    MetadataResponseTopic described =
        new MetadataResponseTopic()
            .setName(topic.name())
            .setTopicId(TopicResolver.kafkaUuidOf(topic))
            .setIsInternal(TopicName.isInternal(topic.name()));
    for (int i = 0; i < topic.partitions(); i++) {
      PartitionState state = image.requirePartition(new PartitionId(topic.id(), i));
      int leader = availableLeader(state, image);
      described
          .partitions()
          .add(
              new MetadataResponsePartition()
                  .setErrorCode(leaderErrorOf(image.brokers().get(leader)).code())
                  .setPartitionIndex(i)
                  .setLeaderId(leader)
                  .setLeaderEpoch(state.leaderEpoch())
                  .setReplicaNodes(state.replicas())
                  .setIsrNodes(state.isr())
                  .setOfflineReplicas(offlineReplicas(state, image)));
    }
    return described;
  }

  /**
   * Returns the partition's leader, or −1 if it is fenced. A fenced broker loses its leaderships
   * over several batches of the metadata log, but is at once missing from the list of brokers.
   */
  public static int availableLeader(PartitionState state, MetadataImage image) {
    return isFenced(state.leader(), image) ? PartitionState.NO_LEADER : state.leader();
  }

  /**
   * Returns the IDs of the replicas that are marked offline, or whose brokers are fenced or
   * unregistered.
   */
  public static List<Integer> offlineReplicas(PartitionState state, MetadataImage image) {
    return state.replicas().stream()
        .filter(id -> state.offline().contains(id) || isFenced(id, image))
        .toList();
  }

  private static boolean isFenced(int id, MetadataImage image) {
    RegisteredBroker broker = image.brokers().get(id);
    return broker == null || broker.fenced();
  }

  /**
   * Returns the partition's error if it has no leader, or if its leader has no listener for Kafka
   * clients.
   */
  private static Errors leaderErrorOf(@Nullable RegisteredBroker leader) {
    if (leader == null) {
      return Errors.LEADER_NOT_AVAILABLE;
    }
    return leader.kafkaAddress().isEmpty() ? Errors.LISTENER_NOT_FOUND : Errors.NONE;
  }

  /**
   * Builds the error entry for a topic that does not exist, and starts creating the topic if that
   * is allowed.
   */
  private MetadataResponseTopic handleMissingTopic(
      MetadataRequestTopic topicRequest, boolean mayCreate, Caller caller, MetadataImage image) {
    MetadataResponseTopic topic =
        new MetadataResponseTopic().setName(topicRequest.name()).setTopicId(topicRequest.topicId());
    if (topicRequest.name() == null
        || (topicRequest.name().isEmpty() && !Uuid.ZERO_UUID.equals(topicRequest.topicId()))) {
      return topic.setErrorCode(Errors.UNKNOWN_TOPIC_ID.code());
    }
    if (TopicName.validationErrorOf(topicRequest.name()) != null) {
      return topic.setErrorCode(Errors.INVALID_TOPIC_EXCEPTION.code());
    }
    // The topic may still be restored from a backup, so let the client retry instead of creating
    // it.
    if (image.backups().isClosedForRestore()) {
      return topic.setErrorCode(Errors.LEADER_NOT_AVAILABLE.code());
    }
    if (!mayCreate || TopicName.isInternal(topicRequest.name())) {
      return topic.setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
    }
    if (!isAuthorized(caller, Operation.CREATE, topicRequest.name())) {
      return unauthorizedTopicResponse(topicRequest);
    }
    autoCreateTopic(topicRequest.name(), caller, image);
    return topic.setErrorCode(Errors.LEADER_NOT_AVAILABLE.code());
  }

  /** Requests the topic's creation without waiting, because the client retries until it exists. */
  private void autoCreateTopic(String topic, Caller caller, MetadataImage image) {

    broker.sendToController(
        // The client has its response already, and may close the connection.
        caller.waitingWhile(() -> true),
        new CreateTopic(
                UUID.randomUUID(),
                topic,
                newTopics.partitions(),
                newTopics.effectiveReplicationFactor(image),
                Map.of())
            .withWantedReplicas(newTopics.replicationFactor()),
        result -> {
          if (result instanceof Failed failed && failed.error() != ErrorCode.TOPIC_ALREADY_EXISTS) {
            warnings.warn(
                () -> "Cannot create the topic that a Kafka client asks for: " + failed.message());
          }
        });
  }
}
