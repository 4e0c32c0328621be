package io.tidemark.internal.kafka.partition;

import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.ClientMemoryLimiter;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;

/**
 * Handles the Fetch requests of Kafka consumers. It finds each request's {@link FetchSession},
 * starts a {@link FetchOperation} to read the partitions that may have changed, and builds the
 * response. Only the port's network thread may pass it requests.
 */
public final class FetchRequests {

  /** The first Fetch version whose response can include the addresses of new leaders (KIP-951). */
  private static final int FIRST_VERSION_WITH_NODE_ENDPOINTS = 16;

  private final BrokerApi broker;
  private final ClientMemoryLimiter memory;
  private final FetchSessionCache sessions;

  public FetchRequests(BrokerApi broker, ClientMemoryLimiter memory, MemoryAccount sessionMemory) {
    this.memory = memory;
    this.broker = broker;
    this.sessions =
        new FetchSessionCache(
            sessionMemory, () -> ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE));
  }

  public void handleFetch(FetchRequest request, Caller caller, Consumer<AbstractResponse> respond) {
    switch (sessions.admit(request, caller, System.nanoTime())) {
      case FetchSessionCache.Rejected(Errors error) ->
          respond.accept(FetchResponse.of(new FetchResponseData().setErrorCode(error.code())));
      case FetchSessionCache.Admitted admitted ->
          new FetchOperation(broker, caller, request, admitted.session(), memory)
              .start(fetches -> respond.accept(responseOf(fetches, admitted, request.version())));
    }
  }

  /** Builds the response, in which an incremental fetch leaves out the partitions without news. */
  private FetchResponse responseOf(
      List<PartitionFetch> fetches, FetchSessionCache.Admitted admitted, short version) {
    var response = new FetchResponseData().setSessionId(admitted.sessionId());
    for (PartitionFetch fetch : fetches) {
      if (fetch.hasNews()) {
        entryOfTopic(fetch.partition().key(), response).partitions().add(fetch.report(version));
      }
    }
    if (version >= FIRST_VERSION_WITH_NODE_ENDPOINTS) {
      addLeaderEndpoints(response);
    }
    admitted.session().finishRequest(fetches);
    return FetchResponse.of(response);
  }

  /** Returns the response's last entry if it is for the partition's topic, or else a new entry. */
  private static FetchableTopicResponse entryOfTopic(
      SessionPartition.Key key, FetchResponseData response) {
    List<FetchableTopicResponse> topics = response.responses();
    if (topics.isEmpty()
        || !topics.getLast().topic().equals(key.topic())
        || !topics.getLast().topicId().equals(key.topicId())) {
      topics.add(new FetchableTopicResponse().setTopic(key.topic()).setTopicId(key.topicId()));
    }
    return topics.getLast();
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
}
