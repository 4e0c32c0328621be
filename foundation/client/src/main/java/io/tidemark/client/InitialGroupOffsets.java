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
  private final Map<UUID, CompletableFuture<Map<Integer, Long>>> searches =
      new ConcurrentHashMap<>();

  InitialGroupOffsets(ConsumerSettings<?, ?> settings) {
    this.settings = settings;
    this.client = settings.client();
  }

  /** Returns the group's committed offsets in a topic by partition, after committing the end offsets if there are none. It retries while the topic is unavailable, until {@code isStopped} returns true. */
  CompletionStage<Map<Integer, Long>> of(String topic, UUID id, BooleanSupplier isStopped) {
    searches.values().removeIf(CompletableFuture::isDone);
    return searches
        .computeIfAbsent(id, it -> search(topic, id).toCompletableFuture())
        .exceptionallyCompose(
            thrown -> {
              Throwable failure = FailureCauses.cause(thrown);
              if (isStopped.getAsBoolean() || !isTransient(failure)) {
                return CompletableFuture.failedFuture(failure);
              }
              LOG.warn(
                  "consumer group '{}' is waiting: {}; it keeps trying",
                  settings.groupId(),
                  failure.getMessage());
              return Patterns.after(BACKOFF, client.system(), () -> of(topic, id, isStopped));
            });
  }

  private static boolean isTransient(Throwable failure) {
    return (failure instanceof ReadException read
            && read.error() != ErrorCode.TOPIC_AUTHORIZATION_FAILED)
        || (failure instanceof TopicException topic
            && topic.error() != ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  }

  private CompletionStage<Map<Integer, Long>> search(String topic, UUID id) {
    return client
        .groups()
        .committedOffsets(settings.groupId())
        .thenCompose(
            all -> {
              Map<Integer, Long> found =
                  all.stream()
                      .filter(it -> it.partition().topicId().equals(id))
                      .collect(
                          Collectors.toMap(
                              it -> it.partition().partition(), CommittedOffset::offset));
              // Read the offsets back after the commit, because another member's commit may have
              // won.
              return found.isEmpty()
                  ? commitEnds(topic, id).thenCompose(done -> search(topic, id))
                  : CompletableFuture.completedFuture(found);
            });
  }

  /** Commits the end offsets of all partitions. The coordinator ignores this commit if the group already has an offset in the topic. */
  private CompletionStage<GroupResponse.Done> commitEnds(String topic, UUID id) {
    return client
        .describeTopic(topic)
        .thenCompose(described -> ends(topic, id, described))
        .thenApply(ends -> CommitOffsets.first(settings.groupId(), ends))
        .thenCompose(commit -> client.groups().ask(commit, GroupResponse.Done.class));
  }

  private CompletionStage<List<CommittedOffset>> ends(
      String topic, UUID id, TopicDescription described) {
    if (!id.equals(described.topicId())) {
      throw new TopicException(ErrorCode.UNKNOWN_TOPIC_ID, topic, "it was created again");
    }
    return Source.range(0, described.partitions().size() - 1)
        .mapAsync(PARALLELISM, i -> end(topic, new PartitionId(id, i)))
        .runWith(ForeignStages.detachSink(Sink.seq()), client.system());
  }

  private CompletionStage<CommittedOffset> end(String topic, PartitionId partition) {
    return client
        .reader(topic, partition.partition(), settings.isolation())
        .thenCompose(reader -> reader.latest().whenComplete((end, failure) -> reader.stop()))
        .thenApply(end -> new CommittedOffset(partition, end, -1));
  }
}
