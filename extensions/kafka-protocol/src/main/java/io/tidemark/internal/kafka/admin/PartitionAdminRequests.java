package io.tidemark.internal.kafka.admin;

import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.ControllerGateway;
import io.tidemark.internal.kafka.common.SequentialRequests;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartitionReassignment;
import io.tidemark.internal.protocol.controller.ControllerRequest.ElectLeader;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.security.Caller;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignablePartitionResponse;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignableTopicResponse;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingPartitionReassignment;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingTopicReassignment;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AlterPartitionReassignmentsRequest;
import org.apache.kafka.common.requests.AlterPartitionReassignmentsResponse;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.ElectLeadersRequest;
import org.apache.kafka.common.requests.ElectLeadersResponse;
import org.apache.kafka.common.requests.ListPartitionReassignmentsRequest;
import org.apache.kafka.common.requests.ListPartitionReassignmentsResponse;

/**
 * Handles Kafka's AlterPartitionReassignments, ListPartitionReassignments and ElectLeaders
 * requests, with which operators move replicas and leadership between nodes. Changes are forwarded
 * to the active controller, one partition at a time.
 */
public final class PartitionAdminRequests {
  private final BrokerApi broker;
  private final ControllerGateway controller;

  public PartitionAdminRequests(BrokerApi broker) {
    this.broker = broker;
    this.controller = new ControllerGateway(broker);
  }

  public CompletableFuture<AbstractResponse> handleAlterPartitionReassignments(
      AlterPartitionReassignmentsRequest request, Caller caller) {
    boolean allowsReplicationFactorChange = request.data().allowReplicationFactorChange();
    var response =
        new AlterPartitionReassignmentsResponseData()
            .setAllowReplicationFactorChange(allowsReplicationFactorChange)
            .setErrorMessage(null);
    SequentialRequests steps = new SequentialRequests();
    for (ReassignableTopic topic : request.data().topics()) {
      var topicResponse = new ReassignableTopicResponse().setName(topic.name());
      response.responses().add(topicResponse);
      for (ReassignablePartition partitionRequest : topic.partitions()) {
        var reassignment =
            new AlterPartitionReassignment(
                topic.name(), partitionRequest.partitionIndex(), partitionRequest.replicas());
        steps.add(
            () -> reassignPartition(reassignment, allowsReplicationFactorChange, caller),
            error ->
                topicResponse
                    .partitions()
                    .add(
                        new ReassignablePartitionResponse()
                            .setPartitionIndex(partitionRequest.partitionIndex())
                            .setErrorCode(error.error().code())
                            .setErrorMessage(error.message())));
      }
    }
    return steps.runAll(() -> new AlterPartitionReassignmentsResponse(response));
  }

  private CompletableFuture<ApiError> reassignPartition(
      AlterPartitionReassignment reassignment,
      boolean allowsReplicationFactorChange,
      Caller caller) {
    // A reassignment without replicas cancels the one in progress.
    List<Integer> targetReplicas = reassignment.replicas();
    boolean changesReplicationFactor =
        targetReplicas != null
            && stateOf(reassignment.topic(), reassignment.partition(), broker.image())
                .filter(
                    state ->
                        state.replicas().size() - state.removing().size() != targetReplicas.size())
                .isPresent();
    if (changesReplicationFactor && !allowsReplicationFactorChange) {
      return ControllerGateway.rejection(
          Errors.INVALID_REPLICATION_FACTOR,
          "the request does not allow another number of replicas");
    }
    return controller.forward(caller, reassignment);
  }

  private static Optional<PartitionState> stateOf(
      String topic, int partition, MetadataImage image) {
    return Optional.ofNullable(
            new TopicResolver(image).findPartition(topic, Uuid.ZERO_UUID, partition))
        .map(image::partition);
  }

