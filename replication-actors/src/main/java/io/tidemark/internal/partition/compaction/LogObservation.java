package io.tidemark.internal.partition.compaction;

import io.tidemark.internal.log.CompactionHistory;
import io.tidemark.internal.log.LogState;

/**
 * The state of a replica's log together with the current time. These are the inputs from which the
 * replica decides whether log compaction is due.
 *
 * @param compactableEnd the offset up to which the log may be compacted. Records from this offset
 *     on are neither removed nor cause the removal of older records
 * @param noLagBytes the total size so far of the records that replace older records without waiting
 *     for {@code min.compaction.lag.ms}. Growth of this total can trigger compaction
 * @param now the monotonic time in ms
 * @param wallClockMs the time that the nodes agree on, in ms since the epoch; 0 while that time is
 *     unknown, or is not yet trusted after a clock jump
 */
record LogObservation(
    LogState log, long compactableEnd, long noLagBytes, long now, long wallClockMs) {
  CompactionHistory history() {
    return log.compaction().history();
  }

  /** Returns whether the wall-clock time is known and trusted. */
  boolean knowsTime() {
    return wallClockMs > 0;
  }
}
