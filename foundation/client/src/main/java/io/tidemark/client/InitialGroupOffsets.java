package io.tidemark.client;

import akka.Done;
import akka.pattern.Patterns;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.internal.LoggerNames;
import io.tidemark.client.internal.consumer.SubscribedTopics;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.text.EscapingLogger;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Determines where a consumer starts in a partition for which its group has not told it an offset.
 * That takes most care in a group with {@code offset-reset = latest}. This class is thread-safe.
 *
 * <p>Jumping to the end whenever a partition has no committed offset would lose records, for
 * example after a restart before the first commit, or in a newly added partition. The group
 * therefore commits the end offsets of all partitions at once when it first reads the topic. A
 * partition without an offset must then have been added later, and is read from its beginning. So
 * is a whole topic that was created, or created again, after the group had subscribed to it.
 *
 * <p>The members of a subscription by pattern cannot agree on when a topic appeared. Such a group
 * commits the end offsets of all matching topics at once when it first starts, and reads every
 * other topic from its beginning.
 */
final class InitialGroupOffsets {
  private static final Logger LOG = EscapingLogger.of(LoggerNames.CONSUMER);
  private static final Duration BACKOFF = Duration.ofSeconds(1);
  private static final int PARALLELISM = 16;

  private final ConsumerSettings<?, ?> settings;
  private final TidemarkClient client;

  /**
   * The running lookup of the group's offsets for each topic ID, which all partitions of the topic
   * share.
   */
  private final Map<UUID, CompletableFuture<Map<Integer, CommittedOffset>>> pendingLookups =
      new ConcurrentHashMap<>();

  /**
   * The ID with which this consumer knows each subscribed topic, as in {@link SubscribedTopics}.
   */
  private final Map<String, UUID> knownTopicIds = new ConcurrentHashMap<>();

  private final boolean startsAtEnd;

  /** Whether each topic without a committed offset counts as new. */
  private final boolean commitsForPattern;

  /**
   * Creates the lookup for one consumer.
   *
   * @param topics the subscribed topics; empty if the partitions are assigned manually
   */
  InitialGroupOffsets(ConsumerSettings<?, ?> settings, List<String> topics) {
    this(settings, topics, /* isMember= */ !topics.isEmpty(), /* commitsForPattern= */ false);
  }

  /** Creates the lookup for a consumer that subscribes by pattern. */
  static InitialGroupOffsets ofPattern(ConsumerSettings<?, ?> settings, boolean commitsOffsets) {
    return new InitialGroupOffsets(settings, List.of(), /* isMember= */ true, commitsOffsets);
  }

  private InitialGroupOffsets(
      ConsumerSettings<?, ?> settings,
      List<String> topics,
      boolean isMember,
      boolean commitsForPattern) {
    this.commitsForPattern = commitsForPattern;
    this.settings = settings;
    this.client = settings.client();
    this.startsAtEnd = isMember && settings.offsetReset() == ConsumerSettings.OffsetReset.LATEST;
    for (String topic : startsAtEnd ? topics : List.<String>of()) {
      UUID knownId = client.subscribedTopics().get(settings.validated().groupId(), topic);
      if (knownId != null) {
        knownTopicIds.put(topic, knownId);
      }
    }
  }

  /** Notes the state in which the consumer first finds a topic. The ID is null if it is missing. */
  void handleTopicDescribed(String topic, @Nullable UUID topicId) {
    if (!knownTopicIds.containsKey(topic)) {
      markKnown(topic, Objects.requireNonNullElse(topicId, SubscribedTopics.MISSING));
    }
  }

  /**
   * Notes the topics that match a pattern. The consumer may subscribe to them when the stage has
   * completed.
   */
  CompletionStage<Done> handlePatternMatched(
      String pattern, Map<String, UUID> topicIds, boolean isFirstLookup) {
    knownTopicIds.keySet().retainAll(topicIds.keySet());
    topicIds.forEach((topic, id) -> handleTopicDescribed(topic, isFirstLookup ? id : null));
    // A group has no offsets while nothing matches, so only the client knows that it has started.
    String groupId = settings.validated().groupId();
    String patternKey = "pattern " + pattern;
    if (!startsAtEnd
        || !commitsForPattern
        || client.subscribedTopics().get(groupId, patternKey) != null) {
      return CompletableFuture.completedFuture(Done.getInstance());
    }
    return client
        .groupCoordinators()
        .fetchCommittedOffsets(groupId)
        .thenCompose(
            committed ->
                committed.isEmpty() && !topicIds.isEmpty()
                    ? commitEndOffsets(topicIds.keySet())
                    : CompletableFuture.completedFuture(Done.getInstance()))
        .thenApply(
            done -> {
              client.subscribedTopics().put(groupId, patternKey, SubscribedTopics.MISSING);
              return done;
            });
  }

  private CompletionStage<Done> commitEndOffsets(Set<String> topics) {
    return Source.from(topics)
        .mapAsync(1, topic -> client.describeTopic(topic).thenCompose(this::fetchEndOffsets))
        .mapConcat(offsets -> offsets)
        .runWith(ForeignStages.detachSink(Sink.<CommittedOffset>seq()), client.system())
        .thenCompose(this::commitAsInitial);
  }

