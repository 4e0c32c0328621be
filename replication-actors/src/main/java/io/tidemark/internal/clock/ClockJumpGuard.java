package io.tidemark.internal.clock;

import static java.util.concurrent.TimeUnit.HOURS;

import io.tidemark.internal.storage.directory.ClockCheckpoint;
import java.util.OptionalLong;

/**
 * Pauses time-based deletion when the only available wall clock, as in a cluster of one node, moves
 * ahead by more than an hour, either at run time or across a restart.
 *
 * <p>The node cannot tell a wrong clock from a long downtime, and trusting a wrong clock would
 * delete records early. It therefore accepts the new time only after an hour, in which NTP or an
 * operator can correct the clock. Retention does not wait for that hour if the disk is nearly full.
 *
 * <p>Invariant: a pause ends after at most an hour of running time, whatever the size of the jump.
 * Neither a restart nor a further jump starts that hour again.
 *
 * @param trustedOffsetMs the last accepted time, minus the monotonic clock
 * @param pausedSinceMs when the pause began, on the monotonic clock; negative if it began before a
 *     restart, and empty if there is no pause
 */
public record ClockJumpGuard(long trustedOffsetMs, OptionalLong pausedSinceMs) {
  private static final long TOLERATED_JUMP_MS = HOURS.toMillis(1);
  private static final long PAUSE_MS = HOURS.toMillis(1);

  /** A guard that accepts any time, for a new directory that has no records to protect. */
  public static final ClockJumpGuard NONE = trusting(Long.MAX_VALUE / 2);

  /** Continues from the checkpoint of an earlier run, with the monotonic clock at 0. */
  public static ClockJumpGuard resume(ClockCheckpoint checkpoint) {
    return checkpoint.pausedMs() > 0
        ? new ClockJumpGuard(checkpoint.trustedTimeMs(), OptionalLong.of(-checkpoint.pausedMs()))
        : trusting(checkpoint.trustedTimeMs());
  }

  private static ClockJumpGuard trusting(long offsetMs) {
    return new ClockJumpGuard(offsetMs, OptionalLong.empty());
  }

  public boolean isPaused() {
    return pausedSinceMs.isPresent();
  }

  /**
   * Returns the state to store, so that the node's next run can detect a jump or continue a pause.
   */
  public ClockCheckpoint checkpoint(long nowMs) {
    return new ClockCheckpoint(trustedOffsetMs + nowMs, nowMs - pausedSinceMs.orElse(nowMs));
  }

  /**
   * Returns the guard's state after a new estimate of the time, which it either accepts or pauses
   * for.
   *
   * @param nowMs the time on the monotonic clock
   */
  public ClockJumpGuard updated(AgreedTimeOffsets agreed, long nowMs) {
    if (!agreed.isKnown()) {
      return this;
    }
    long sinceMs = pausedSinceMs.orElse(nowMs);
    boolean isAccepted =
        !agreed.isSingleClock()
            || agreed.earliestMs() - trustedOffsetMs <= TOLERATED_JUMP_MS
            || nowMs - sinceMs >= PAUSE_MS;
    return isAccepted
        ? trusting(agreed.earliestMs())
        : new ClockJumpGuard(trustedOffsetMs, OptionalLong.of(sinceMs));
  }
}
