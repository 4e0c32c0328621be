package io.tidemark.internal.clock;

import static io.tidemark.internal.clock.AgreedTimeOffsets.UNKNOWN;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.protocol.controller.ClockReading;
import io.tidemark.internal.protocol.controller.MedianTime;
import java.util.Optional;

/**
 * Maintains a node's estimate of the agreed time, the median of all nodes' wall clocks, which
 * retention and timers with a wall-clock deadline use so that one wrong clock does no damage. It
 * supplies the local clock reading for each heartbeat, and follows the median in the controller's
 * response ({@link ClockMedianTracker}).
 *
 * <p>Like NTP, it normally accepts a sudden jump of the median only after the jump has persisted
 * for 5 seconds, or for a minute if a single clock jumps ahead. This filters out delayed responses,
 * and brief clock errors in a cluster of one node. A median of several clocks is accepted at once,
 * however, if the previous estimate was not confirmed by several clocks. The class reads no clock
 * itself: each {@code nowNanos} is the caller's monotonic time.
 */
public final class AgreedClock {
  private static final long JUMP_DELAY_NANOS = SECONDS.toNanos(5);

  /**
   * How long a forward jump must persist if only one clock shows it. This is longer, because a
   * forward jump makes data expire.
   */
  private static final long SINGLE_CLOCK_JUMP_DELAY_NANOS = MINUTES.toNanos(1);

  private AgreedTimeOffsets offsets = UNKNOWN;

  /** Whether several clocks have agreed on {@link #offsets}. */
  private boolean isConfirmed;

  /** The offsets before the last jump. */
  private AgreedTimeOffsets offsetsBeforeJump = UNKNOWN;

  /** The offsets of a jump that has not yet persisted long enough to be accepted. */
  private AgreedTimeOffsets candidate = UNKNOWN;

  private long candidateSinceNanos;
  private long wallClockMs;

  /** When the wall clock was last read, on the monotonic clock; −1 before the first reading. */
  private long readAtNanos = -1;

  private long reportedSkewMs;

  /** When the outstanding heartbeat was first sent. */
  private long heartbeatSentNanos;

  /**
   * Whether the last heartbeat's response was late. The next heartbeat then carries no clock
   * reading, because a delayed reading would distort the median.
   */
  private boolean isDelayed;

  /**
   * Records a reading of the node's wall clock. Returns a log message if its distance from the
   * agreed time has changed noticeably.
   */
  public Optional<String> recordWallClock(long localMs, long nowNanos) {
    wallClockMs = localMs;
    readAtNanos = nowNanos;
    long aheadMs = ClockSkew.of(localMs, offsets.timeAt(nowNanos, localMs)).aheadMs();
    if (Math.abs(aheadMs - reportedSkewMs) <= ClockSkew.WARNING_THRESHOLD_MS) {
      return Optional.empty();
    }
    reportedSkewMs = aheadMs;
    if (aheadMs == 0) {
      return Optional.of("This node's clock agrees with the cluster's time again");
    }
    return Optional.of(
        ("This node's clock is %s s %s the cluster's time, which timers and retention use."
                + " Synchronize the clocks of all nodes, for example with NTP")
            .formatted(
                MILLISECONDS.toSeconds(Math.abs(aheadMs)), aheadMs > 0 ? "ahead of" : "behind"));
  }

  /**
   * Records when a heartbeat is first sent. Do not call this for retries, because the response may
   * belong to the first attempt.
   */
  public void recordHeartbeatSent(long nowNanos) {
    heartbeatSentNanos = nowNanos;
  }

  /**
   * Returns the node's wall-clock time for a heartbeat, or {@link ClockReading#NONE} if the clock
   * has not been read yet or heartbeats are being delayed.
   */
  public ClockReading readingForHeartbeat(long nowNanos) {
    if (readAtNanos < 0
        || isDelayed
        || nowNanos - heartbeatSentNanos > AgreedTimeOffsets.MAX_DELAY_NANOS) {
      return ClockReading.NONE;
    }
    long localMs = wallClockMs + NANOSECONDS.toMillis(nowNanos - readAtNanos);
    return new ClockReading(
        localMs, isConfirmed && offsets.timeAt(nowNanos, localMs).earliestMs() == localMs);
  }

  /**
   * Follows the median in a heartbeat response. A late response is ignored, because its outdated
   * median would make this node's clock seem ahead.
   */
  public void handleMedian(MedianTime median, long nowNanos) {
    isDelayed = nowNanos - heartbeatSentNanos > AgreedTimeOffsets.MAX_DELAY_NANOS;
    if (isDelayed || median.clocks() == 0) {
      return;
    }
    long nowMs = NANOSECONDS.toMillis(nowNanos);
    boolean isSingleClock = median.clocks() == 1;
    AgreedTimeOffsets received =
        new AgreedTimeOffsets(
            median.earliestMs() - nowMs,
            median.latestMs() - nowMs,
            /* isKnown= */ true,
            isSingleClock);

    if (!received.isNear(offsets)) {
      if (!received.isNear(candidate)) {
        candidateSinceNanos = nowNanos;
      }
      candidate = received;
      if (nowNanos - candidateSinceNanos < jumpDelayNanos(received, isSingleClock)) {
        return;
      }
      offsetsBeforeJump = offsets;
      isConfirmed = false;
    }
    offsets = received;
    candidate = UNKNOWN;
    if (!isSingleClock) {
      isConfirmed = median.earliestMs() == median.latestMs();
    }
  }

  /** Returns how long a jump of the median must persist before it is accepted. */
  private long jumpDelayNanos(AgreedTimeOffsets jump, boolean isSingleClock) {
    if (!offsets.isKnown() || (!isConfirmed && !isSingleClock)) {
      return 0;
    }
    boolean isAhead = jump.earliestMs() > offsets.earliestMs() && !jump.isNear(offsetsBeforeJump);
    return isSingleClock && isAhead ? SINGLE_CLOCK_JUMP_DELAY_NANOS : JUMP_DELAY_NANOS;
  }

  /**
   * Returns whether {@link #recordWallClock} has last reported that this node's wall clock differs
   * from the agreed time.
   */
  public boolean isSkewed() {
    return reportedSkewMs != 0;
  }

  public AgreedTimeOffsets offsets() {
    return offsets;
  }
}
