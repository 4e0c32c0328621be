package io.tidemark.internal.storage.commit;

/**
 * Determines whether the local journal acknowledges a write before or after flushing it to disk.
 */
public enum FlushPolicy {
  /**
   * Acknowledges after an fsync, which concurrent writes share. An acknowledged write survives a
   * power loss.
   */
  EACH_COMMIT,
  /**
   * Acknowledges after the write to the page cache, without waiting for an fsync. An acknowledged
   * write survives a crash of the process, but survives a power loss only after the next periodic
   * flush.
   */
  OS
}
