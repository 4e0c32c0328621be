package io.tidemark.client;

import akka.NotUsed;
import akka.annotation.ApiMayChange;
import akka.stream.javadsl.Flow;
import java.util.List;
import java.util.Optional;

/**
 * A partition that a consumer group has assigned to this consumer, as emitted by {@link
 * Transactional#partitions}. The consumer fetches no records for it. The application reads the
 * partition itself, and uses this object to learn where to start, to notice when the partition is
 * revoked, and to obtain offsets to commit in a transaction.
 */
@ApiMayChange
public final class OwnedPartition {
  private final PartitionFeed feed;

  OwnedPartition(PartitionFeed feed) {
    this.feed = feed;
  }

  /** Returns the assigned partition. */
  public TopicPartition partition() {
    return feed.partition();
  }

  /** Returns the group's committed offset, at which reading should start, or 0 if there is none. */
  public long startOffset() {
    return feed.startPosition() instanceof StartPosition.At position ? position.offset() : 0;
  }

  /** Returns the leader epoch of the record before {@link #startOffset}, or -1 if it is unknown. */
  public int startEpoch() {
    return feed.startPosition() instanceof StartPosition.At position ? position.lastEpoch() : -1;
  }

  /**
   * Returns a flow that passes elements through, and completes when the partition begins to move to
   * another member.
   */
  public <T> Flow<T, T, NotUsed> whileOwned() {
    return feed.untilStopped();
  }

  /**
   * Reports that all records below an offset have been read. Commit the result with {@link
   * Transaction#sendOffset}, because the partition waits for that commit before it moves.
   *
   * @param leaderEpoch the leader epoch of the record before the offset
   * @return the offset to commit, or empty if the partition is already moving, in which case the
   *     records must be discarded
   */
  public Optional<PartitionOffset> readUpTo(long offset, int leaderEpoch) {
    ConsumerRecord<?, ?> lastRecord =
        new ConsumerRecord<>(
            partition().topic(),
            partition().partition(),
            offset - 1,
            offset,
            leaderEpoch,
            /* timestamp= */ 0,
            /* key= */ null,
            /* value= */ null,
            /* headers= */ List.of());
    return feed.tryMarkEmitted(lastRecord)
        ? Optional.of(feed.transactionalOffsetOf(lastRecord))
        : Optional.empty();
  }
}
