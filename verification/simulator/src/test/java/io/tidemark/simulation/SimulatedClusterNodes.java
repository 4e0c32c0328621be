package io.tidemark.simulation;

import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.client.internal.core.metadata.MetadataOrder;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import java.util.function.Consumer;

/**
 * Connects one simulated client to the cluster, in place of {@code ClusterNodes}. It sends lookups
 * to random brokers, and passes the responses through the real {@link MetadataOrder}.
 */
final class SimulatedClusterNodes {
  private static final int MAX_OUTDATED_RETRIES = 3;

  private final Simulation sim;
  private final MetadataOrder order = new MetadataOrder();

  /**
   * The newest generation of the quorum that has responded. After a forced recovery, a real
   * client's transport refuses the nodes of an older generation.
   */
  private long generation;

  SimulatedClusterNodes(Simulation sim) {
    this.sim = sim;
  }

  /** Looks up a topic. There is no result if the topic is unknown, or a message is lost. */
  void describe(String topic, Consumer<TopicDescribed> result) {
    lookUp(
        topic,
        described -> {
          if (described.topicId() != null) {
            result.accept(described);
          }
        });
  }

  /** Looks up a topic like {@link #describe}, but also reports that it is unknown. */
  void lookUp(String topic, Consumer<TopicDescribed> result) {
    lookUp(topic, MAX_OUTDATED_RETRIES, result);
  }

  private void lookUp(String topic, int retries, Consumer<TopicDescribed> result) {
    sim.clients.lookUp(
        topic,
        (described, senderGeneration) -> {
          if (!acceptsGeneration(senderGeneration)) {
            return;
          }
          if (order.accept(described.metadataOffset(), described.topicId(), sim.now)) {
            result.accept(described);
            return;
          }
          sim.coverage.count("outdated-metadata-rejected");
          order.pollOffsetToConfirm(sim.now).ifPresent(this::askQuorum);
          if (retries > 0) {
            sim.clients.after(10 * MS, "another lookup", () -> lookUp(topic, retries - 1, result));
          }
        });
  }

  private boolean acceptsGeneration(long senderGeneration) {
    generation = Math.max(generation, senderGeneration);
    return senderGeneration == generation;
  }

  private void askQuorum(long offsetToConfirm) {
    sim.clients.askController(
        new ControllerRequest.ConfirmMetadataOffset(),
        (answered, senderGeneration) -> {
          if (acceptsGeneration(senderGeneration)
              && answered.response().error() == ErrorCode.NONE) {
            order.handleConfirmation(offsetToConfirm, answered.metadataOffset());
          }
        });
  }

  /** Sends an administrative request, whose effect this client's later lookups must show. */
  void sendChange(ControllerRequest request, Consumer<ControllerResponse> result) {
    sim.clients.askController(
        request,
        (answered, senderGeneration) -> {
          if (acceptsGeneration(senderGeneration)) {
            order.recordChange(answered.metadataOffset());
            if (request instanceof ControllerRequest.DeleteTopic deletion
                && answered.response().error() == ErrorCode.NONE) {
              order.recordDeletion(deletion.topicId());
            }
            result.accept(answered.response());
          }
        });
  }

  /** Sends a request to a broker's replica. The response may never arrive. */
  void sendToReplica(int broker, ReplicaRequest<?> request, Consumer<ReplicaResponse> result) {
    if (order.isDeleted(request.partition().topicId())) {
      sim.coverage.count("request-to-deleted-topic-rejected");
      ReplicaResponse rejection =
          request.errorResponse(ErrorCode.NOT_LEADER_OR_FOLLOWER, "deleted");
      sim.clients.after(1, rejection, () -> result.accept(rejection));
      return;
    }
    ReplicaRequest<?> sent = copyOf(request);
    sim.network.send(
        CLIENT_ENDPOINT,
        broker,
        sent,
        () -> {
          SimulatedReplica replica = sim.replicaAt(broker, request.partition());
          if (replica != null) {
            replica.handleRequest(
                copyOf(sent),
                response ->
                    sim.network.send(
                        broker, CLIENT_ENDPOINT, response, () -> result.accept(response)));
          }
        });
  }

  private static ReplicaRequest<?> copyOf(ReplicaRequest<?> request) {
    return request instanceof ProduceRequest produce ? ProducerClient.copyOf(produce) : request;
  }
}
