package io.tidemark.client;

import java.time.Instant;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Where to start reading a partition. */
public sealed interface StartPosition {

  /**
   * @param lastEpoch leader epoch of the record before the offset; −1 when unknown
   * @param topicId of the topic that the offset belongs to; null when unknown. The stream fails
   *     when the topic with this name has another ID, because it was deleted and created again
   */
  record At(long offset, int lastEpoch, @Nullable UUID topicId) implements StartPosition {
    /** In whichever topic has the name. */
    public At(long offset, int lastEpoch) {
      this(offset, lastEpoch, null);
    }
  }

  /**
   * Starts at the first record with this timestamp or a later one; at the end when there is none.
   */
  record Since(Instant time) implements StartPosition {}

  /** Starts at the first available record. */
  record Earliest() implements StartPosition {}

  /** Starts after the last committed record. */
  record Latest() implements StartPosition {}

  /** Starts at the group's position, but the group has no committed offset yet. */
  record Uncommitted() implements StartPosition {}
}
