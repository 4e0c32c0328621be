package io.tidemark.internal.log.compaction;

import io.tidemark.internal.log.LogEvent;

/**
 * The result of one step of log compaction ({@code LogCleaner}), which tells the replica what to do
 * next: run another step, decide whether rewriting the log would free enough space, or persist the
 * next compacted batches.
 */
public sealed interface CleanerProgress {
  /** The step has only read. */
  record Reading() implements CleanerProgress {}

  /**
   * The mark phase is complete. Further steps sweep. Sizes are those of uncompressed records.
   *
   * @param firstDirty records from this offset on have replaced nothing in this pass
   * @param youngTimestamp that record's timestamp if it is younger than the minimum compaction lag;
   *     otherwise {@link Long#MIN_VALUE}
   * @param partial whether the memory for marks was used up, so that another pass must follow
   */
  record Marked(
      long firstDirty, long youngTimestamp, boolean partial, Bytes bytes, Erasable erasable)
      implements CleanerProgress {}

  /**
   * What a pass has found that the erasure deadline applies to.
   *
   * @param data whether a sweep removes deleted, overwritten or aborted data of the application
   * @param remains whether a sweep removes expired tombstones with the application's keys, or
   *     replies that may quote data which an earlier sweep removed
   * @param keepsTombstones whether tombstones with the application's keys stay
   * @param blockedSince the oldest timestamp of the deletions and overwrites that the compaction
   *     limit holds back; {@link Long#MAX_VALUE} for none
   */
  record Erasable(boolean data, boolean remains, boolean keepsTombstones, long blockedSince) {}

  /**
   * Sizes of a pass's records.
   *
   * @param dead those that a sweep removes
   * @param tombstones the tombstones that would stay, and could then begin to expire
   * @param dirty those from {@link Marked#firstDirty} on
   */
  record Bytes(long all, long dead, long tombstones, long dirty) {}

  /** The event must be written before the next step. */
  record Swept(LogEvent.BatchesCleaned event) implements CleanerProgress {}
}
