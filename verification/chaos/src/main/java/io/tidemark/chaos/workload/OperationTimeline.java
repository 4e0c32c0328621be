package io.tidemark.chaos.workload;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * Records the latencies and failures of one chaos test workload, to show how long faults made it
 * unavailable and whether it has recovered. Times come from {@link System#nanoTime}. This class is
 * thread-safe.
 *
 * <p>Progress is tracked separately for each partition, entity or client, which the methods call a
 * lane, so that working partitions cannot hide an unavailable one. A stall is a period in which an
 * operation is waiting and no operation of the same lane succeeds.
 */
public final class OperationTimeline {
  /**
   * The number and the latencies of the successful operations that began in one interval of time.
   */
  public record Interval(long startNanos, long count, long sumNanos, long maxNanos) {
    Interval plus(Interval other) {
      return new Interval(
          startNanos,
          count + other.count,
          sumNanos + other.sumNanos,
          Math.max(maxNanos, other.maxNanos));
    }
  }

  /** Receives each stall when it ends, however short it was. */
  public interface StallListener {
    void stallEnded(long startNanos, long endNanos);
  }

  private final LongSupplier clock;
  private final long intervalNanos;
  private final Map<Long, Interval> intervals = new TreeMap<>();
  private final Map<Integer, Long> lastSuccessNanosByLane = new HashMap<>();
  private StallListener stallListener = (startNanos, endNanos) -> {};
  private long longestStallNanos;
  private long failures;
  private String firstFailure = "";

  public OperationTimeline(LongSupplier clock, long intervalNanos) {
    this.clock = clock;
    this.intervalNanos = intervalNanos;
  }

  public synchronized void setStallListener(StallListener listener) {
    stallListener = listener;
  }

  /**
   * Records the latency of an operation that has just succeeded, which also ends any stall of its
   * lane.
   *
   * @param startedAtNanos when the operation's first attempt began
   */
  public synchronized void recordSuccess(int lane, long startedAtNanos) {
    long now = clock.getAsLong();
    long latencyNanos = now - startedAtNanos;
    Long lastSuccessNanos = lastSuccessNanosByLane.put(lane, now);
    long stallNanos =
        lastSuccessNanos == null ? latencyNanos : Math.min(latencyNanos, now - lastSuccessNanos);
    longestStallNanos = Math.max(longestStallNanos, stallNanos);
    stallListener.stallEnded(now - stallNanos, now);
    long startNanos = startedAtNanos - Math.floorMod(startedAtNanos, intervalNanos);
    intervals.merge(
        startNanos, new Interval(startNanos, 1, latencyNanos, latencyNanos), Interval::plus);
  }

  /** Counts an operation that has failed for the application, after all the client's retries. */
  public synchronized void recordFailure(Object reason) {
    firstFailure = failures++ == 0 ? String.valueOf(reason) : firstFailure;
  }

  /**
   * Counts a failed operation, unless the failure is null.
   *
   * @param failure null for none
   */
  void recordFailureIfPresent(Throwable failure) {
    if (failure != null) {
      recordFailure(failure);
    }
  }

  public synchronized long failures() {
    return failures;
  }

  public synchronized String firstFailure() {
    return firstFailure;
  }

  /**
   * Returns whether an operation has succeeded in every known lane since the given time. Before the
   * first success, it returns false.
   */
  public synchronized boolean hasProgressedSince(long sinceNanos) {
    return !lastSuccessNanosByLane.isEmpty()
        && lastSuccessNanosByLane.values().stream().allMatch(it -> it - sinceNanos > 0);
  }

  /** Returns the longest time that has passed since any lane's last successful operation. */
  public synchronized long currentStallNanos() {
    long now = clock.getAsLong();
    return lastSuccessNanosByLane.values().stream().mapToLong(it -> now - it).max().orElse(0);
  }

  /** Returns the duration of the longest stall that has ended since the previous call. */
  public synchronized long getAndResetLongestStallNanos() {
    long longest = longestStallNanos;
    longestStallNanos = 0;
    return longest;
  }

  public synchronized long successes() {
    return intervals.values().stream().mapToLong(Interval::count).sum();
  }

  public synchronized List<Interval> intervals() {
    return List.copyOf(intervals.values());
  }
}
