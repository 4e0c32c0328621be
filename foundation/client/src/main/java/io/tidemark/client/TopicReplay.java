package io.tidemark.client;

import static java.util.stream.Collectors.toMap;

import akka.NotUsed;
import akka.japi.Pair;
import akka.stream.ActorAttributes;
import akka.stream.Supervision;
import akka.stream.javadsl.Source;
import io.tidemark.client.ConsumerSettings.OffsetReset;
import io.tidemark.client.PartitionFeed.Fetched;
import io.tidemark.common.ErrorCode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

/**
 * Builds the sources that read a whole topic without a group, so that an application need not look
 * up the partitions and their ends. They run one {@link PartitionFeed} for each partition.
 *
 * <p>Invariant: a replay knows the ends of all its partitions before it emits a record. It
 * therefore never emits a record that was written in response to one of its own.
 */
final class TopicReplay<K, V> {
  private static final int PARALLEL_LOOKUPS = 16;
  private static final Duration NEW_PARTITIONS_INTERVAL = Duration.ofSeconds(2);

  /** How long a replay waits for records before it checks that its topics still exist. */
  private static final Duration DELETION_CHECK_INTERVAL = Duration.ofSeconds(2);

  private record PartitionFetches(TopicPartition partition, Source<Fetched, NotUsed> fetches) {}

  private final ConsumerSettings<K, V> settings;
  private final TidemarkClient client;
  private final int maxPartitions;

  TopicReplay(ConsumerSettings<K, V> settings, int maxPartitions) {
    this.maxPartitions = maxPartitions;
    // After a reset to a topic that was created again, a replay might never reach its end.
    this.settings = settings.withOffsetReset(OffsetReset.FAIL);
    this.client = settings.client();
  }

  /** Reads all partitions of a topic up to their current ends. */
  Source<ConsumerRecord<K, V>, NotUsed> upToEnd(String topic, StartPosition start) {
    return upToEnd(
        partitionCountOf(topic)
            .mapConcat(count -> partitionsOf(topic, 0, count))
            .map(partition -> Pair.create(partition, start)));
  }

  /** Reads these partitions up to their current ends. */
  Source<ConsumerRecord<K, V>, NotUsed> upToEnd(Map<TopicPartition, StartPosition> starts) {
    return upToEnd(
        Source.from(starts.entrySet()).map(it -> Pair.create(it.getKey(), it.getValue())));
  }

  private Source<ConsumerRecord<K, V>, NotUsed> upToEnd(
      Source<Pair<TopicPartition, StartPosition>, NotUsed> starts) {
    return deserialize(
        starts
            .mapAsync(PARALLEL_LOOKUPS, start -> fetchesUpToEnd(start.first(), start.second()))
            .grouped(maxPartitions)
            .flatMapConcat(this::mergeUnlessDeleted));
  }

  /**
   * Merges the partitions' fetches, and fails if they stall because a topic was deleted. A feed
   * waits for its topic to be created again, so the replay would otherwise never end.
   */
  private Source<Fetched, NotUsed> mergeUnlessDeleted(List<PartitionFetches> partitions) {
    // A topic that was created again may lack only the higher partitions.
    Map<String, Integer> highestPartitions =
        partitions.stream()
            .map(PartitionFetches::partition)
            .collect(toMap(TopicPartition::topic, TopicPartition::partition, Math::max));
    return Source.from(partitions)
        .flatMapMerge(maxPartitions, PartitionFetches::fetches)
        .map(Optional::of)
        .keepAlive(DELETION_CHECK_INTERVAL, Optional::empty)
        .mapAsync(
            1,
            fetched ->
                fetched.isPresent()
                    ? CompletableFuture.completedFuture(fetched)
                    : requireAllExist(highestPartitions).thenApply(done -> fetched))
        .filter(Optional::isPresent)
        .map(Optional::get);
  }

  private CompletionStage<Void> requireAllExist(Map<String, Integer> partitions) {
    return CompletableFuture.allOf(
        partitions.entrySet().stream()
            .map(it -> requireExists(it.getKey(), it.getValue()).toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new));
  }

  private CompletionStage<Void> requireExists(String topic, int partition) {
    return client
        .metadata()
        .hasPartition(topic, partition)
        // During an outage, the replay waits like its feeds.
        .exceptionally(failure -> true)
        .thenAccept(
            exists -> {
              if (!exists) {
                throw new ReadException(
                    ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                    topic,
                    partition,
                    "the topic was deleted before the replay had read all of its records");
              }
            });
  }

  private CompletionStage<PartitionFetches> fetchesUpToEnd(
      TopicPartition partition, StartPosition start) {
    return client
        .reader(partition.topic(), partition.partition(), settings.validated().isolation())
        .thenCompose(reader -> reader.latest().whenComplete((end, failure) -> reader.stop()))
        .thenApply(end -> PartitionFeed.withoutGroup(settings, partition, start).sourceBefore(end))
        .thenApply(fetches -> new PartitionFetches(partition, fetches));
  }

  /** Reads all partitions of a topic without an end, and later ones from their first record. */
  Source<ConsumerRecord<K, V>, NotUsed> following(String topic, StartPosition start) {
    return deserialize(
        partitionCountOf(topic)
            .flatMapConcat(
                count ->
                    Source.from(partitionsOf(topic, 0, count))
                        .map(partition -> fetches(partition, start))
                        .concat(
                            addedPartitionsOf(topic, count)
                                .map(added -> fetches(added, new StartPosition.Earliest()))))
            .flatMapMerge(maxPartitions, fetches -> fetches));
  }

  private Source<Fetched, NotUsed> fetches(TopicPartition partition, StartPosition start) {
    return PartitionFeed.withoutGroup(settings, partition, start).source();
  }

  private Source<TopicPartition, NotUsed> addedPartitionsOf(String topic, int initialCount) {
    return Source.tick(NEW_PARTITIONS_INTERVAL, NEW_PARTITIONS_INTERVAL, topic)
        .mapAsync(
            1,
            tick ->
                client
                    .describeTopic(topic)
                    .thenApply(described -> described.partitions().size())
                    // The feeds wait during an outage, and report a topic that was created again.
                    .exceptionally(failure -> initialCount))
        .scan(initialCount, Math::max)
        .sliding(2, 1)
        .mapConcat(counts -> partitionsOf(topic, counts.getFirst(), counts.getLast()))
        .mapMaterializedValue(ticks -> NotUsed.getInstance());
  }

  /** Emits the number of partitions, or fails at once if the topic does not exist. */
  private Source<Integer, NotUsed> partitionCountOf(String topic) {
    return Source.lazyCompletionStage(
        () ->
            client
                .metadata()
                // This waits until the metadata has a topic that another client has just created.
                .hasPartition(topic, 0)
                .thenCompose(exists -> client.describeTopic(topic))
                .thenApply(described -> described.partitions().size()));
  }

  private static List<TopicPartition> partitionsOf(String topic, int from, int until) {
    return IntStream.range(from, until).mapToObj(it -> new TopicPartition(topic, it)).toList();
  }

  private Source<ConsumerRecord<K, V>, NotUsed> deserialize(Source<Fetched, NotUsed> fetches) {
    return fetches
        // A resuming supervision strategy would silently drop a partition whose lookup has failed.
        .addAttributes(ActorAttributes.withSupervisionStrategy(Supervision.getStoppingDecider()))
        .via(new DeserializeStage<>(settings, (fetched, record) -> record));
  }
}