  private Map<String, List<Integer>> allPartitions() {
    Map<String, List<Integer>> partitionsByTopic = new TreeMap<>();
    for (TopicImage topic : broker.image().topicsByName().values()) {
      partitionsByTopic.put(topic.name(), IntStream.range(0, topic.partitions()).boxed().toList());
    }
    return partitionsByTopic;
  }

  public void handleListPartitionReassignments(
      ListPartitionReassignmentsRequest request,
      Caller caller,
      Consumer<AbstractResponse> respond) {
    Map<String, List<Integer>> requestedPartitions = new TreeMap<>();
    if (request.data().topics() == null) {
      requestedPartitions.putAll(allPartitions());
    } else {
      for (var topic : request.data().topics()) {
        requestedPartitions.put(topic.name(), topic.partitionIndexes());
      }
    }
    var response = new ListPartitionReassignmentsResponseData().setErrorMessage(null);
    requestedPartitions.forEach(
        (topic, partitions) -> response.topics().add(ongoingReassignmentsOf(topic, partitions)));
    response.topics().removeIf(it -> it.partitions().isEmpty());
    respond.accept(new ListPartitionReassignmentsResponse(response));
  }

  private OngoingTopicReassignment ongoingReassignmentsOf(String topic, List<Integer> partitions) {
    var reassignments = new OngoingTopicReassignment().setName(topic);
    for (int partition : partitions) {
      stateOf(topic, partition, broker.image())
          .filter(state -> !state.adding().isEmpty() || !state.removing().isEmpty())
          .map(
              state ->
                  new OngoingPartitionReassignment()
                      .setPartitionIndex(partition)
                      .setReplicas(state.replicas())
                      .setAddingReplicas(state.adding())
                      .setRemovingReplicas(state.removing()))
          .ifPresent(reassignments.partitions()::add);
    }
    return reassignments;
  }

  public CompletableFuture<AbstractResponse> handleElectLeaders(
      ElectLeadersRequest request, Caller caller) {
    boolean isForAllPartitions = request.data().topicPartitions() == null;
    boolean unclean = request.data().electionType() == ElectionType.UNCLEAN.value;
    Map<String, List<Integer>> requestedPartitions =
        isForAllPartitions ? allPartitions() : new TreeMap<>();
    if (!isForAllPartitions) {
      request
          .data()
          .topicPartitions()
          .forEach(it -> requestedPartitions.put(it.topic(), it.partitions()));
    }
    var response = new ElectLeadersResponseData();
    SequentialRequests steps = new SequentialRequests();
    for (String topic : requestedPartitions.keySet()) {
      var topicResponse = new ReplicaElectionResult().setTopic(topic);
      response.replicaElectionResults().add(topicResponse);
      for (int partition : requestedPartitions.get(topic)) {
        ElectLeader election = new ElectLeader(topic, partition, unclean);
        if (!isForAllPartitions || !hasDesiredLeader(election, broker.image())) {
          steps.add(
              () -> electLeader(election, caller),
              error ->
                  topicResponse
                      .partitionResult()
                      .add(
                          new PartitionResult()
                              .setPartitionId(partition)
                              .setErrorCode(error.error().code())
                              .setErrorMessage(error.message())));
        }
      }
    }
    return steps.runAll(() -> new ElectLeadersResponse(response));
  }

  private CompletableFuture<ApiError> electLeader(ElectLeader election, Caller caller) {
    if (hasDesiredLeader(election, broker.image())) {
      return ControllerGateway.rejection(Errors.ELECTION_NOT_NEEDED, null);
    }
    return controller.forward(caller, election);
  }

  /**
   * Returns whether the partition already has the leader that the election is meant to give it: any
   * leader for an unclean election, and otherwise the preferred replica.
   */
  private static boolean hasDesiredLeader(ElectLeader election, MetadataImage image) {
    return stateOf(election.topic(), election.partition(), image)
        .filter(
            state ->
                election.unclean()
                    ? state.leader() != PartitionState.NO_LEADER
                    : state.leader() == state.replicas().get(0))
        .isPresent();
  }
}
