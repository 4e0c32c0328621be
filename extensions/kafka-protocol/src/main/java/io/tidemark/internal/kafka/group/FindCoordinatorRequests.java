package io.tidemark.internal.kafka.group;

import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.kafka.common.TransactionCoordinatorGateway;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.security.Caller;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.requests.FindCoordinatorResponse;

/**
 * Handles Kafka's FindCoordinator request, which asks which node coordinates a consumer group or a
 * transactional ID. As in Kafka, the ID is hashed to a partition of an internal topic, and that
 * partition's leader is the coordinator. The first request triggers the creation of the topic.
 */
public final class FindCoordinatorRequests {
  private final BrokerApi broker;

  public FindCoordinatorRequests(BrokerApi broker) {
    this.broker = broker;
  }

  public void handleFindCoordinator(
      FindCoordinatorRequest request, Caller caller, Consumer<AbstractResponse> respond) {

    boolean isBatch = request.version() >= FindCoordinatorRequest.MIN_BATCHED_VERSION;
    FindCoordinatorResponseData response = new FindCoordinatorResponseData();
    List<String> keys = isBatch ? request.data().coordinatorKeys() : List.of(request.data().key());
    for (String key : keys) {
      Coordinator coordinator = findCoordinator(request.data().keyType(), key, caller);
      if (isBatch) {
        response.coordinators().add(coordinator.setKey(key));
      } else {
        response
            .setErrorCode(coordinator.errorCode())
            .setErrorMessage(coordinator.errorMessage())
            .setNodeId(coordinator.nodeId())
            .setHost(coordinator.host())
            .setPort(coordinator.port());
      }
    }
    respond.accept(new FindCoordinatorResponse(response));
  }

  private Coordinator findCoordinator(byte keyType, String key, Caller caller) {
    if (keyType == CoordinatorType.GROUP.id()) {
      return findPartitionLeader(
          caller,
          RequiredPermission.group(Operation.DESCRIBE, key),
          TopicName.GROUPS,
          partitionCount -> GroupRequestRules.partitionOf(key, partitionCount));
    }
    if (keyType != CoordinatorType.TRANSACTION.id()) {
      return errorResult(
          Errors.INVALID_REQUEST, "only consumer groups and transactions have coordinators");
    }
    if (!TransactionCoordinatorGateway.isValidTransactionalId(key)) {
      return errorResult(
          Errors.INVALID_REQUEST,
          "transactional.id must have 1 to %s characters"
              .formatted(TransactionalProducer.MAX_ID_LENGTH));
    }
    TransactionRequest sampleRequest = new TransactionRequest.DescribeTransaction(key);
    return findPartitionLeader(
        caller,
        sampleRequest.requiredPermission(),
        TopicName.TRANSACTIONS,
        sampleRequest::coordinatorPartition);
  }

  /**
   * Checks the client's permission, and returns the address of the node that leads the key's
   * partition of an internal topic.
   *
   * @param partitionOf returns the key's partition, given the topic's partition count
   */
  private Coordinator findPartitionLeader(
      Caller caller,
      RequiredPermission permission,
      String internalTopic,
      IntUnaryOperator partitionOf) {
    if (!broker.authorize(caller, permission)) {
      return errorResult(
          Errors.forCode(permission.authorizationError().code()),
          "this client is not authorized to " + permission);
    }
    MetadataImage image = broker.image();
    if (image.lacksServices()) {
      return errorResult(
          Errors.INVALID_REQUEST, "no node with storage has the dependency tidemark-services");
    }
    TopicImage topic = image.topicsByName().get(internalTopic);
    if (topic == null) {
      // Describing an internal topic creates it; the client tries again.
      broker.describeTopic(caller, internalTopic, ignored -> {});
      return errorResult(Errors.COORDINATOR_NOT_AVAILABLE, internalTopic + " is being created");
    }
    int partition = partitionOf.applyAsInt(topic.partitions());
    PartitionState state = image.requirePartition(new PartitionId(topic.id(), partition));
    RegisteredBroker leader = image.brokers().get(state.leader());
    if (leader == null || leader.fenced() || leader.kafkaAddress().isEmpty()) {
      return errorResult(Errors.COORDINATOR_NOT_AVAILABLE, "there is no coordinator at the moment");
    }
    return new Coordinator()
        .setNodeId(leader.id())
        .setHost(TopicResolver.hostOf(leader))
        .setPort(TopicResolver.portOf(leader));
  }

  private static Coordinator errorResult(Errors error, String message) {
    return new Coordinator()
        .setErrorCode(error.code())
        .setErrorMessage(message)
        .setNodeId(-1)
        .setHost("")
        .setPort(-1);
  }
}
