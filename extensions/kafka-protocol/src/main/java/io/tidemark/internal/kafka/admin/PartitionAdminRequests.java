package io.tidemark.internal.kafka.admin;

import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.ControllerGateway;
import io.tidemark.internal.kafka.common.SequentialRequests;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.metadata.MetadataImage;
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

  public CompletableFuture<AbstractResponse> reassign(
      AlterPartitionReassignmentsRequest request, Caller caller) {
    boolean mayResize = request.data().allowReplicationFactorChange();
    var response =
        new AlterPartitionReassignmentsResponseData()
            .setAllowReplicationFactorChange(mayResize)
            .setErrorMessage(null);
    SequentialRequests steps = new SequentialRequests();
    for (ReassignableTopic topic : request.data().topics()) {
      var topicResponse = new ReassignableTopicResponse().setName(topic.name());
      response.responses().add(topicResponse);
      for (ReassignablePartition each : topic.partitions()) {
        var move =
            new AlterPartitionReassignment(topic.name(), each.partitionIndex(), each.replicas());
        steps.add(
            () -> reassign(move, mayResize, caller),
            error ->
                topicResponse
                    .partitions()
                    .add(
                        new ReassignablePartitionResponse()
                            .setPartitionIndex(each.partitionIndex())
                            .setErrorCode(error.error().code())
                            .setErrorMessage(error.message())));
      }
    }
    return steps.then(() -> new AlterPartitionReassignmentsResponse(response));
  }

  private CompletableFuture<ApiError> reassign(
      AlterPartitionReassignment move, boolean mayResize, Caller caller) {
    // A reassignment without replicas cancels the one in progress.
List<Integer> targetReplicas = move.replicas();
boolean resizes = targetReplicas != null
            && stateOf(move.topic(), move.partition(), broker.image())
                .filter(
                    state ->
                        state.replicas().size() - state.removing().size() != targetReplicas.size())
                .isPresent();
    if (resizes && !mayResize) { return ControllerGateway.refused(
            Errors.INVALID_REPLICATION_FACTOR,
            "the request does not allow another number of replicas")
        ; } return controller.ask(caller, move);
  }

  private static Optional<PartitionState> stateOf(
      String topic, int partition, MetadataImage image) {
    return Optional.ofNullable(new TopicResolver(image).partition(topic, Uuid.ZERO_UUID, partition))
        .map(image::partition);
  }

  private Map<String, List<Integer>> allPartitions() {
    Map<String, List<Integer>> all = new TreeMap<>();
    broker
        .image()
        .topicsByName()
        .forEach(
            (name, topic) ->
                all.put(name, IntStream.range(0, topic.partitions()).boxed().toList()));
    return all;
  }

  public void listReassignments(
      ListPartitionReassignmentsRequest request, Caller caller, Consumer<AbstractResponse> answer) {
    Map<String, List<Integer>> asked = new TreeMap<>();
    if (request.data().topics() == null) {
      asked.putAll(allPartitions());
    } else {
      request.data().topics().forEach(it -> asked.put(it.name(), it.partitionIndexes()));
    }
    var response = new ListPartitionReassignmentsResponseData().setErrorMessage(null);
    asked.forEach((topic, partitions) -> response.topics().add(movesOf(topic, partitions)));
    response.topics().removeIf(it -> it.partitions().isEmpty());
    answer.accept(new ListPartitionReassignmentsResponse(response));
  }

  private OngoingTopicReassignment movesOf(String topic, List<Integer> partitions) {
    var moves = new OngoingTopicReassignment().setName(topic);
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
          .ifPresent(moves.partitions()::add);
    }
    return moves;
  }

  public CompletableFuture<AbstractResponse> elect(ElectLeadersRequest request, Caller caller) {
    boolean isAll = request.data().topicPartitions() == null;
    boolean unclean = request.data().electionType() == ElectionType.UNCLEAN.value;
    Map<String, List<Integer>> asked = isAll ? allPartitions() : new TreeMap<>();
    if (!isAll) {
      request.data().topicPartitions().forEach(it -> asked.put(it.topic(), it.partitions()));
    }
    var response = new ElectLeadersResponseData();
    SequentialRequests steps = new SequentialRequests();
    for (String topic : asked.keySet()) {
      var topicResponse = new ReplicaElectionResult().setTopic(topic);
      response.replicaElectionResults().add(topicResponse);
      for (int partition : asked.get(topic)) {
        ElectLeader election = new ElectLeader(topic, partition, unclean);
        if (!isAll || !isDone(election, broker.image())) {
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
    return steps.then(() -> new ElectLeadersResponse(response));
  }

  private CompletableFuture<ApiError> electLeader(ElectLeader election, Caller caller) {
    if (isDone(election, broker.image())) { return ControllerGateway.refused(Errors.ELECTION_NOT_NEEDED, null); } return controller.ask(caller, election, image -> isDone(election, image));
  }

  /** Returns whether the partition already has the leader that the election is meant to give it: any leader for an unclean election, and otherwise the preferred replica. */
  private static boolean isDone(ElectLeader election, MetadataImage image) {
    return stateOf(election.topic(), election.partition(), image)
        .filter(
            state ->
                election.unclean()
                    ? state.leader() != PartitionState.NO_LEADER
                    : state.leader() == state.replicas().get(0))
        .isPresent();
  }
}
