package io.tidemark.internal.clock;


import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static io.tidemark.internal.clock.AgreedTimeOffsets.UNKNOWN;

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
  private static final long JUMP_NANOS = SECONDS.toNanos(5);

  /**
   * How long a forward jump must persist if only one clock shows it. This is longer, because a
   * forward jump makes data expire.
   */
  private static final long LONE_JUMP_NANOS = MINUTES.toNanos(1);

  private AgreedTimeOffsets offsets = UNKNOWN;

  /** Whether several clocks have agreed on {@link #offsets}. */
  private boolean isConfirmed;

  /** The offsets before the last jump. */
  private AgreedTimeOffsets earlier = UNKNOWN;

  /** The offsets of a jump that has not yet persisted long enough to be accepted. */
  private AgreedTimeOffsets candidate = UNKNOWN;

  private long candidateSince;
  private long wallClockMs;

  /** When the wall clock was last read, on the monotonic clock; −1 before the first reading. */
  private long readAt = -1;

  private long reportedMs;

  /** When the outstanding heartbeat was first sent. */
  private long askedAt;

  /**
   * Whether the last heartbeat's response was late. The next heartbeat then carries no clock reading, because a
   * delayed reading would distort the median.
   */
  private boolean isDelayed;

  /**
   * Records a reading of the node's wall clock. Returns a log message if its distance from the
   * agreed time has changed noticeably.
   */
  public Optional<String> read(long ownMs, long now) {
    wallClockMs = ownMs;
    readAt = now;
    long aheadMs = ClockSkew.of(ownMs, offsets.at(now, ownMs)).aheadMs();
    if (Math.abs(aheadMs - reportedMs) <= ClockSkew.REPORTED_MS) {
      return Optional.empty();
    }
    reportedMs = aheadMs;
    if (aheadMs == 0) {
      return Optional.of("This node's clock agrees with the cluster's time again");
    }
    return Optional.of( ("This node's clock is %s s %s the cluster's time, which timers and retention use."
                    + " Synchronize the clocks of all nodes, for example with NTP")
                .formatted(MILLISECONDS.toSeconds(Math.abs(aheadMs)), aheadMs > 0 ? "ahead of" : "behind"));
  }

  /**
   * Records when a heartbeat is first sent. Do not call this for retries, because the response may
   * belong to the first attempt.
   */
  public void asked(long now) {
    askedAt = now;
  }

  /** Returns the node's wall-clock time for a heartbeat, or {@link ClockReading#NONE} if the clock has not been read yet or heartbeats are being delayed. */
  public ClockReading reading(long now) {
    if (readAt < 0 || isDelayed || now - askedAt > AgreedTimeOffsets.MAX_DELAY_NANOS) {
      return ClockReading.NONE;
    }
    long ownMs = wallClockMs + NANOSECONDS.toMillis(now - readAt);
    return new ClockReading(ownMs, isConfirmed && offsets.at(now, ownMs).earliestMs() == ownMs);
  }

  /**
   * Follows the median in a heartbeat response. A late response is ignored, because its outdated
   * median would make this node's clock seem ahead.
   */
  public void answered(MedianTime median, long now) {
    isDelayed = now - askedAt > AgreedTimeOffsets.MAX_DELAY_NANOS;
    if (isDelayed || median.clocks() == 0) {
      return;
    }
    long nowMs = NANOSECONDS.toMillis(now);
    boolean isLone = median.clocks() == 1;
    AgreedTimeOffsets heard =
        new AgreedTimeOffsets(median.earliestMs() - nowMs, median.latestMs() - nowMs, /* isKnown= */ true, isLone);

    if (!heard.isNear(offsets)) {
      if (!heard.isNear(candidate)) {
        candidateSince = now;
      }
      candidate = heard;
      if (now - candidateSince < waitBefore(heard, isLone)) {
        return;
      }
      earlier = offsets;
      isConfirmed = false;
    }
    offsets = heard;
    candidate = UNKNOWN;
    if (!isLone) {
      isConfirmed = median.earliestMs() == median.latestMs();
    }
  }

  /** Returns how long a jump of the median must persist before it is accepted. */
  private long waitBefore(AgreedTimeOffsets jump, boolean isLone) {
    if (!offsets.isKnown() || (!isConfirmed && !isLone)) {
      return 0;
    }
    boolean isAhead = jump.earliestMs() > offsets.earliestMs() && !jump.isNear(earlier);
    return isLone && isAhead ? LONE_JUMP_NANOS : JUMP_NANOS;
  }

  /** Returns whether {@link #read} has last reported that this node's wall clock differs from the agreed time. */
  public boolean isWrong() {
    return reportedMs != 0;
  }

  public AgreedTimeOffsets offsets() {
    return offsets;
  }
}
