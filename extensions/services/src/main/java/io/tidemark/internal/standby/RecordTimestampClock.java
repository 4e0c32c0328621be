package io.tidemark.internal.standby;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.tidemark.internal.clock.AgreedTime;

/**
 * Produces the timestamps for the records that the leader of a state machine or journal partition
 * appends.
 *
 * <p>It follows the wall-clock time on which the cluster's nodes agree, but ignores small backward
 * steps, so that state machines do not see time run backwards after a failover. Only if the last
 * timestamp is more than ten seconds ahead of the agreed time, which indicates a wrong clock, do
 * the timestamps jump back (rule M18 in docs/internals/modules.md).
 */
final class RecordTimestampClock {
  /** How far the last timestamp may be ahead of the agreed time before timestamps jump back. */
  private static final long MAX_AHEAD_MS = 10_000;

  private long lastTimestampMs;

  /** When the last timestamp was produced, on the monotonic clock. */
  private long lastMonotonicMs;

  RecordTimestampClock(long lastLogTimestampMs, long nowNanos) {
    lastTimestampMs = lastLogTimestampMs;
    lastMonotonicMs = NANOSECONDS.toMillis(nowNanos);
  }

  /** Returns the timestamp for the next record, in milliseconds since the epoch. */
  long nextTimestamp(AgreedTime agreedTime, long nowNanos) {
    long nowMs = NANOSECONDS.toMillis(nowNanos);
    if (lastTimestampMs > agreedTime.latestMs() + MAX_AHEAD_MS) {
      lastTimestampMs = agreedTime.earliestMs();
    } else {
      // If the nodes' clocks disagree, the agreed time is a range. Advance within it by the elapsed
      // monotonic time.
      long extrapolatedMs =
          Math.min(lastTimestampMs + nowMs - lastMonotonicMs, agreedTime.latestMs());
      lastTimestampMs =
          Math.max(lastTimestampMs, Math.max(extrapolatedMs, agreedTime.earliestMs()));
    }
    lastMonotonicMs = nowMs;
    return lastTimestampMs;
  }
}
