package io.tidemark.internal.retry;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

/**
 * Decides how long {@link RoundPacer} delays the next batch of requests (a round) to let it fill,
 * like a self-tuning {@code linger.ms}.
 *
 * <p>Callers that have just received replies often send again at once. If the next round started
 * with the first of them, it would be nearly empty and the rest would have to wait for it. This
 * class therefore waits up to 5 ms for as many requests as were just answered. If they repeatedly
 * fail to arrive, it backs off exponentially, and starts more and more rounds without waiting. It
 * also does not wait if only a few requests are expected.
 */
final class AdaptiveLinger {
  /** This many requests fill a round well. Waiting for more would only leave the CPUs idle. */
  private static final int ENOUGH_REQUESTS = 300;

  /** The longest wait. Callers that are silent for this long are not expected any more. */
  static final long MAX_LINGER_NANOS = MILLISECONDS.toNanos(5);

  /** Limits the penalty for useless waits. At this value, about one round in 256 still waits. */
  private static final int MAX_MISS_PENALTY = 16;

  private final int minExpectedRequests;

  /** The number of replies that have arrived since the last round started. */
  private int recentReplies;

  private long lastReplyAtNanos;

  /**
   * The requests that were already waiting when the last replies arrived, and so were not caused by
   * those replies.
   */
  private int independentRequests;

  private long lingerDeadlineNanos = NEVER;
  private int missPenalty;
  private int roundsToSkip;

  AdaptiveLinger(int minExpectedRequests) {
    this.minExpectedRequests = minExpectedRequests;
  }

  /**
   * Records that callers have received replies, and may therefore send again soon.
   *
   * @param waitingRequests the number of other requests that are already waiting for the next round
   */
  void recordReplies(int replyCount, int waitingRequests, long now) {
    if (recentReplies == 0) {
      independentRequests = waitingRequests;
    }
    recentReplies += replyCount;
    lastReplyAtNanos = now;
  }

  /**
   * Returns when the next round should start. Call this method only while requests are waiting and
   * no round is in flight.
   */
  long nextRoundAt(int waitingRequests, long maxWaitNanos, long now) {
    if (!expectsRequests()
        || waitingRequests >= Math.min(ENOUGH_REQUESTS, recentReplies + independentRequests)) {
      return now;
    }
    if (lingerDeadlineNanos == NEVER) {
      if (now - lastReplyAtNanos > MAX_LINGER_NANOS) {
        return now;
      }
      lingerDeadlineNanos = now + Math.min(MAX_LINGER_NANOS, maxWaitNanos);
    }
    return lingerDeadlineNanos;
  }

  /**
   * Returns whether enough requests are expected to make waiting worthwhile, unless waiting is
   * suspended by the backoff.
   */
  private boolean expectsRequests() {
    return roundsToSkip == 0
        && recentReplies > 0
        && recentReplies + independentRequests >= minExpectedRequests;
  }

  /**
   * Records that a round has started with this many requests, and backs off if the wait has timed
   * out before the expected requests arrived.
   */
  void recordRoundStart(int requestCount, long now) {
    boolean expectedRequestsArrived = requestCount >= recentReplies + independentRequests;
    if (now >= lingerDeadlineNanos && !expectedRequestsArrived) {
      missPenalty = Math.min(MAX_MISS_PENALTY, missPenalty + 2);
      roundsToSkip = (1 << (missPenalty / 2)) - 2;
    } else if (expectsRequests() && expectedRequestsArrived && independentRequests == 0) {
      // Count a success only if no request arrived during the previous round. Otherwise random
      // arrivals, rather than returning callers, may have filled this one.
      missPenalty = Math.max(0, missPenalty - 1);
    } else {
      roundsToSkip = Math.max(0, roundsToSkip - 1);
    }
    recentReplies = 0;
    lingerDeadlineNanos = NEVER;
  }
}
