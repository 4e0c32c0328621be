package io.tidemark.client;

import akka.Done;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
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

  private CommittableOffsetBatch(Builder builder) {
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
    return batch.build();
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
      offset.markProcessed();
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

    CommittableOffsetBatch build() {
      mergeCurrentRun();
      return new CommittableOffsetBatch(this);
    }
  }

  /** Returns the number of offsets that were combined into this batch. */
  public int size() {
    return size;
  }

  @Override
  public CompletionStage<Done> commit() {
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
