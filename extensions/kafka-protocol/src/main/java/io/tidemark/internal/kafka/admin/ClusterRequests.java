package io.tidemark.internal.kafka.admin;

import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.AuthorizedOperations;
import io.tidemark.internal.kafka.common.ControllerGateway;
import io.tidemark.internal.kafka.common.KafkaErrors;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.AddVoter;
import io.tidemark.internal.protocol.controller.ControllerRequest.DescribeQuorum;
import io.tidemark.internal.protocol.controller.ControllerRequest.RemoveVoter;
import io.tidemark.internal.protocol.controller.ControllerRequest.UnregisterBroker;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.QuorumDescribed;
import io.tidemark.internal.protocol.controller.QuorumDescription;
import io.tidemark.internal.security.Caller;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AddRaftVoterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Listener;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Node;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.message.DescribeQuorumResponseData.TopicData;
import org.apache.kafka.common.message.RemoveRaftVoterResponseData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AddRaftVoterRequest;
import org.apache.kafka.common.requests.AddRaftVoterResponse;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DescribeClusterRequest;
import org.apache.kafka.common.requests.DescribeClusterResponse;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.requests.DescribeQuorumResponse;
import org.apache.kafka.common.requests.RemoveRaftVoterRequest;
import org.apache.kafka.common.requests.RemoveRaftVoterResponse;
import org.apache.kafka.common.requests.UnregisterBrokerRequest;
import org.apache.kafka.common.requests.UnregisterBrokerResponse;
import org.jspecify.annotations.Nullable;

/**
 * Handles the Kafka admin requests about cluster membership: DescribeCluster, DescribeQuorum,
 * AddRaftVoter, RemoveRaftVoter and UnregisterBroker. DescribeCluster is served from this node's
 * metadata, and the others are forwarded to the active controller.
 */
public final class ClusterRequests {
  private static final String METADATA_TOPIC = "__cluster_metadata";

  private final int brokerId;
  private final BrokerApi broker;
  private final ControllerGateway controller;

  public ClusterRequests(int brokerId, BrokerApi broker) {
    this.brokerId = brokerId;
    this.broker = broker;
    this.controller = new ControllerGateway(broker);
  }

  public void handleDescribeCluster(
      DescribeClusterRequest request, Caller caller, Consumer<AbstractResponse> respond) {
    MetadataImage image = broker.image();
    // This node names itself as the controller, because every node forwards admin requests.
    var response =
        new DescribeClusterResponseData()
            .setClusterId(String.valueOf(image.clusterId()))
            .setControllerId(brokerId);
    if (request.data().includeClusterAuthorizedOperations()) {
      response.setClusterAuthorizedOperations(AuthorizedOperations.ofCluster(broker, caller));
    }
    if (request.data().endpointType() != response.endpointType()) {
      response
          .setErrorCode(Errors.MISMATCHED_ENDPOINT_TYPE.code())
          .setErrorMessage("controllers have no port of their own; use --bootstrap-server");
    }
    for (RegisteredBroker registered : image.brokers().values()) {
      if (!registered.kafkaAddress().isEmpty()
          && (!registered.fenced() || request.data().includeFencedBrokers())) {
        response
            .brokers()
            .add(
                new DescribeClusterBroker()
                    .setBrokerId(registered.id())
                    .setHost(TopicResolver.hostOf(registered))
                    .setPort(TopicResolver.portOf(registered))
                    .setRack(TopicResolver.rackOf(registered))
                    .setIsFenced(registered.fenced()));
      }
    }
    respond.accept(new DescribeClusterResponse(response));
  }

  public void handleDescribeQuorum(
      DescribeQuorumRequest request, Caller caller, Consumer<AbstractResponse> respond) {
    if (!request
        .data()
        .equals(DescribeQuorumRequest.singletonRequest(new TopicPartition(METADATA_TOPIC, 0)))) {
      respond.accept(
          new DescribeQuorumResponse(
              DescribeQuorumRequest.getPartitionLevelErrorResponse(
                  request.data(), Errors.UNKNOWN_TOPIC_OR_PARTITION)));
      return;
    }
    broker.sendToController(
        caller,
        new DescribeQuorum(),
        result -> {
          DescribeQuorumResponseData response;
          if (result instanceof QuorumDescribed described) {
            response = toQuorumResponse(described.quorum(), request.version() >= 2);
          } else {
            response =
                new DescribeQuorumResponseData()
                    .setErrorCode(KafkaErrors.codeOf(result.error(), request))
                    .setErrorMessage(null);
          }
          respond.accept(new DescribeQuorumResponse(response));
        });
  }

