package io.tidemark.client.internal.core.session;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

/**
 * Sheds load in a client of state machines, by deciding which commands or queries in one
 * partition's queue fail early with {@code OVERLOADED}. Without it, sustained overload would make
 * every request wait until it timed out (M23).
 *
 * <p>As in CoDel (Nichols and Jacobson, 2012), a burst is acceptable as long as the queue drains. A
 * queue that keeps growing counts as overloaded after 3 to 12 measurement intervals of at least 250
 * ms. Requests that would have to wait too long, typically more than 500 ms, are then rejected,
 * which keeps the queue short. Times are monotonic nanoseconds.
 *
 * <p>Invariant: an interval ends only when a reply arrives, and not on a timer. A GC pause or a
 * failover therefore counts as at most one interval, and is not mistaken for overload.
 */
final class AdmissionControl {
  static final String REJECTION_REASON =
      "requests arrive faster than they are answered. Send fewer at a time, or try again later";

  private static final long INTERVAL_NANOS = MILLISECONDS.toNanos(250);
  private static final long STALL_NANOS = SECONDS.toNanos(1);
  private static final long SHORT_WAIT_NANOS = MILLISECONDS.toNanos(100);
  private static final long OVERLOAD_WAIT_NANOS = MILLISECONDS.toNanos(500);
  private static final long MAX_REPLY_TIME_NANOS = SECONDS.toNanos(1);

  // The overload score rises by 1 for an interval in which the queue grows, or by 4 if many
  // requests were rejected, and otherwise falls by 1. Overload begins at 12 and ends at 8.
  private static final int OVERLOAD_START_SCORE = 12;
  private static final int REJECTION_WEIGHT = 4;
  private static final int OVERLOAD_END_SCORE = 8;

  /** The statistics of one measurement interval. */
  private static final class Interval {
    private long arrivals;
    private long replies;
    private long rejections;
    private int maxQueueLength;
    private int maxTotalQueued;
    private long maxWaitNanos;
    private long minRoundTripNanos = Long.MAX_VALUE;
  }

  private final boolean mayReject;
  private Interval current = new Interval();
  private long intervalStartedAt;
  private long lastReplyAt;
  private double repliesPerNano;

  /**
   * The shortest round trip of the last interval, as an estimate of the latency without queueing.
   * It keeps a slow disk or network from being mistaken for overload.
   */
  private long baseRoundTripNanos;

  /** The number of consecutive intervals in which requests had to wait or were rejected. */
  private long backloggedIntervals;

  private int maxQueueLength;
  private int previousTotalQueued;
  private int overloadScore;
  private boolean isOverloaded;

  /**
   * Creates the admission control for one queue.
   *
   * @param mayReject false disables load shedding, so that each request waits until its timeout
   */
  AdmissionControl(boolean mayReject) {
    this.mayReject = mayReject;
  }

  /**
   * Counts a new request. Call this method even if the request is then rejected.
   *
   * @param totalQueued the number of requests in all queues of this client. A client that limits
   *     its requests in flight causes no overload, although they collect in its slowest queue
   */
  void recordArrival(int queueLength, int totalQueued) {
    current.maxTotalQueued = Math.max(current.maxTotalQueued, totalQueued);
    current.arrivals++;
    current.maxQueueLength = Math.max(current.maxQueueLength, queueLength);
  }

  /**
   * Returns whether to reject a request that has not been sent yet, and counts the rejection.
   *
   * @param requestsAhead the number of requests before it in the queue
   */
  boolean shouldReject(long requestsAhead, long deadline, long timeoutNanos, long now) {
    if (!hasBacklog(now)) {
      return false;
    }
    double predictedWaitNanos = requestsAhead / repliesPerNano;
    // Throughput may still rise, for example while the JVM warms up. So trust the predicted wait
    // only after a lasting backlog, and only if it is more than twice the time left.
    boolean willMissDeadline =
        backloggedIntervals * INTERVAL_NANOS >= timeoutNanos / 4
            && predictedWaitNanos > 2.0 * (deadline - now);
    boolean isRejected =
        willMissDeadline
            || (isOverloaded && predictedWaitNanos > allowedWaitNanos(timeoutNanos))
            || now >= latestStartTime(deadline, timeoutNanos, now);
    if (isRejected) {
      current.rejections++;
    }
    return isRejected;
  }

