package io.tidemark.client.internal.core.consumer;

/** How long a reader's fetch may wait at the replica if there is no record at its offset yet. */
public enum FetchWait {
  /** The fetch does not wait, for a caller that only checks whether its position is valid. */
  NONE,
  /** The fetch waits for half a second. */
  BRIEF,
  /**
   * Like {@link #BRIEF}, but the fetch is {@linkplain ReaderCore#isParked parked} if the previous
   * fetch has waited at the same offset in vain. This suits a caller that has no use for an empty
   * result.
   */
  PARK_IF_IDLE
}
