package io.tidemark.internal.kafka.partition;

import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.ClientMemoryLimiter;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchRequest;

/**
 * Handles the Fetch requests of Kafka consumers. It resolves the requested partitions, and starts a
 * {@link FetchOperation} to read them. Incremental fetch sessions (KIP-227) are not supported:
 * every response has session ID 0, which tells the consumer to list all its partitions in each
 * request.
 */
public final class FetchRequests {

  /** The first Fetch version whose response can include the addresses of new leaders (KIP-951). */
  private static final int FIRST_VERSION_WITH_NODE_ENDPOINTS = 16;

  private final BrokerApi broker;
  private final ClientMemoryLimiter memory;

  public FetchRequests(BrokerApi broker, ClientMemoryLimiter memory) {
    this.memory = memory;
    this.broker = broker;
  }

  public void handleFetch(FetchRequest request, Caller caller, Consumer<AbstractResponse> respond) {
    FetchRequestData data = request.data();
    FetchResponseData response = new FetchResponseData();
    Runnable sendResponse =
        () -> {
          if (request.version() >= FIRST_VERSION_WITH_NODE_ENDPOINTS) {
            addLeaderEndpoints(response);
          }
          respond.accept(org.apache.kafka.common.requests.FetchResponse.of(response));
        };
    if (data.sessionId() != 0) {
      response.setErrorCode(Errors.FETCH_SESSION_ID_NOT_FOUND.code());
      sendResponse.run();
      return;
    }
    List<PartitionFetch> fetches = new ArrayList<>();
    boolean hasError = false;
    TopicResolver topics = new TopicResolver(broker.image());
    for (FetchTopic topic : data.topics()) {
      FetchableTopicResponse topicResponse =
          new FetchableTopicResponse().setTopic(topic.topic()).setTopicId(topic.topicId());
      response.responses().add(topicResponse);
      for (FetchPartition partitionRequest : topic.partitions()) {
        PartitionData partition = emptyPartitionResponse(partitionRequest.partition());
        topicResponse.partitions().add(partition);
        PartitionId id =
            topics.findPartition(topic.topic(), topic.topicId(), partitionRequest.partition());
        if (id == null) {
          partition.setErrorCode(TopicResolver.unknownPartitionError(topic.topic()).code());
          hasError = true;
        } else {
          fetches.add(new PartitionFetch(id, partitionRequest, partition));
        }
      }
    }
    new FetchOperation(broker, caller, request, fetches, memory, sendResponse).start(hasError);
  }

  /**
   * Adds the addresses of the current leaders that the partition errors name, so that the client
   * can switch to them without a Metadata request (KIP-951).
   */
  private void addLeaderEndpoints(FetchResponseData response) {
    var leaderIds =
        response.responses().stream()
            .flatMap(topic -> topic.partitions().stream())
            .map(it -> it.currentLeader().leaderId());
    for (RegisteredBroker leader : TopicResolver.reachableBrokers(broker.image(), leaderIds)) {
      var address =
          new FetchResponseData.NodeEndpoint()
              .setNodeId(leader.id())
              .setRack(TopicResolver.rackOf(leader));
      response
          .nodeEndpoints()
          .add(address.setHost(TopicResolver.hostOf(leader)).setPort(TopicResolver.portOf(leader)));
    }
  }

  private static PartitionData emptyPartitionResponse(int partition) {
    return new PartitionData()
        .setPartitionIndex(partition)
        .setHighWatermark(-1)
        .setRecords(MemoryRecords.EMPTY);
  }
}
