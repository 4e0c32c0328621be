package io.tidemark.internal.replica.compaction;

import io.tidemark.internal.log.CompactionHistory;
import io.tidemark.internal.log.LogState;

/**
 * A replica's log at one moment, from which compaction is scheduled.
 *
 * @param cleanable records below this offset may replace others
 * @param now the monotonic time in ms
 * @param wallClockMs the time that the nodes agree on, in ms since the epoch; 0 while it is unknown
 */
record LogObservation(LogState log, long cleanable, long noLagBytes, long now, long wallClockMs) {
  CompactionHistory history() {
    return log.cleaning().history();
  }

  boolean knowsTime() {
    return wallClockMs > 0;
  }
}
