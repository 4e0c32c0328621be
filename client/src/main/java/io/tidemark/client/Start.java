package io.tidemark.client;

import java.time.Instant;

/** Where to start reading a partition. */
public sealed interface Start {

  /**
   * @param lastEpoch leader epoch of the record before the offset; −1 when unknown
   */
  record At(long offset, int lastEpoch) implements Start {}

  /**
   * Starts at the first record with this timestamp or a later one; at the end when there is none.
   */
  record Since(Instant time) implements Start {}

  /** Starts at the first available record. */
  record Earliest() implements Start {}

  /** Starts after the last committed record. */
  record Latest() implements Start {}

  /** Starts at the group's position, but the group has no committed offset yet. */
  record Uncommitted() implements Start {}
}
