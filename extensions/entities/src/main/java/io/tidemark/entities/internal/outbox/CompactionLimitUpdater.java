package io.tidemark.entities.internal.outbox;

import akka.Done;
import akka.NotUsed;
import akka.stream.javadsl.Source;
import io.tidemark.client.PartitionOffset;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Keeps log compaction from removing events that a transactional outbox has not published yet.
 *
 * <p>Each partition of the topic from which the outbox reads stores a <em>compaction limit</em> for
 * the outbox, which is an offset that compaction must not pass. This class sets the limits and
 * advances them, at most once per second, as the outbox commits its progress.
 */
public record CompactionLimitUpdater(OutboxLog log) {
  /** How many internal records may accumulate above a compaction limit before the limit advances past them. */
  private static final int MAX_HELD_OTHER_RECORDS = 1_000;
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /**
   * Sets the limit in all partitions. All commands are sent before this method returns, so later
   * commands from this node cannot overtake them.
   */
  public CompletionStage<Done> setForAllPartitions(long offset) {
    return inAllPartitions(partition -> log.setCompactionLimit(partition, offset));
  }

  public CompletionStage<Done> removeFromAllPartitions() {
    return inAllPartitions(log::removeCompactionLimit);
  }

  private CompletionStage<Done> inAllPartitions(IntFunction<CompletionStage<?>> command) {
    return CompletableFuture.allOf(
            IntStream.range(0, log.partitions())
                .mapToObj(it -> command.apply(it).toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(held -> Done.getInstance());
  }

  /**
   * Returns a stream that advances the limits to the committed offsets. Materialize it only once.
   */
  public Source<Long, NotUsed> follow(Source<PartitionOffset, NotUsed> commits) {
    Map<Integer, Long> committed = new ConcurrentHashMap<>();
    Map<Integer, Long> held = new ConcurrentHashMap<>();
    return commits
        .map(it -> committed.merge(it.partition().partition(), it.offset() + 1, Math::max))
        .conflate((older, newer) -> newer)
        .throttle(1, INTERVAL)
        .mapConcat(tick -> List.copyOf(committed.keySet()))
        .map(it -> Map.entry(it, committed.remove(it)))
        .mapAsync(
            log.partitions(),
            commit ->
                move(commit.getKey(), held.getOrDefault(commit.getKey(), 0L), commit.getValue())
                    .thenApply(now -> held.merge(commit.getKey(), now, Math::max)));
  }

  /** Advances a partition's compaction limit to the committed offset, and returns the resulting limit. The limit stays if only a few internal records lie above it: setting a limit appends such a record itself, so advancing past every record would keep an idle topic growing forever. */
  private CompletionStage<Long> move(int partition, long held, long committed) {
    return log.lastEntry(partition)
        .thenCompose(
            last -> {
if (last >= held || committed - held > MAX_HELD_OTHER_RECORDS) { return log.setCompactionLimit(partition, committed); }
return CompletableFuture.completedFuture(held);
});
  }
}
