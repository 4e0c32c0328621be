package io.tidemark.entities.internal.outbox;

import akka.NotUsed;
import akka.stream.javadsl.Source;
import io.tidemark.client.PartitionOffset;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/**
 * Keeps log compaction from removing events that a transactional outbox has not published yet.
 *
 * <p>Each partition of the topic from which the outbox reads stores a <em>compaction limit</em> for
 * the outbox, which is an offset that compaction must not pass. This class sets the limits and
 * advances them, at most once per second, as the outbox commits its progress.
 */
public record CompactionLimitUpdater(OutboxLog<?> log) {
  private static final Duration UPDATE_INTERVAL = Duration.ofSeconds(1);

  /**
   * Registers the outbox in all partitions. All commands are sent before this method returns, so
   * later commands from this node cannot overtake them.
   */
  public CompletionStage<Void> registerInAllPartitions() {
    return CompletableFuture.allOf(
        IntStream.range(0, log.partitions().partitionCount())
            .mapToObj(it -> log.setCompactionLimit(it, 0).toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new));
  }

  /**
   * Returns a stream that advances the limits to the committed offsets. Materialize it only once.
   */
  public Source<Long, NotUsed> followCommits(Source<PartitionOffset, NotUsed> commits) {
    Map<Integer, Long> committedOffsets = new ConcurrentHashMap<>();
    Map<Integer, Long> limits = new ConcurrentHashMap<>();
    return commits
        .map(it -> committedOffsets.merge(it.partition().partition(), it.offset() + 1, Math::max))
        .conflate((older, newer) -> newer)
        .throttle(1, UPDATE_INTERVAL)
        .mapConcat(tick -> List.copyOf(committedOffsets.keySet()))
        .map(it -> Map.entry(it, committedOffsets.remove(it)))
        .mapAsync(
            log.partitions().partitionCount(),
            it ->
                advanceLimit(it.getKey(), limits.getOrDefault(it.getKey(), 0L), it.getValue())
                    .thenApply(newLimit -> limits.merge(it.getKey(), newLimit, Math::max)));
  }

  /**
   * Advances a partition's compaction limit to the committed offset, and returns the resulting
   * limit. The limit stays if only internal records lie above it: setting a limit appends such a
   * record itself, so advancing past every record would keep an idle topic growing forever.
   */
  private CompletionStage<Long> advanceLimit(int partition, long limit, long committedOffset) {
    return log.lastApplicationOffset(partition)
        .thenCompose(
            lastOffset ->
                lastOffset >= limit
                    ? log.setCompactionLimit(partition, committedOffset)
                    : CompletableFuture.completedFuture(limit));
  }
}
