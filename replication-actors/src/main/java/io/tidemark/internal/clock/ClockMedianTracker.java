package io.tidemark.internal.clock;

import static io.tidemark.internal.clock.AgreedTimeOffsets.TOLERANCE_MS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.protocol.controller.ClockReading;
import io.tidemark.internal.protocol.controller.MedianTime;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Computes, on the active controller, the median of the wall clocks that nodes have reported in
 * recent heartbeats. The controller returns it in each heartbeat response, and nodes use it for
 * timers and retention, so that a minority of wrong clocks does no damage. The controller's own
 * clock counts like any other.
 *
 * <p>A delayed heartbeat makes a clock appear behind, never ahead, so network delays make nothing
 * expire early.
 */
public final class ClockMedianTracker {
  /**
   * How long a node's clock reading counts. A running node sends several heartbeats in this time.
   */
  private static final long SAMPLE_LIFETIME_NANOS = SECONDS.toNanos(3);

  private record Sample(long offsetMs, boolean confirmed, long atNanos) {}

  private final Map<Integer, Sample> samples = new TreeMap<>();
  private final long startNanos;
  private boolean isOnlyVoter;
  private long lastHeartbeatNanos;

  /**
   * Readings are ignored until this time after a pause of the controller, because the heartbeats
   * that queued up during the pause carry outdated times.
   */
  private long staleUntilNanos = Long.MIN_VALUE;

  public ClockMedianTracker(long nowNanos) {
    this.startNanos = nowNanos;
  }

  public void setVoterCount(int voterCount) {
    isOnlyVoter = voterCount == 1;
  }

  /**
   * Records a node's clock reading, and returns the median for the heartbeat response.
   *
   * @param nodeCount the number of registered nodes, including those that are down
   */
  public MedianTime recordReading(int node, ClockReading reading, int nodeCount, long nowNanos) {
    if (!samples.isEmpty() && nowNanos - lastHeartbeatNanos > AgreedTimeOffsets.MAX_DELAY_NANOS) {
      staleUntilNanos = nowNanos + MILLISECONDS.toNanos(TOLERANCE_MS);
    }
    lastHeartbeatNanos = nowNanos;
    if (reading.equals(ClockReading.NONE) || nowNanos < staleUntilNanos) {
      return MedianTime.NONE;
    }
    long nowMs = NANOSECONDS.toMillis(nowNanos);
    samples.put(node, new Sample(reading.wallClockMs() - nowMs, reading.confirmed(), nowNanos));
    samples.values().removeIf(it -> nowNanos - it.atNanos() > SAMPLE_LIFETIME_NANOS);
    // Do not trust a single clock while others can be expected. With several voters, a second node
    // must be running, but a sole voter may stay alone indefinitely.
    boolean mayBeAlone =
        nodeCount == 1 || (isOnlyVoter && nowNanos - startNanos > SAMPLE_LIFETIME_NANOS);
    if (samples.size() == 1 && !mayBeAlone) {
      return MedianTime.NONE;
    }
    List<Sample> sorted =
        samples.values().stream().sorted(Comparator.comparingLong(Sample::offsetMs)).toList();
    Sample low = sorted.get((sorted.size() - 1) / 2);
    Sample high = sorted.get(sorted.size() / 2);
    // If the two middle clocks disagree, prefer the one that still matches the time last agreed on.
    if (high.offsetMs() - low.offsetMs() <= TOLERANCE_MS
        || (low.confirmed() && !high.confirmed())) {
      high = low;
    } else if (high.confirmed() && !low.confirmed()) {
      low = high;
    }
    return new MedianTime(nowMs + low.offsetMs(), nowMs + high.offsetMs(), sorted.size());
  }
}
