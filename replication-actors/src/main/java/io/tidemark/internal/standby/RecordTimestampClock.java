package io.tidemark.internal.standby;

import io.tidemark.internal.clock.AgreedTime;

/** The timestamps of one leader's records: the agreed time, without small steps back (M18). */
final class RecordTimestampClock {
  /** A timestamp that is further ahead came from a wrong clock. The time does not wait for it. */
  private static final long MAX_WAIT_MS = 10_000;

  private long lastMs;

  /** On the monotonic clock. */
  private long lastAtMs;

  RecordTimestampClock(long logMs, long now) {
    lastMs = logMs;
    lastAtMs = now / 1_000_000;
  }

  long next(AgreedTime agreed, long now) {
    long nowMs = now / 1_000_000;
    if (lastMs > agreed.latestMs() + MAX_WAIT_MS) {
      lastMs = agreed.earliestMs();
    } else {
      // While the clocks are in a tie, the log's own time runs on between them.
      long runOn = Math.min(lastMs + nowMs - lastAtMs, agreed.latestMs());
      lastMs = Math.max(lastMs, Math.max(runOn, agreed.earliestMs()));
    }
    lastAtMs = nowMs;
    return lastMs;
  }
}
