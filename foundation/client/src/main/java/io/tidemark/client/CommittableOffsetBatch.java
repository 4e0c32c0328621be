package io.tidemark.client;

import akka.Done;
import io.tidemark.client.internal.consumer.OffsetGapDetector;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Combines offsets so that they can be committed with one request per consumer. Only the highest
 * offset of each partition is kept.
 */
public final class CommittableOffsetBatch implements Committable {
  private final Map<ConsumerHandle, Map<PartitionId, CommittedOffset>> offsetsByConsumer;
  private final int size;

  /** The offsets that count as processed only once the batch is committed, in emitted order. */
  private final List<CommittableOffset> unprocessed;

  private CommittableOffsetBatch(Builder builder, List<CommittableOffset> unprocessed) {
    builder.mergeCurrentRun();
    this.unprocessed = unprocessed;
    this.offsetsByConsumer = builder.offsetsByConsumer;
    this.size = builder.size;
  }

  /**
   * Creates a batch from offsets, which may belong to different partitions and consumers.
   * Committing an empty batch has no effect.
   */
  public static CommittableOffsetBatch of(List<CommittableOffset> offsets) {
    Builder batch = new Builder();
    offsets.forEach(batch::add);
    return new CommittableOffsetBatch(
        batch,
        offsets.stream()
            .sorted(Comparator.comparingLong(CommittableOffset::sequenceNumber))
            .toList());
  }

  static final class Builder {
    private final Map<ConsumerHandle, Map<PartitionId, CommittedOffset>> offsetsByConsumer =
        new HashMap<>();
    private int size;

    /**
     * The furthest of the latest consecutive offsets from one partition. Offsets usually arrive in
     * such runs, so the maps are updated once per run instead of once per offset.
     */
    private @Nullable CommittableOffset furthestOfRun;

    void add(CommittableOffset offset) {
      size++;
      if (furthestOfRun == null || !offset.isFromSameFeed(furthestOfRun)) {
        mergeCurrentRun();
        furthestOfRun = offset;
      } else if (offset.nextPosition().isBeyond(furthestOfRun.nextPosition())) {
        furthestOfRun = offset;
      }
    }

    /** Merges the furthest of the latest consecutive offsets from one partition into the batch. */
    private void mergeCurrentRun() {
      if (furthestOfRun != null) {
        CommittedOffset next = furthestOfRun.nextPosition();
        offsetsByConsumer
            .computeIfAbsent(furthestOfRun.consumer(), key -> new HashMap<>())
            .merge(next.partition(), next, CommittedOffset::laterOf);
      }
    }

    int size() {
      return size;
    }

    /** Returns the batch. The caller has marked its offsets as processed. */
    CommittableOffsetBatch build() {
      return new CommittableOffsetBatch(this, List.of());
    }
  }

  /** Returns the offsets that are not marked as processed yet, in the order of their emission. */
  List<CommittableOffset> unprocessedOffsets() {
    return unprocessed;
  }

  /** Returns the number of offsets that were combined into this batch. */
  public int size() {
    return size;
  }

  @Override
  public CompletionStage<Done> commit() {
    Map<OffsetGapDetector, Long> lastInBatch = new HashMap<>();
    for (CommittableOffset offset : unprocessed) {
      Long previous = lastInBatch.put(offset.gapDetector(), offset.sequenceNumber());
      boolean followsPrevious = previous != null && offset.sequenceNumber() <= previous + 1;
      if (!followsPrevious && offset.followsGap()) {
        return offset.rejectCommitAfterGap();
      }
    }
    return commitAllowingGaps();
  }

  /**
   * Like {@link #commit}, but declares that all earlier records of the partitions are finished,
   * too.
   */
  public CompletionStage<Done> commitAllowingGaps() {
    unprocessed.forEach(CommittableOffset::markProcessed);
    CompletableFuture<?>[] commits =
        offsetsByConsumer.entrySet().stream()
            .map(
                entry ->
                    entry
                        .getKey()
                        .commit(List.copyOf(entry.getValue().values()))
                        .toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new);
    return CompletableFuture.allOf(commits).thenApply(all -> Done.getInstance());
  }
}
