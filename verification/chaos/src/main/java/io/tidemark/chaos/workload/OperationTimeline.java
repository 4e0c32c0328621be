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
  /** The number and the latencies of the successful operations that began in one interval of time. */
  public record Interval(long start, long count, long sumNanos, long maxNanos) {
    Interval plus(Interval other) {
      return new Interval(
          start,
          count + other.count,
          sumNanos + other.sumNanos,
          Math.max(maxNanos, other.maxNanos));
    }
  }

  private final LongSupplier clock;
  private final long intervalNanos;
  private final Map<Long, Interval> intervals = new TreeMap<>();
  private final Map<Integer, Long> lastSuccess = new HashMap<>();
  private long longestStall;
  private long failures;
  private String firstFailure = "";

  public OperationTimeline(LongSupplier clock, long intervalNanos) {
    this.clock = clock;
    this.intervalNanos = intervalNanos;
  }

  /**
   * Records the latency of an operation that has just succeeded, which also ends any stall of its lane.
   *
   * @param startedAt when the operation's first attempt began
   */
  public synchronized void succeeded(int lane, long startedAt) {
    long now = clock.getAsLong();
    long latency = now - startedAt;
    Long last = lastSuccess.put(lane, now);
    longestStall = Math.max(longestStall, last == null ? latency : Math.min(latency, now - last));
    long start = startedAt - Math.floorMod(startedAt, intervalNanos);
    intervals.merge(start, new Interval(start, 1, latency, latency), Interval::plus);
  }

  /** Counts an operation that has failed for the application, after all the client's retries. */
  public synchronized void failed(Object reason) {
    firstFailure = failures++ == 0 ? String.valueOf(reason) : firstFailure;
  }

  /**
   * Counts a failed operation, unless the failure is null.
   *
   * @param failure null for none
   */
  void failedIf(Throwable failure) {
    if (failure != null) {
      failed(failure);
    }
  }

  public synchronized long failures() {
    return failures;
  }

  public synchronized String firstFailure() {
    return firstFailure;
  }

  /** Returns whether an operation has succeeded in every known lane since the given time. Before the first success, it returns false. */
  public synchronized boolean hasWorkedSince(long time) {
    return !lastSuccess.isEmpty() && lastSuccess.values().stream().allMatch(it -> it - time > 0);
  }

  /** Returns the longest time that has passed since any lane's last successful operation. */
  public synchronized long openStall() {
    long now = clock.getAsLong();
    return lastSuccess.values().stream().mapToLong(it -> now - it).max().orElse(0);
  }

  /** Returns the duration of the longest stall that has ended since the previous call. */
  public synchronized long takeLongestStall() {
    long longest = longestStall;
    longestStall = 0;
    return longest;
  }

  public synchronized long successes() {
    return intervals.values().stream().mapToLong(Interval::count).sum();
  }

  public synchronized List<Interval> intervals() {
    return List.copyOf(intervals.values());
  }
}