  /**
   * Converts the controller's description of the quorum to Kafka's response.
   *
   * @param isDetailed whether the response version includes directory IDs and the voters' addresses
   *     (KIP-853)
   */
  private DescribeQuorumResponseData toQuorumResponse(
      QuorumDescription quorum, boolean isDetailed) {
    long nowMs = System.currentTimeMillis();
    Function<QuorumDescription.Replica, ReplicaState> toReplicaState =
        replica ->
            new ReplicaState()
                .setReplicaId(replica.brokerId())
                .setReplicaDirectoryId(
                    isDetailed ? TopicResolver.kafkaUuidOf(replica.directoryId()) : Uuid.ZERO_UUID)
                .setLogEndOffset(replica.endOffset())
                .setLastFetchTimestamp(
                    replica.sinceFetchMs() < 0 ? -1 : nowMs - replica.sinceFetchMs())
                .setLastCaughtUpTimestamp(
                    replica.sinceCaughtUpMs() < 0 ? -1 : nowMs - replica.sinceCaughtUpMs());
    var metadataLog =
        new PartitionData()
            .setLeaderId(quorum.leaderId())
            .setLeaderEpoch(quorum.leaderEpoch())
            .setHighWatermark(quorum.highWatermark())
            .setCurrentVoters(quorum.voters().stream().map(toReplicaState).toList())
            .setObservers(quorum.observers().stream().map(toReplicaState).toList());
    var response =
        new DescribeQuorumResponseData()
            .setTopics(
                List.of(
                    new TopicData()
                        .setTopicName(METADATA_TOPIC)
                        .setPartitions(List.of(metadataLog))));
    if (isDetailed) {
      quorum.voters().stream()
          .map(it -> broker.image().brokers().get(it.brokerId()))
          .filter(Objects::nonNull)
          .forEach(it -> response.nodes().add(nodeOf(it)));
    }
    return response;
  }

  private static Node nodeOf(RegisteredBroker voter) {
    Node node = new Node().setNodeId(voter.id());
    int port = Integer.parseInt(voter.address().substring(voter.host().length() + 1));
    node.listeners().add(new Listener().setName("CONTROLLER").setHost(voter.host()).setPort(port));
    return node;
  }

  /**
   * Adds a registered broker to the voters. The listeners in the request are not needed, because
   * the controller takes the address from the node's registration.
   */
  public CompletableFuture<AbstractResponse> handleAddRaftVoter(
      AddRaftVoterRequest request, Caller caller) {
    return ifSameCluster(
            request.data().clusterId(),
            () -> addVoter(request.data().voterId(), request.data().voterDirectoryId(), caller))
        .thenApply(
            error ->
                new AddRaftVoterResponse(
                    new AddRaftVoterResponseData()
                        .setErrorCode(error.error().code())
                        .setErrorMessage(error.message())));
  }

  public CompletableFuture<AbstractResponse> handleRemoveRaftVoter(
      RemoveRaftVoterRequest request, Caller caller) {
    return ifSameCluster(
            request.data().clusterId(),
            () -> removeVoter(request.data().voterId(), request.data().voterDirectoryId(), caller))
        .thenApply(
            error ->
                new RemoveRaftVoterResponse(
                    new RemoveRaftVoterResponseData()
                        .setErrorCode(error.error().code())
                        .setErrorMessage(error.message())));
  }

  private CompletableFuture<ApiError> addVoter(int id, Uuid directoryId, Caller caller) {
    RegisteredBroker node = broker.image().brokers().get(id);
    if (node != null && !TopicResolver.kafkaUuidOf(node.directoryId()).equals(directoryId)) {
      return ControllerGateway.rejection(
          Errors.INVALID_REQUEST, describeOtherDirectory(id, directoryId));
    }
    return controller.forward(caller, new AddVoter(id));
  }

  /**
   * Removes a voter if it has the given directory ID. A request that was meant for a lost disk must
   * not remove the node that has replaced it.
   */
  private CompletableFuture<ApiError> removeVoter(int id, Uuid directoryId, Caller caller) {
    CompletableFuture<ControllerResponse> description = new CompletableFuture<>();
    broker.sendToController(Caller.APPLICATION, new DescribeQuorum(), description::complete);
    return description.thenCompose(
        result -> {
          if (!(result instanceof QuorumDescribed described)) {
            return ControllerGateway.rejection(KafkaErrors.closestTo(result.error()), null);
          }
          boolean hasOtherDirectory =
              described.quorum().voters().stream()
                  .anyMatch(
                      it ->
                          it.brokerId() == id
                              && !TopicResolver.kafkaUuidOf(it.directoryId()).equals(directoryId));
          if (hasOtherDirectory) {
            return ControllerGateway.rejection(
                Errors.VOTER_NOT_FOUND, describeOtherDirectory(id, directoryId));
          }
          return controller.forward(caller, new RemoveVoter(id));
        });
  }

  private static String describeOtherDirectory(int id, Uuid directoryId) {
    return "node %s does not have the directory ID %s; look it up with kafka-metadata-quorum describe --replication"
        .formatted(id, directoryId);
  }

  /**
   * Makes a change of the voters, unless the client has named another cluster.
   *
   * @param clusterId the cluster ID that the client expects, or null if it has sent none
   */
  private CompletableFuture<ApiError> ifSameCluster(
      @Nullable String clusterId, Supplier<CompletableFuture<ApiError>> change) {
    String localClusterId = String.valueOf(broker.image().clusterId());
    if (clusterId != null && !clusterId.equals(localClusterId)) {
      return ControllerGateway.rejection(
          Errors.INCONSISTENT_CLUSTER_ID, "this is cluster " + localClusterId);
    }
    return change.get();
  }

  public CompletableFuture<AbstractResponse> handleUnregisterBroker(
      UnregisterBrokerRequest request, Caller caller) {
    int id = request.data().brokerId();
    return controller
        .forward(caller, new UnregisterBroker(id))
        .thenApply(
            error ->
                new UnregisterBrokerResponse(
                    new UnregisterBrokerResponseData()
                        .setErrorCode(error.error().code())
                        .setErrorMessage(error.message())));
  }
}