  /** Notes that the group has a position in the topic, which thus no longer counts as new. */
  void markKnown(String topic, UUID topicId) {
    if (startsAtEnd) {
      knownTopicIds.put(topic, topicId);
      client.subscribedTopics().put(settings.validated().groupId(), topic, topicId);
    }
  }

  /** Returns whether a group with {@code latest} was subscribed before this topic was created. */
  boolean isNew(String topic, UUID topicId) {
    return commitsForPattern || !knownTopicIds.getOrDefault(topic, topicId).equals(topicId);
  }

  /**
   * Returns the group's committed offsets in a topic by partition. If there are none, a member of a
   * group with {@code latest} first commits the initial offsets. It retries while the topic is
   * unavailable, until {@code isStopped} returns true.
   */
  CompletionStage<Map<Integer, CommittedOffset>> resolve(
      String topic, UUID topicId, BooleanSupplier isStopped) {
    pendingLookups.values().removeIf(CompletableFuture::isDone);
    return pendingLookups
        .computeIfAbsent(
            topicId, it -> fetchOrInitializeOffsets(topic, topicId).toCompletableFuture())
        .exceptionallyCompose(
            thrown -> {
              Throwable failure = FailureCauses.unwrap(thrown);
              if (isStopped.getAsBoolean() || !isTransient(failure)) {
                return CompletableFuture.failedFuture(failure);
              }
              LOG.warn(
                  "consumer group '{}' is waiting: {}; it keeps trying",
                  settings.validated().groupId(),
                  failure.getMessage());
              return Patterns.after(
                  BACKOFF, client.system(), () -> resolve(topic, topicId, isStopped));
            });
  }

  /** Returns whether a request about a topic may succeed if it is simply sent again. */
  static boolean isTransient(Throwable failure) {
    return (failure instanceof ReadException read
            && read.error() != ErrorCode.TOPIC_AUTHORIZATION_FAILED)
        || (failure instanceof TopicException topic
            && topic.error() != ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  }

  private CompletionStage<Map<Integer, CommittedOffset>> fetchOrInitializeOffsets(
      String topic, UUID topicId) {
    return client
        .groupCoordinators()
        .fetchCommittedOffsets(settings.validated().groupId())
        .thenCompose(
            committed -> {
              Map<Integer, CommittedOffset> offsets =
                  committed.stream()
                      .filter(it -> it.partition().topicId().equals(topicId))
                      .collect(Collectors.toMap(it -> it.partition().partition(), it -> it));
              if (!offsets.isEmpty() || !startsAtEnd) {
                markKnown(topic, topicId);
                return CompletableFuture.completedFuture(offsets);
              }
              // Read the offsets back after the commit, because another member's commit may have
              // won.
              return commitInitialOffsets(topic, topicId)
                  .thenCompose(done -> fetchOrInitializeOffsets(topic, topicId));
            });
  }

  /**
   * Commits the end offsets of all partitions, or their beginning if the topic is new. The
   * coordinator ignores this commit if the group already has an offset in the topic.
   */
  private CompletionStage<Done> commitInitialOffsets(String topic, UUID topicId) {
    return client
        .describeTopic(topic)
        .thenCompose(described -> findInitialOffsets(topic, topicId, described))
        .thenCompose(this::commitAsInitial);
  }

  private CompletionStage<Done> commitAsInitial(List<CommittedOffset> offsets) {
    var commit = CommitOffsets.ofInitialOffsets(settings.validated().groupId(), offsets);
    return client
        .groupCoordinators()
        .send(commit, GroupResponse.Done.class)
        .thenApply(done -> Done.getInstance());
  }

  private CompletionStage<List<CommittedOffset>> findInitialOffsets(
      String topic, UUID topicId, TopicDescription described) {
    if (!topicId.equals(described.topicId())) {
      throw new TopicException(ErrorCode.UNKNOWN_TOPIC_ID, topic, "it was created again");
    }
    if (isNew(topic, topicId)) {
      return CompletableFuture.completedFuture(
          IntStream.range(0, described.partitions().size())
              .mapToObj(i -> new CommittedOffset(new PartitionId(topicId, i), 0, -1))
              .toList());
    }
    return fetchEndOffsets(described);
  }

  private CompletionStage<List<CommittedOffset>> fetchEndOffsets(TopicDescription topic) {
    return Source.range(0, topic.partitions().size() - 1)
        .mapAsync(
            PARALLELISM, i -> fetchEndOffset(topic.topic(), new PartitionId(topic.topicId(), i)))
        .runWith(ForeignStages.detachSink(Sink.seq()), client.system());
  }

  private CompletionStage<CommittedOffset> fetchEndOffset(String topic, PartitionId partition) {
    return client
        .reader(topic, partition.partition(), settings.validated().isolation())
        .thenCompose(reader -> reader.latest().whenComplete((endOffset, failure) -> reader.stop()))
        .thenApply(endOffset -> new CommittedOffset(partition, endOffset, -1));
  }
}
