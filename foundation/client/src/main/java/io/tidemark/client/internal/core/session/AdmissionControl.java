package io.tidemark.client.internal.core.session;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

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
  static final String REASON =
      "requests arrive faster than they are answered. Send fewer at a time, or try again later";

  
  private static final long INTERVAL = MILLISECONDS.toNanos(250);
  private static final long SILENCE = SECONDS.toNanos(1);
  private static final long SHORT_WAIT = MILLISECONDS.toNanos(100);
  private static final long OVERLOAD_WAIT = MILLISECONDS.toNanos(500);
  private static final long MAX_REPLY_TIME = SECONDS.toNanos(1);

  // The overload score rises by 1 for an interval in which the queue grows, or by 4 if many
  // requests were rejected, and otherwise falls by 1. Overload begins at 12 and ends at 8.
  private static final int OVERLOADED_AT = 12;
  private static final int REFUSALS_WEIGH = 4;
  private static final int CALM_AT = 8;

  /** The statistics of one measurement interval. */
  private static final class Interval {
    private long arrivals;
    private long answers;
    private long refusals;
    private int longestQueue;
    private int mostInAll;
    private long longestWait;
    private long shortestRound = Long.MAX_VALUE;
  }

  private final boolean mayRefuse;
  private Interval current = new Interval();
  private long beganAt;
  private long answeredAt;
  private double answersPerNano;

  /**
   * The shortest round trip of the last interval, as an estimate of the latency without queueing.
   * It keeps a slow disk or network from being mistaken for overload.
   */
  private long baseRoundTrip;

  /** The number of consecutive intervals in which requests had to wait or were rejected. */
  private long backloggedIntervals;

  private int longestQueue;
  private int lastInAll;
  private int overloadScore;
  private boolean isOverloaded;

  /**
   * Creates the admission control for one queue.
   *
   * @param mayRefuse false disables load shedding, so that each request waits until its timeout
   */
  AdmissionControl(boolean mayRefuse) {
    this.mayRefuse = mayRefuse;
  }

  /**
   * Counts a new request. Call this method even if the request is then rejected.
   *
   * @param inAllQueues the number of requests in all queues of this client. A client that limits
   *     its requests in flight causes no overload, although they collect in its slowest queue
   */
  void arrived(int queued, int inAllQueues) {
    current.mostInAll = Math.max(current.mostInAll, inAllQueues);
    current.arrivals++;
    current.longestQueue = Math.max(current.longestQueue, queued);
  }

  /**
   * Returns whether to reject a request that has not been sent yet, and counts the rejection.
   *
   * @param ahead the number of requests before it in the queue
   */
  boolean refuses(long ahead, long deadline, long timeout, long now) {
    if (!hasBacklog(now)) {
      return false;
    }
    double wait = ahead / answersPerNano;
    // Throughput may still rise, for example while the JVM warms up. So trust the predicted wait
    // only after a lasting backlog, and only if it is more than twice the time left.
    boolean isHopeless =
        backloggedIntervals * INTERVAL >= timeout / 4 && wait > 2.0 * (deadline - now);
    boolean refuses =
        isHopeless
            || (isOverloaded && wait > allowedWait(timeout))
            || now >= startBy(deadline, timeout, now);
    if (refuses) { current.refusals++; }
    return refuses;
  }

  /**
   * Returns the latest time at which a request may start, which leaves the rest of its timeout for
   * the reply.
   */
  long startBy(long deadline, long timeout, long now) {
    long latest = deadline - Math.min(timeout / 8, MAX_REPLY_TIME);
    return isOverloaded && hasBacklog(now)
        ? Math.min(latest, deadline - timeout + 2 * allowedWait(timeout))
        : latest;
  }

  /** Returns how long a request with this timeout may wait in an overloaded queue. */
  private long allowedWait(long timeout) {
    return Math.max(
        3 * baseRoundTrip, Math.min(timeout / 4, Math.max(OVERLOAD_WAIT, timeout / 120)));
  }

  /**
   * Counts a command that the leader skipped because it could not start in time. Returns whether a
   * backlog is the cause.
   */
  boolean skipped(long now) {
    current.refusals++;
    return hasBacklog(now);
  }

  /**
   * Returns whether requests keep queueing although replies arrive. Always false if load shedding
   * is disabled.
   */
  boolean hasBacklog(long now) {
    return mayRefuse && backloggedIntervals > 1 && !isSilent(now);
  }

  /** Returns whether replies have stopped for over a second, which indicates an outage rather than overload. */
  private boolean isSilent(long now) {
    return now - answeredAt > SILENCE + 3 * baseRoundTrip;
  }

  /**
   * Records a reply, and evaluates the current interval if it is over.
   *
   * @param waited the time since the request was submitted
   * @param sinceSent the time since the batch with the request was sent
   */
  void answered(long waited, long sinceSent, long now) {
    if (isSilent(now)) {
      reset();
    }
    answeredAt = now;
    current.answers++;
    current.longestWait = Math.max(current.longestWait, waited);
    current.shortestRound = Math.min(current.shortestRound, sinceSent);
    if (now - beganAt >= INTERVAL) {
      evaluateInterval(current, now - beganAt);
      current = new Interval();
      beganAt = now;
    }
  }

  /** Updates the estimated throughput and the overload score from the interval that has just ended. */
  private void evaluateInterval(Interval last, long length) {
    double rate = (double) last.answers / length;
    answersPerNano = Math.max(rate, (rate + 3 * answersPerNano) / 4);
    baseRoundTrip = last.shortestRound;
    int growthOfAll = last.mostInAll - lastInAll;
    lastInAll = last.mostInAll;
    boolean hasRefused = last.refusals > last.answers / 20;
    if (!hasRefused && last.longestWait < SHORT_WAIT + 2 * baseRoundTrip) {
      reset();
      return;
    }
    backloggedIntervals++;
    if (hasRefused && last.arrivals > last.answers) {
      overloadScore += REFUSALS_WEIGH;
      longestQueue = last.longestQueue;
    } else if (last.longestQueue > longestQueue) {
      // If the total has hardly grown, requests have only shifted here from faster queues.
boolean hasTotalGrown = 2L * growthOfAll >= last.longestQueue - longestQueue;
if (hasTotalGrown) { overloadScore++; } else { overloadScore--; }
      longestQueue = last.longestQueue;
    } else {
      overloadScore--;
    }
    overloadScore = Math.max(0, Math.min(overloadScore, OVERLOADED_AT));
    isOverloaded = overloadScore == OVERLOADED_AT || (isOverloaded && overloadScore > CALM_AT);
  }

  private void reset() {
    backloggedIntervals = 0;
    longestQueue = 0;
    overloadScore = 0;
    isOverloaded = false;
  }
}
