package io.tidemark.client;

import akka.Done;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.internal.LoggerNames;
import io.tidemark.client.internal.core.consumer.TopicPatternCore;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.wire.BrokerMessage.TopicsListed;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Looks up the topics of a subscription by pattern, by sending the requests for a {@link
 * TopicPatternCore}. The member then subscribes to the names, so the coordinator needs to know
 * nothing about patterns, and the members of a group need not agree on the topics.
 *
 * <p>Invariant: the caller starts a lookup only after the previous one has ended.
 */
final class TopicPatternLookup {
  private static final Logger LOG = EscapingLogger.of(LoggerNames.CONSUMER);
  private static final int PARALLEL_CHECKS = 16;

  /** The pause between lookups for each page of the list, which limits the load on the brokers. */
  private static final Duration PAUSE_PER_PAGE = Duration.ofSeconds(2);

  /** The topics to subscribe to, and the pause before the next lookup. */
  record Result(Map<String, UUID> topics, Duration pause) {}

  private final String pattern;
  private final String groupId;
  private final TidemarkClient client;
  private final InitialGroupOffsets initialOffsets;
  private final long originNanos = System.nanoTime();

  /** Guarded by this object, because checks end on any thread. */
  private final TopicPatternCore core;

  /** The topics of the last successful lookup; null before the first one. */
  private volatile @Nullable Map<String, UUID> lastTopics;

  TopicPatternLookup(
      ConsumerSettings<?, ?> settings, String pattern, InitialGroupOffsets initialOffsets) {
    this.pattern = pattern;
    this.groupId = settings.validated().groupId();
    this.client = settings.client();
    this.initialOffsets = initialOffsets;
    this.core = new TopicPatternCore(pattern, settings.validated().deadLetterTopic());
  }

  /** Looks the topics up. During an outage, the result has the topics of the last lookup. */
  CompletionStage<Result> run() {
    return client
        .metadata()
        .listTopics()
        .thenCompose(all -> checkNewTopics(all).thenCompose(done -> resultOf(all)))
        .exceptionallyCompose(thrown -> handleFailure(FailureCauses.unwrap(thrown)));
  }

  private synchronized CompletionStage<Done> checkNewTopics(Map<String, UUID> all) {
    List<String> unchecked = core.handleTopicsListed(all.keySet(), now());
    if (unchecked.isEmpty()) {
      return CompletableFuture.completedFuture(Done.getInstance());
    }
    return Source.from(unchecked)
        .mapAsyncUnordered(
            PARALLEL_CHECKS,
            topic -> tryToRead(topic).handle((done, failure) -> handleCheck(topic, failure)))
        .runWith(ForeignStages.detachSink(Sink.ignore()), client.system());
  }

  /** Fetches from a partition that has a leader, because only a fetch needs the permission. */
  private CompletionStage<Done> tryToRead(String topic) {
    return client
        .describeTopic(topic)
        .thenCompose(described -> client.reader(topic, availablePartitionOf(described)))
        .thenCompose(
            reader -> reader.checkPosition(0, -1).whenComplete((done, failure) -> reader.stop()));
  }

  private static int availablePartitionOf(TopicDescription topic) {
    return IntStream.range(0, topic.partitions().size())
        .filter(it -> topic.partitions().get(it).leader() >= 0)
        .findFirst()
        .orElseThrow(
            () ->
                new TopicException(
                    ErrorCode.LEADER_NOT_AVAILABLE, topic.topic(), "no partition has a leader"));
  }

  private synchronized Done handleCheck(String topic, @Nullable Throwable thrown) {
    Throwable failure = thrown == null ? null : FailureCauses.unwrap(thrown);
    if (failure == null || failure instanceof OffsetOutOfRangeException) {
      core.handleReadable(topic);
    } else if (InitialGroupOffsets.isTransient(failure)) {
      LOG.debug("Topic '{}' is checked again by the next lookup", topic, failure);
    } else {
      core.handleDenied(topic, now());
    }
    return Done.getInstance();
  }

  private synchronized CompletionStage<Result> resultOf(Map<String, UUID> all) {
    Map<String, UUID> topics = new HashMap<>(all);
    topics.keySet().retainAll(core.topics());
    Duration pause = PAUSE_PER_PAGE.multipliedBy(1L + all.size() / TopicsListed.MAX_TOPICS);
    return initialOffsets
        .handlePatternMatched(pattern, topics, /* isFirstLookup= */ lastTopics == null)
        .thenApply(
            done -> {
              if (topics.isEmpty() && !topics.equals(lastTopics)) {
                LOG.warn(
                    "consumer group '{}' is waiting: the pattern '{}' matches the whole name of no topic that it may read; it keeps trying",
                    groupId,
                    pattern);
              }
              lastTopics = topics;
              return new Result(topics, pause);
            });
  }

  private CompletionStage<Result> handleFailure(Throwable failure) {
    if (!InitialGroupOffsets.isTransient(failure)) {
      return CompletableFuture.failedFuture(failure);
    }
    LOG.warn(
        "consumer group '{}' cannot look up the topics of the pattern '{}': {}; it keeps trying",
        groupId,
        pattern,
        failure.getMessage());
    return CompletableFuture.completedFuture(
        new Result(Objects.requireNonNullElse(lastTopics, Map.of()), PAUSE_PER_PAGE));
  }

  private long now() {
    return System.nanoTime() - originNanos;
  }
}
