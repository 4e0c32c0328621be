package io.tidemark.client;

import io.tidemark.client.internal.TopicDiscovery;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.client.internal.transport.RequestRetrier;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.wire.BrokerMessage.AskController;
import io.tidemark.internal.wire.BrokerMessage.DescribeTopic;
import io.tidemark.internal.wire.BrokerMessage.ListTopics;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.BrokerMessage.TopicsListed;
import io.tidemark.internal.wire.ReplicaMessage.ControllerAnswered;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends a client's metadata and admin requests that need no particular broker, such as describing a
 * topic. A failed request is reported as a {@link TopicException}.
 */
final class MetadataClient {
  private static final Duration CONTROLLER_RETRY_AFTER = Duration.ofSeconds(5);
  private static final Duration METADATA_RETRY_AFTER = Duration.ofSeconds(3);

  private final ClusterNodes nodes;
  private final RequestRetrier retrier;

  MetadataClient(ClusterNodes nodes, RequestRetrier retrier) {
    this.nodes = nodes;
    this.retrier = retrier;
  }

  private static TopicException toException(@Nullable String topic, ControllerResponse response) {
    String message =
        response instanceof ControllerResponse.Failed failed
            ? failed.message()
            : "unexpected answer " + response;
    return new TopicException(response.error(), topic, message);
  }

  /**
   * Sends a request to the controller, and fails with {@link TopicException} if the response has an
   * error. The request is retried if no response arrives, so it must be safe to repeat.
   *
   * @param topic the topic to name in the exception, or null for a request about the whole cluster
   */
  CompletionStage<ControllerResponse> sendOrFail(
      @Nullable String topic, ControllerRequest request) {
    return sendToController(topic, request, error -> true)
        .thenApply(
            response -> {
              if (response.error() != ErrorCode.NONE) {
                throw toException(topic, response);
              }
              return response;
            });
  }

  /**
   * Sends a request to the controller, and retries after retriable errors, for example during a
   * controller failover. The request must be safe to repeat.
   */
  CompletionStage<ControllerResponse> sendToController(
      ControllerRequest request,
      BiFunction<ErrorCode, String, RuntimeException> noResponseException) {
    return askController(request, error -> !error.isRetriable(), noResponseException);
  }

  /**
   * Sends a request to the controller, and retries until {@code isFinal} accepts the response's
   * error code. The request must be safe to repeat.
   */
  private CompletionStage<ControllerResponse> sendToController(
      @Nullable String topic, ControllerRequest request, Predicate<ErrorCode> isFinal) {
    return askController(
        request,
        isFinal,
        (error, reason) ->
            new TopicException(
                error,
                topic,
                "%s; it is unknown whether this %s was done"
                    .formatted(reason, request.getClass().getSimpleName())));
  }

  private CompletionStage<ControllerResponse> askController(
      ControllerRequest request,
      Predicate<ErrorCode> isFinal,
      BiFunction<ErrorCode, String, RuntimeException> noResponseException) {
    return RequestRetrier.mapNoResponse(
            retrier.askAnyBroker(
                ControllerAnswered.class,
                replyTo -> new AskController(0, request, replyTo),
                CONTROLLER_RETRY_AFTER,
                reply -> isFinal.test(reply.response().error())),
            noResponse ->
                noResponseException.apply(noResponse.timedOutOrClosed(), noResponse.getMessage()))
        .thenApply(
            reply ->
                reply.response() instanceof ControllerResponse.Failed failed
                    ? new ControllerResponse.Failed(
                        failed.error(), nodes.explain(failed.error(), failed.message()))
                    : reply.response());
  }

  /** Creates a topic unless it exists, and returns its ID in either case. */
  CompletionStage<UUID> ensureTopic(CreateTopic request) {
    String topic = request.name();
    // At a cluster's first start, the other brokers may register later.
    boolean waitsForBrokers = request.replicationFactor() > 0;
    return sendToController(
            topic, request, it -> !waitsForBrokers || it != ErrorCode.INVALID_REPLICATION_FACTOR)
        .thenCompose(
            response ->
                switch (response.error()) {
                  case NONE -> CompletableFuture.completedFuture(request.topicId());
                  case TOPIC_ALREADY_EXISTS ->
                      describeTopic(topic).thenApply(TopicDescription::topicId);
                  default -> throw toException(topic, response);
                });
  }

  CompletionStage<TopicDescription> describeTopic(String topic) {
    return fetchMetadata(topic)
        .thenApply(
            metadata -> {
              if (metadata.topicId() == null) {
                throw new TopicException(
                    ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, topic, TopicDiscovery.NO_SUCH_TOPIC);
              }
              return new Results.Topic(
                  topic,
                  metadata.topicId(),
                  List.copyOf(metadata.partitions()),
                  metadata.brokers(),
                  metadata.unfenced(),
                  metadata.controllerId());
            });
  }

  /**
   * Fetches a topic's metadata from any broker. An unknown topic is not an error, but has a null ID
   * and no partitions.
   *
   * @param topic null to ask only about the brokers
   */
  CompletionStage<TopicDescribed> fetchMetadata(@Nullable String topic) {

    return RequestRetrier.mapNoResponse(
            retrier.askAnyBroker(
                TopicDescribed.class,
                replyTo -> new DescribeTopic(topic, replyTo),
                METADATA_RETRY_AFTER,
                metadata -> true),
            noResponse -> new TopicException(noResponse.error(), topic, noResponse.getMessage()))
        .thenApply(MetadataClient::requireDescribed);
  }

  private static TopicDescribed requireDescribed(TopicDescribed metadata) {
    // An internal topic can still be described after the services were removed from all nodes.
    if (metadata.error() != ErrorCode.NONE && metadata.topicId() == null) {
      throw new TopicException(metadata.error(), metadata.topic(), metadata.explainError());
    }
    return metadata;
  }

  CompletionStage<SortedMap<String, UUID>> listTopics() {
    return listRemainingTopics(new TreeMap<>());
  }

  private CompletionStage<SortedMap<String, UUID>> listRemainingTopics(
      SortedMap<String, UUID> topicIds) {
    String after = topicIds.isEmpty() ? "" : topicIds.lastKey();
    return RequestRetrier.mapNoResponse(
            retrier.askAnyBroker(
                TopicsListed.class,
                replyTo -> new ListTopics(after, replyTo),
                METADATA_RETRY_AFTER,
                listed -> true),
            noResponse -> new TopicException(noResponse.error(), null, noResponse.getMessage()))
        .thenCompose(
            listed -> {
              topicIds.putAll(listed.topics());
              return listed.topics().size() < TopicsListed.MAX_TOPICS
                  ? CompletableFuture.completedFuture(topicIds)
                  : listRemainingTopics(topicIds);
            });
  }
}
