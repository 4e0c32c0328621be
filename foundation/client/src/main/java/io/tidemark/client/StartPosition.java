package io.tidemark.client;

import java.time.Instant;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Specifies where a consumer starts to read a partition of a {@link Subscription.Assignment}. */
public sealed interface StartPosition {

  /**
   * Starts at a specific offset.
   *
   * @param offset the offset of the first record to read
   * @param lastEpoch the leader epoch of the record before the offset, which is used to detect log
   *     truncation, or -1 if it is unknown
   * @param topicId the ID of the topic that the offset belongs to, or null if it is unknown. The
   *     stream fails if the topic now has another ID, because it was deleted and created again
   */
  record At(long offset, int lastEpoch, @Nullable UUID topicId) implements StartPosition {
    /** Creates a position that does not check the topic's ID. */
    public At(long offset, int lastEpoch) {
      this(offset, lastEpoch, null);
    }
  }

  /**
   * Starts at the first record whose timestamp is at or after a given time, or at the end of the
   * partition if there is no such record.
   *
   * @param time the earliest timestamp, with millisecond precision
   */
  record Since(Instant time) implements StartPosition {}

  /** Starts at the first available record. */
  record Earliest() implements StartPosition {}

  /** Starts after the last committed record. */
  record Latest() implements StartPosition {}

  /**
   * Starts where {@link ConsumerSettings#withOffsetReset} says, like a group that has not committed
   * an offset yet.
   */
  record Uncommitted() implements StartPosition {}
}
