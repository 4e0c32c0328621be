package io.tidemark.client;

import akka.NotUsed;
import akka.stream.javadsl.Flow;
import java.util.List;
import java.util.Optional;

/**
 * A partition that a member of a group reads by its own means; see {@link
 * Transactional#partitions}.
 */
public final class OwnedPartition {
  private final PartitionFeed feed;

  OwnedPartition(PartitionFeed feed) {
    this.feed = feed;
  }

  public TopicPartition partition() {
    return feed.partition();
  }

  /** The next offset to read, as the group had committed it; 0 without one. */
  public long startOffset() {
    return feed.start() instanceof StartPosition.At at ? at.offset() : 0;
  }

  /** The leader epoch of the record before that offset; −1 when unknown. */
  public int startEpoch() {
    return feed.start() instanceof StartPosition.At at ? at.lastEpoch() : -1;
  }

  /** Completes when the partition begins to move to another member. */
  public <T> Flow<T, T, NotUsed> whileOwned() {
    return feed.untilStopped();
  }

  /**
   * Notes that the records below an offset are read. Commit the result, because the partition waits
   * for that before it moves.
   *
   * @param leaderEpoch of the record before the offset
   * @return empty if the partition is already moving; then drop the records
   */
  public Optional<PartitionOffset> readUpTo(long offset, int leaderEpoch) {
    ConsumerRecord<?, ?> last =
        new ConsumerRecord<>(
            partition().topic(),
            partition().partition(),
            offset - 1,
            offset,
            leaderEpoch,
            0,
            null,
            null,
            List.of());
    return feed.mayEmit(last) ? Optional.of(feed.forTransaction(last)) : Optional.empty();
  }
}
