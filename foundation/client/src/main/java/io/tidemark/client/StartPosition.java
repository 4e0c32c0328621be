package io.tidemark.client;

import java.time.Instant;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Specifies where a consumer starts to read a partition of a {@link Subscription.Assignment}. */
public sealed interface StartPosition {
  /**
   * The position of a topic's very first record. Unlike {@link Earliest}, it is lost if records
   * have been deleted, which suits a consumer that needs all of them.
   */
  At BEGINNING = new At(0, -1);

  /**
   * Starts at a specific offset, and never skips a record. If the records from there on have been
   * deleted or replaced, the consumer fails, whatever {@code offset-reset} says. {@link
   * ConsumerRecord#nextPosition} returns such a position. To store it, save its three components,
   * for example as JSON.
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
   * Starts at the group's committed offset if the consumer commits offsets and the group has one.
   * Otherwise, starts where {@link ConsumerSettings#withOffsetReset} says.
   */
  record Uncommitted() implements StartPosition {}
}
