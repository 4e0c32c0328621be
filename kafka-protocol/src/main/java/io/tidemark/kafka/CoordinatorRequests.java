package io.tidemark.kafka;

import io.tidemark.broker.BrokerApi;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.PartitionState;
import io.tidemark.controller.Broker;
import io.tidemark.controller.MetadataImage;
import io.tidemark.controller.Topic;
import io.tidemark.group.GroupRequests;
import io.tidemark.protocol.Access;
import io.tidemark.protocol.GroupRequest.FetchOffsets;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.TopicName;
import io.tidemark.request.Caller;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.requests.FindCoordinatorResponse;

/** Which broker coordinates a group: the leader of the group's partition of the internal topic. */
final class CoordinatorRequests {
  private final BrokerApi broker;

  CoordinatorRequests(BrokerApi broker) {
    this.broker = broker;
  }

  void answer(FindCoordinatorRequest request, Caller caller, Consumer<AbstractResponse> answer) {
    boolean isGroup = request.data().keyType() == CoordinatorType.GROUP.id();
    boolean isBatch = request.version() >= FindCoordinatorRequest.MIN_BATCHED_VERSION;
    FindCoordinatorResponseData response = new FindCoordinatorResponseData();
    List<String> keys = isBatch ? request.data().coordinatorKeys() : List.of(request.data().key());
    for (String key : keys) {
      Coordinator found = isGroup ? find(key, caller) : noTransactions();
      if (isBatch) {
        response.coordinators().add(found.setKey(key));
      } else {
        response
            .setErrorCode(found.errorCode())
            .setErrorMessage(found.errorMessage())
            .setNodeId(found.nodeId())
            .setHost(found.host())
            .setPort(found.port());
      }
    }
    answer.accept(new FindCoordinatorResponse(response));
  }

  private Coordinator find(String groupId, Caller caller) {
    if (!broker.allows(caller, Access.group(Operation.DESCRIBE, groupId))) {
      return failed(
          Errors.GROUP_AUTHORIZATION_FAILED, "this client is not authorized for the group");
    }
    MetadataImage image = broker.image();
    Topic topic = image.topicsByName().get(TopicName.GROUPS);
    if (topic == null) {
      // The broker creates the topic when it is asked for a group; the client tries again.
      broker.group(caller, new FetchOffsets(groupId), ignored -> {});
      return failed(Errors.COORDINATOR_NOT_AVAILABLE, "the topic of the groups is being created");
    }
    int partition = GroupRequests.partitionOf(groupId, topic.partitions());
    PartitionState state = image.partition(new PartitionId(topic.id(), partition));
    Broker leader = image.brokers().get(state.leader());
    return leader == null || leader.kafkaAddress().isEmpty()
        ? failed(Errors.COORDINATOR_NOT_AVAILABLE, "the group has no coordinator at the moment")
        : new Coordinator()
            .setNodeId(leader.id())
            .setHost(Topics.hostOf(leader))
            .setPort(Topics.portOf(leader));
  }

  private static Coordinator noTransactions() {
    return failed(
        Errors.INVALID_REQUEST,
        "Tidemark has no transactions yet: remove transactional.id from the producer's settings");
  }

  private static Coordinator failed(Errors error, String message) {
    return new Coordinator()
        .setErrorCode(error.code())
        .setErrorMessage(message)
        .setNodeId(-1)
        .setHost("")
        .setPort(-1);
  }
}
