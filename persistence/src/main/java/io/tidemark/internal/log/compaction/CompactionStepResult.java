package io.tidemark.internal.log.compaction;

import io.tidemark.internal.log.LogEvent;

/**
 * The result of one step of log compaction ({@code LogCompactor}), which tells the replica what to
 * do next: run another step, decide whether rewriting the log would free enough space, or persist
 * the next compacted batches.
 */
public sealed interface CompactionStepResult {
  /** The step has no result yet, so the replica only needs to run the next step. */
  record Reading() implements CompactionStepResult {}

  /**
   * The search for superseded records (the mark phase) is complete, and any further steps rewrite
   * the log (the sweep). Sizes are those of uncompressed records.
   *
   * @param firstDirtyOffset records from this offset on have replaced nothing in this pass
   * @param firstTimestampWithinMinLag the timestamp of the first record that is within the minimum
   *     compaction lag; {@link Long#MIN_VALUE} if the pass met none
   * @param isPartial whether the bit set of superseded records ran out of memory, so that another
   *     pass must follow
   */
  record Marked(
      long firstDirtyOffset,
      long firstTimestampWithinMinLag,
      boolean isPartial,
      Bytes bytes,
      Erasable erasable)
      implements CompactionStepResult {}

  /**
   * Describes the data found by a pass that must be erased within the maximum compaction lag.
   *
   * @param removesData whether a sweep removes deleted, overwritten or aborted data of the
   *     application
   * @param removesRemains whether a sweep removes expired tombstones with the application's keys,
   *     or replies that may quote data which an earlier sweep removed
   * @param keepsTombstones whether tombstones with the application's keys stay
   * @param blockedSinceMs the oldest timestamp of the deletions and overwrites that the compaction
   *     limit holds back; {@link Long#MAX_VALUE} for none
   */
  record Erasable(
      boolean removesData, boolean removesRemains, boolean keepsTombstones, long blockedSinceMs) {}

  /**
   * The total sizes of the records that a pass has read, by category.
   *
   * @param dead the records that a sweep would remove
   * @param tombstones the tombstones that would stay, and could then begin to expire
   * @param dirty the records from {@link Marked#firstDirtyOffset} on
   */
  record Bytes(long total, long dead, long tombstones, long dirty) {}

  /** Carries the next compacted batches, which the replica must persist before the next step. */
  record Swept(LogEvent.BatchesCompacted event) implements CompactionStepResult {}
}
