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
import java.util.stream.IntStream;

/** Keeps each replica's cleaner below the offsets that an outbox has committed. */
public record CompactionLimitUpdater(OutboxLog log) {
  private static final int MAX_HELD_OTHER_RECORDS = 1_000;
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** It sends all commands before it returns, so this node's later ones follow them. */
  public CompletionStage<Done> holdAll(long offset) {
    return CompletableFuture.allOf(
            IntStream.range(0, log.partitions())
                .mapToObj(it -> log.hold(it, offset).toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(held -> Done.getInstance());
  }

  /** Moves the holds behind committed offsets. Run it only once. */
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
            it ->
                move(it.getKey(), held.getOrDefault(it.getKey(), 0L), it.getValue())
                    .thenApply(now -> held.merge(it.getKey(), now, Math::max)));
  }

  /** A hold is a record, too. So few others do not move it, or an idle topic would never rest. */
  private CompletionStage<Long> move(int partition, long held, long committed) {
    return log.lastEntry(partition)
        .thenCompose(
            last ->
                last >= held || committed - held > MAX_HELD_OTHER_RECORDS
                    ? log.hold(partition, committed)
                    : CompletableFuture.completedFuture(held));
  }
}