  /**
   * Returns the latest time at which a request may start, which leaves the rest of its timeout for
   * the reply.
   */
  long latestStartTime(long deadline, long timeoutNanos, long now) {
    long latest = deadline - Math.min(timeoutNanos / 8, MAX_REPLY_TIME_NANOS);
    return isOverloaded && hasBacklog(now)
        ? Math.min(latest, deadline - timeoutNanos + 2 * allowedWaitNanos(timeoutNanos))
        : latest;
  }

  /** Returns how long a request with this timeout may wait in an overloaded queue. */
  private long allowedWaitNanos(long timeoutNanos) {
    return Math.max(
        3 * baseRoundTripNanos,
        Math.min(timeoutNanos / 4, Math.max(OVERLOAD_WAIT_NANOS, timeoutNanos / 120)));
  }

  /**
   * Counts a command that the leader skipped because it could not start in time. Returns whether a
   * backlog is the cause.
   */
  boolean recordSkipped(long now) {
    current.rejections++;
    return hasBacklog(now);
  }

  /**
   * Returns whether requests keep queueing although replies arrive. Always false if load shedding
   * is disabled.
   */
  boolean hasBacklog(long now) {
    return mayReject && backloggedIntervals > 1 && !isStalled(now);
  }

  /**
   * Returns whether replies have stopped for over a second, which indicates an outage rather than
   * overload.
   */
  private boolean isStalled(long now) {
    return now - lastReplyAt > STALL_NANOS + 3 * baseRoundTripNanos;
  }

  /**
   * Records a reply, and evaluates the current interval if it is over.
   *
   * @param waitedNanos the time since the request was submitted
   * @param roundTripNanos the time since the batch with the request was sent
   */
  void recordReply(long waitedNanos, long roundTripNanos, long now) {
    if (isStalled(now)) {
      reset();
    }
    lastReplyAt = now;
    current.replies++;
    current.maxWaitNanos = Math.max(current.maxWaitNanos, waitedNanos);
    current.minRoundTripNanos = Math.min(current.minRoundTripNanos, roundTripNanos);
    if (now - intervalStartedAt >= INTERVAL_NANOS) {
      evaluateInterval(current, now - intervalStartedAt);
      current = new Interval();
      intervalStartedAt = now;
    }
  }

  /**
   * Updates the estimated throughput and the overload score from the interval that has just ended.
   */
  private void evaluateInterval(Interval last, long durationNanos) {
    double rate = (double) last.replies / durationNanos;
    repliesPerNano = Math.max(rate, (rate + 3 * repliesPerNano) / 4);
    baseRoundTripNanos = last.minRoundTripNanos;
    int totalGrowth = last.maxTotalQueued - previousTotalQueued;
    previousTotalQueued = last.maxTotalQueued;
    boolean hasManyRejections = last.rejections > last.replies / 20;
    if (!hasManyRejections && last.maxWaitNanos < SHORT_WAIT_NANOS + 2 * baseRoundTripNanos) {
      reset();
      return;
    }
    backloggedIntervals++;
    if (hasManyRejections && last.arrivals > last.replies) {
      overloadScore += REJECTION_WEIGHT;
      maxQueueLength = last.maxQueueLength;
    } else if (last.maxQueueLength > maxQueueLength) {
      // If the total has hardly grown, requests have only shifted here from faster queues.
      boolean hasTotalGrown = 2L * totalGrowth >= last.maxQueueLength - maxQueueLength;
      if (hasTotalGrown) {
        overloadScore++;
      } else {
        overloadScore--;
      }
      maxQueueLength = last.maxQueueLength;
    } else {
      overloadScore--;
    }
    overloadScore = Math.max(0, Math.min(overloadScore, OVERLOAD_START_SCORE));
    isOverloaded =
        overloadScore == OVERLOAD_START_SCORE
            || (isOverloaded && overloadScore > OVERLOAD_END_SCORE);
  }

  private void reset() {
    backloggedIntervals = 0;
    maxQueueLength = 0;
    overloadScore = 0;
    isOverloaded = false;
  }
}
