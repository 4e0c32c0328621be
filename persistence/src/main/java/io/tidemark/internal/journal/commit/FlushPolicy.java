package io.tidemark.internal.journal.commit;

/**
 * Determines whether the local journal acknowledges a write before or after flushing it to disk.
 */
public enum FlushPolicy {
  /** After a flush: an acknowledged write survives a power loss. Costs a share of an fsync. */
  EACH_COMMIT,
  /**
   * After the write to the page cache: an acknowledged write survives the death of the process. It
   * survives a power loss once the flush interval has passed. Does not wait for an fsync.
   */
  OS
}
