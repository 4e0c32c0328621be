package io.tidemark.client;

import akka.pattern.Patterns;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.internal.LoggerNames;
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
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;

/**
 * Determines where a new consumer group with {@code offset-reset = latest} starts in a topic, if
 * its members commit offsets. This class is thread-safe.
 *
 * <p>Jumping to the end whenever a partition has no committed offset would lose records, for
 * example after a restart before the first commit, or in a newly added partition. The group
 * therefore commits the end offsets of all partitions at once when it first reads the topic. A
 * partition without an offset must then have been added later, and is read from its beginning.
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
  private final Map<UUID, CompletableFuture<Map<Integer, Long>>> pendingLookups =
      new ConcurrentHashMap<>();

  InitialGroupOffsets(ConsumerSettings<?, ?> settings) {
    this.settings = settings;
    this.client = settings.client();
  }

  /**
   * Returns the group's committed offsets in a topic by partition, after committing the end offsets
   * if there are none. It retries while the topic is unavailable, until {@code isStopped} returns
   * true.
   */
  CompletionStage<Map<Integer, Long>> resolve(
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

  private static boolean isTransient(Throwable failure) {
    return (failure instanceof ReadException read
            && read.error() != ErrorCode.TOPIC_AUTHORIZATION_FAILED)
        || (failure instanceof TopicException topic
            && topic.error() != ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  }

  private CompletionStage<Map<Integer, Long>> fetchOrInitializeOffsets(String topic, UUID topicId) {
    return client
        .groupCoordinators()
        .fetchCommittedOffsets(settings.validated().groupId())
        .thenCompose(
            committed -> {
              Map<Integer, Long> offsets =
                  committed.stream()
                      .filter(it -> it.partition().topicId().equals(topicId))
                      .collect(
                          Collectors.toMap(
                              it -> it.partition().partition(), CommittedOffset::offset));
              if (!offsets.isEmpty()) {
                return CompletableFuture.completedFuture(offsets);
              }
              // Read the offsets back after the commit, because another member's commit may have
              // won.
              return commitEndOffsets(topic, topicId)
                  .thenCompose(done -> fetchOrInitializeOffsets(topic, topicId));
            });
  }

  /**
   * Commits the end offsets of all partitions. The coordinator ignores this commit if the group
   * already has an offset in the topic.
   */
  private CompletionStage<GroupResponse.Done> commitEndOffsets(String topic, UUID topicId) {
    return client
        .describeTopic(topic)
        .thenCompose(described -> fetchEndOffsets(topic, topicId, described))
        .thenApply(
            endOffsets ->
                CommitOffsets.ofInitialOffsets(settings.validated().groupId(), endOffsets))
        .thenCompose(commit -> client.groupCoordinators().send(commit, GroupResponse.Done.class));
  }

  private CompletionStage<List<CommittedOffset>> fetchEndOffsets(
      String topic, UUID topicId, TopicDescription described) {
    if (!topicId.equals(described.topicId())) {
      throw new TopicException(ErrorCode.UNKNOWN_TOPIC_ID, topic, "it was created again");
    }
    return Source.range(0, described.partitions().size() - 1)
        .mapAsync(PARALLELISM, i -> fetchEndOffset(topic, new PartitionId(topicId, i)))
        .runWith(ForeignStages.detachSink(Sink.seq()), client.system());
  }

  private CompletionStage<CommittedOffset> fetchEndOffset(String topic, PartitionId partition) {
    return client
        .reader(topic, partition.partition(), settings.validated().isolation())
        .thenCompose(reader -> reader.latest().whenComplete((endOffset, failure) -> reader.stop()))
        .thenApply(endOffset -> new CommittedOffset(partition, endOffset, -1));
  }
}
