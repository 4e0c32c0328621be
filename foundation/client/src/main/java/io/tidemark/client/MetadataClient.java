package io.tidemark.client;

import static java.util.Objects.requireNonNull;

import io.tidemark.client.internal.LoggerNames;
import io.tidemark.client.internal.TopicDiscovery;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.client.internal.transport.RequestRetrier;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.TopicCompared;
import io.tidemark.internal.protocol.metadata.ReplicaCount;
import io.tidemark.internal.text.EscapingLogger;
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
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Sends a client's metadata and admin requests that need no particular broker, such as describing a
 * topic. A failed request is reported as a {@link TopicException}.
 */
final class MetadataClient {
  private static final Logger LOG = EscapingLogger.of(LoggerNames.CLIENT);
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
   * error. The request is retried if no response arrives, but a change takes effect only once.
   *
   * @param topic the topic to name in the exception, or null for a request about the whole cluster
   */
  CompletionStage<ControllerResponse> sendOrFail(
      @Nullable String topic, ControllerRequest request) {
    return askController(attemptsOf(request), error -> true, unknownOutcomeOf(topic, request))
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
   * controller failover.
   */
  CompletionStage<ControllerResponse> sendToController(
      ControllerRequest request,
      BiFunction<ErrorCode, String, RuntimeException> noResponseException) {
    return askController(attemptsOf(request), error -> !error.isRetriable(), noResponseException);
  }

  private static BiFunction<ErrorCode, String, RuntimeException> unknownOutcomeOf(
      @Nullable String topic, ControllerRequest request) {
    return (error, reason) ->
        new TopicException(
            error,
            topic,
            "%s; it is unknown whether this %s was done"
                .formatted(reason, request.getClass().getSimpleName()));
  }

  /** Returns the function that makes each attempt of one new call. */
  private Function<Supplier<Duration>, CompletionStage<ControllerAnswered>> attemptsOf(
      ControllerRequest request) {
    ControllerCall call = new ControllerCall(request);
    return remainingTime -> call.attempt(this::askAnyBroker, remainingTime);
  }

  /** Makes attempts until {@code isFinal} accepts the error code of a response. */
  private CompletionStage<ControllerResponse> askController(
      Function<Supplier<Duration>, CompletionStage<ControllerAnswered>> attempt,
      Predicate<ErrorCode> isFinal,
      BiFunction<ErrorCode, String, RuntimeException> noResponseException) {
    return RequestRetrier.mapNoResponse(
            retrier.askAnyBroker(
                attempt,
                ControllerRequest.Change.RETRY_AFTER,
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

  private CompletionStage<ControllerAnswered> askAnyBroker(
      ControllerRequest request, Duration timeout) {
    return nodes.askAny(
        ControllerAnswered.class, replyTo -> new AskController(0, request, replyTo), timeout);
  }

  /**
   * Creates a topic unless it exists, and returns its ID in either case. An existing topic gets the
   * requested retention if that is longer.
   */
  CompletionStage<UUID> ensureTopic(CreateTopic request) {
    String topic = request.name();
    return createOrCompare(request)
        .thenCompose(
            response ->
                switch (response) {
                  case ControllerResponse.TopicCreated created ->
                      CompletableFuture.completedFuture(created.topicId());
                  case TopicCompared compared -> adoptTopic(request, compared);
                  case ControllerResponse.Failed failed
                      when failed.error() == ErrorCode.TOPIC_ALREADY_EXISTS -> {
                    warnOfMissingComparison(request);
                    yield describeTopic(topic).thenApply(TopicDescription::topicId);
                  }
                  default -> throw toException(topic, response);
                });
  }

  /**
   * Sends the request of {@link #ensureTopic} until there are enough brokers, which may register
   * later at a cluster's first start. A rejection ends a call, so each retry is a new call.
   */
  private CompletionStage<ControllerResponse> createOrCompare(CreateTopic request) {
    int replicas = request.replicationFactor();
    boolean waitsForBrokers = replicas > 0 && replicas <= ReplicaCount.MAX;
    AtomicReference<ControllerCall> current =
        new AtomicReference<>(new ControllerCall(request.orCompare()));
    Predicate<ErrorCode> isFinal =
        error -> !waitsForBrokers || error != ErrorCode.INVALID_REPLICATION_FACTOR;
    return askController(
        remainingTime -> attemptCreation(request, current, isFinal, remainingTime),
        isFinal,
        unknownOutcomeOf(request.name(), request));
  }

  private CompletionStage<ControllerAnswered> attemptCreation(
      CreateTopic request,
      AtomicReference<ControllerCall> current,
      Predicate<ErrorCode> isFinal,
      Supplier<Duration> remainingTime) {
    ControllerCall call = requireNonNull(current.get());
    return call.attempt(this::askAnyBroker, remainingTime)
        .thenApply(
            reply -> {
              if (!isFinal.test(reply.response().error())) {
                current.compareAndSet(call, new ControllerCall(request.orCompare()));
              }
              return reply;
            });
  }

  private CompletionStage<UUID> adoptTopic(CreateTopic request, TopicCompared compared) {
    String topic = request.name();
    if (!compared.differences().isEmpty()) {
      LOG.warn(
          "Topic '{}' differs from the one in ensureTopic, and keeps {}. Change the call, or change the topic with TidemarkAdmin",
          topic,
          String.join(", ", compared.differences()));
    }
    if (!compared.needsLongerRetention()) {
      return CompletableFuture.completedFuture(compared.topicId());
    }
    // This is a request of its own, because it needs a further permission.
    return sendOrFail(topic, request.onlyLengtheningRetention())
        .thenApply(
            response -> {
              LOG.info("ensureTopic has lengthened the retention of topic '{}'", topic);
              return ((ControllerResponse.TopicCreated) response).topicId();
            });
  }

  private static void warnOfMissingComparison(CreateTopic request) {
    if (!request.configs().isEmpty()) {
      LOG.warn(
          "Topic '{}' exists, but a node runs a version of Tidemark that cannot compare it with the settings in ensureTopic. They are not applied until this is called again after the upgrade",
          request.name());
    }
  }

  /**
   * Returns whether a partition exists. Before it denies that, it makes sure that the metadata has
   * all committed changes, because another client may just have created the partition.
   */
  CompletionStage<Boolean> hasPartition(String topic, int partition) {
    Function<TopicDescribed, Boolean> exists = it -> partition < it.partitions().size();
    return fetchMetadata(topic)
        .thenCompose(
            known ->
                exists.apply(known)
                    ? CompletableFuture.completedFuture(true)
                    : sendOrFail(topic, new ControllerRequest.ConfirmMetadataOffset())
                        .thenCompose(confirmed -> fetchMetadata(topic))
                        .thenApply(exists));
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
