package io.tidemark.internal.kafka.group;

import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.GroupCoordinatorGateway;
import io.tidemark.internal.kafka.common.KafkaErrors;
import io.tidemark.internal.kafka.common.SequentialRequests;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.group.GroupRequest.DeleteGroup;
import io.tidemark.internal.protocol.group.GroupRequest.DeleteOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.ListGroups;
import io.tidemark.internal.protocol.group.GroupResponse.GroupsListed;
import io.tidemark.internal.protocol.group.GroupResponse.ListedGroup;
import io.tidemark.internal.security.Caller;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DeleteGroupsRequest;
import org.apache.kafka.common.requests.DeleteGroupsResponse;
import org.apache.kafka.common.requests.ListGroupsRequest;
import org.apache.kafka.common.requests.ListGroupsResponse;
import org.apache.kafka.common.requests.OffsetDeleteRequest;
import org.apache.kafka.common.requests.OffsetDeleteResponse;

/**
 * Handles Kafka's ListGroups, DeleteGroups and OffsetDelete admin requests by translating them for
 * the consumer group coordinators on this node.
 */
public final class GroupAdminRequests {
  private final int brokerId;
  private final BrokerApi broker;
  private final GroupCoordinatorGateway coordinator;

  public GroupAdminRequests(int brokerId, BrokerApi broker) {
    this.brokerId = brokerId;
    this.broker = broker;
    this.coordinator = new GroupCoordinatorGateway(broker);
  }

  /** Lists only the groups that this broker coordinates, because clients ask every broker. */
  public CompletableFuture<AbstractResponse> handleListGroups(
      ListGroupsRequest request, Caller caller) {
    var response = new ListGroupsResponseData();
    boolean mayDescribeCluster =
        broker.allows(caller, RequiredPermission.cluster(Operation.DESCRIBE));
    Set<String> states = caseInsensitiveSetOf(request.data().statesFilter());
    Set<String> types = caseInsensitiveSetOf(request.data().typesFilter());
    Consumer<ListedGroup> onGroup =
        group -> {
          String state =
              DescribeGroupsRequests.kafkaStateNameOf(group.state(), group.consumerEpoch());
          String type = group.consumerEpoch() > 0 ? "consumer" : "classic";
          if (matches(states, state)
              && matches(types, type)
              && (mayDescribeCluster
                  || broker.allows(
                      caller, RequiredPermission.group(Operation.DESCRIBE, group.id())))) {
            response
                .groups()
                .add(
                    new ListGroupsResponseData.ListedGroup()
                        .setGroupId(group.id())
                        .setProtocolType(group.protocolType())
                        .setGroupState(state)
                        .setGroupType(type));
          }
        };
    SequentialRequests steps = new SequentialRequests();
    MetadataImage image = broker.image();
    for (PartitionId partition : image.partitionsOf(TopicName.GROUPS)) {
      if (image.requirePartition(partition).leader() == brokerId) {
        steps.add(
            () -> listGroupsInPartition(partition.partition(), "", onGroup),
            isComplete -> {
              if (!isComplete) {
                response.setErrorCode(Errors.COORDINATOR_LOAD_IN_PROGRESS.code());
              }
            });
      }
    }
    return steps.runAll(() -> new ListGroupsResponse(response));
  }

  /**
   * Lists the groups in one partition of the groups' internal topic, page by page. The result is
   * false if the coordinator has returned an error, so that the list is incomplete.
   */
  private CompletableFuture<Boolean> listGroupsInPartition(
      int partition, String afterGroupId, Consumer<ListedGroup> onGroup) {
    return coordinator
        .send(Caller.APPLICATION, new ListGroups(partition, afterGroupId))
        .thenCompose(
            response -> {
              if (!(response instanceof GroupsListed page)) {
                return CompletableFuture.completedFuture(false);
              }
              page.groups().forEach(onGroup);
              if (!page.more()) {
                return CompletableFuture.completedFuture(true);
              }
              return listGroupsInPartition(
                  partition, page.groups().get(page.groups().size() - 1).id(), onGroup);
            });
  }

  private static Set<String> caseInsensitiveSetOf(List<String> filter) {
    Set<String> values = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    values.addAll(filter);
    return values;
  }

  private static boolean matches(Set<String> filter, String value) {
    return filter.isEmpty() || filter.contains(value);
  }

  public CompletableFuture<AbstractResponse> handleDeleteGroups(
      DeleteGroupsRequest request, Caller caller) {
    var response = new DeleteGroupsResponseData();
    SequentialRequests steps = new SequentialRequests();
    for (String id : new LinkedHashSet<>(request.data().groupsNames())) {
      steps.add(
          () -> coordinator.send(caller, new DeleteGroup(id)),
          result ->
              response
                  .results()
                  .add(
                      new DeletableGroupResult()
                          .setGroupId(id)
                          .setErrorMessage(GroupCoordinatorGateway.errorMessageOf(result))
                          .setErrorCode(KafkaErrors.codeOf(result.error(), request))));
    }
    return steps.runAll(() -> new DeleteGroupsResponse(response));
  }

  public CompletableFuture<AbstractResponse> handleOffsetDelete(
      OffsetDeleteRequest request, Caller caller) {
    var response = new OffsetDeleteResponseData();
    SequentialRequests steps = new SequentialRequests();
    TopicResolver topics = new TopicResolver(broker.image());
    for (OffsetDeleteRequestTopic topic : request.data().topics()) {
      var topicResponse = new OffsetDeleteResponseTopic().setName(topic.name());
      response.topics().add(topicResponse);
      Map<PartitionId, OffsetDeleteResponsePartition> existingPartitions = new HashMap<>();
      for (OffsetDeleteRequestPartition partitionRequest : topic.partitions()) {
        var partition =
            new OffsetDeleteResponsePartition()
                .setPartitionIndex(partitionRequest.partitionIndex())
                .setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
        topicResponse.partitions().add(partition);
        Optional.ofNullable(
                topics.findPartition(
                    topic.name(), Uuid.ZERO_UUID, partitionRequest.partitionIndex()))
            .ifPresent(id -> existingPartitions.put(id, partition));
      }
      // Skip topics without known partitions, because each request makes the coordinator read all
      // subscriptions. The first topic is always sent, so that errors of the whole group are
      // reported.
      if (existingPartitions.isEmpty() && response.topics().size() > 1) {
        continue;
      }
      steps.add(
          () ->
              coordinator.send(
                  caller,
                  new DeleteOffsets(
                      request.data().groupId(), List.copyOf(existingPartitions.keySet()))),
          result -> {
            switch (result.error()) {
              case NONE, GROUP_SUBSCRIBED_TO_TOPIC, TOPIC_AUTHORIZATION_FAILED ->
                  existingPartitions.values().forEach(it -> it.setErrorCode(result.error().code()));
              default -> response.setErrorCode(KafkaErrors.codeOf(result.error(), request));
            }
          });
    }
    return steps.runAll(() -> new OffsetDeleteResponse(response));
  }
}
