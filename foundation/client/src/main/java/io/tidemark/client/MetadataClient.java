package io.tidemark.client;

import io.tidemark.client.internal.TopicDiscovery;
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
  private static final Duration ANSWER = Duration.ofSeconds(5);
  private static final Duration DESCRIBE = Duration.ofSeconds(3);

  private final RequestRetrier retrier;

  MetadataClient(RequestRetrier retrier) {
    this.retrier = retrier;
  }

  private static TopicException failure(@Nullable String topic, ControllerResponse response) {
    String message =
        response instanceof ControllerResponse.Failed failed
            ? failed.message()
            : "unexpected answer " + response;
    return new TopicException(response.error(), topic, message);
  }

  /**
   * Sends a request to the controller, and fails with {@link TopicException} if the response has an error. The request is retried if no response arrives, so it must be safe to repeat.
   *
   * @param topic the topic to name in the exception, or null for a request about the whole cluster
   */
  CompletionStage<ControllerResponse> require(@Nullable String topic, ControllerRequest request) {
    return ask(topic, request, error -> true)
        .thenApply(
            response -> {
              if (response.error() != ErrorCode.NONE) {
                throw failure(topic, response);
              }
              return response;
            });
  }

  /**
   * Sends a request to the controller, and retries after retriable errors, for example during a
   * controller failover. The request must be safe to repeat.
   */
  CompletionStage<ControllerResponse> ask(
      ControllerRequest request, BiFunction<ErrorCode, String, RuntimeException> silent) {
    return RequestRetrier.orFail(
            retrier.any(
                ControllerAnswered.class,
                replyTo -> new AskController(0, request, replyTo),
                ANSWER,
                answered -> !answered.response().error().isRetriable()),
            silence -> silent.apply(silence.timedOutOrClosed(), silence.getMessage()))
        .thenApply(ControllerAnswered::response);
  }

  /**
   * Sends a request to the controller, and retries until {@code isFinal} accepts the response's
   * error code. The request must be safe to repeat.
   */
  private CompletionStage<ControllerResponse> ask(
      @Nullable String topic, ControllerRequest request, Predicate<ErrorCode> isFinal) {
    return RequestRetrier.orFail(
            retrier.any(
                ControllerAnswered.class,
                replyTo -> new AskController(0, request, replyTo),
                ANSWER,
                answered -> isFinal.test(answered.response().error())),
            silence ->
                new TopicException(
                    silence.timedOutOrClosed(),
                    topic,
                    "%s; it is unknown whether this %s was done"
                        .formatted(silence.getMessage(), request.getClass().getSimpleName())))
        .thenApply(ControllerAnswered::response);
  }

  /** Creates a topic unless it exists, and returns its ID in either case. */
  CompletionStage<UUID> ensureTopic(CreateTopic request) {
    String topic = request.name();
    // At a cluster's first start, the other brokers may register later.
    boolean waitsForBrokers = request.replicationFactor() > 0;
    return ask(topic, request, it -> !waitsForBrokers || it != ErrorCode.INVALID_REPLICATION_FACTOR)
        .thenCompose(
            response ->
                switch (response.error()) {
                  case NONE -> CompletableFuture.completedFuture(request.topicId());
                  case TOPIC_ALREADY_EXISTS -> idOf(topic);
                  default -> throw failure(topic, response);
                });
  }

  /**
   * Looks up the ID of an existing topic. It retries while the topic is unknown, because the broker
   * that responds may learn of the topic later than the controller.
   */
  private CompletionStage<UUID> idOf(String topic) {
    return lookUp(topic, found -> found.topicId() != null || found.error() != ErrorCode.NONE)
        .thenApply(
            found -> {
              UUID id = found.topicId();
              if (id == null) {
                throw new TopicException(
                    ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, topic, "it was deleted meanwhile");
              }
              return id;
            });
  }

  CompletionStage<TopicDescription> describeTopic(String topic) {
    return lookUp(topic)
        .thenApply(
            found -> {
              if (found.topicId() == null) {
                throw new TopicException(
                    ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, topic, TopicDiscovery.NO_SUCH_TOPIC);
              }
              return new Results.Topic(
                  topic,
                  found.topicId(),
                  List.copyOf(found.partitions()),
                  found.brokers(),
                  found.unfenced(),
                  found.controllerId());
            });
  }

  /**
   * Fetches a topic's metadata from any broker. An unknown topic is not an error, but has a null ID and no partitions.
   *
   * @param topic null to ask only about the brokers
   */
  CompletionStage<TopicDescribed> lookUp(@Nullable String topic) {
    return lookUp(topic, found -> true);
  }

  private CompletionStage<TopicDescribed> lookUp(
      @Nullable String topic, Predicate<TopicDescribed> isFinal) {
    return RequestRetrier.orFail(
            retrier.any(
                TopicDescribed.class,
                replyTo -> new DescribeTopic(topic, replyTo),
                DESCRIBE,
                isFinal),
            silence -> new TopicException(silence.error(), topic, silence.getMessage()))
        .thenApply(MetadataClient::authorized);
  }

  private static TopicDescribed authorized(TopicDescribed found) {
    if (found.error() != ErrorCode.NONE) {
      throw new TopicException(found.error(), found.topic(), TopicException.NOT_AUTHORIZED);
    }
    return found;
  }

  CompletionStage<SortedMap<String, UUID>> listTopics() {
    return listTopics(new TreeMap<>());
  }

  private CompletionStage<SortedMap<String, UUID>> listTopics(SortedMap<String, UUID> known) {
    String after = known.isEmpty() ? "" : known.lastKey();
    return RequestRetrier.orFail(
            retrier.any(
                TopicsListed.class,
                replyTo -> new ListTopics(after, replyTo),
                DESCRIBE,
                listed -> true),
            silence -> new TopicException(silence.error(), null, silence.getMessage()))
        .thenCompose(
            listed -> {
              known.putAll(listed.topics());
              return listed.topics().size() < TopicsListed.MAX_TOPICS
                  ? CompletableFuture.completedFuture(known)
                  : listTopics(known);
            });
  }
}
