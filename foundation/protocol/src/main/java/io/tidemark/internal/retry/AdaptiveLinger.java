package io.tidemark.internal.retry;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static io.tidemark.internal.time.Deadlines.NEVER;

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
  private static final int ENOUGH_CALLS = 300;

  /** The longest wait. Callers that are silent for this long are not expected any more. */
  static final long MAX_NANOS = MILLISECONDS.toNanos(5);

  /** Limits the penalty for useless waits. At this value, about one round in 256 still waits. */
  private static final int MAX_MISS_PENALTY = 16;

  private final int fewestCalls;
  /** The number of replies that have arrived since the last round started. */
  private int answered;
  private long answeredAt;

  /**
   * The requests that were already waiting when the last replies arrived, and so were not caused by
   * those replies.
   */
  private int independentCalls;

  private long lingerUntil = NEVER;
  private int missPenalty;
  private int roundsToSkip;

  AdaptiveLinger(int fewestCalls) {
    this.fewestCalls = fewestCalls;
  }

  /**
   * Records that callers have received replies, and may therefore send again soon.
   *
   * @param waiting the number of other requests that are already waiting for the next round
   */
  void answered(int calls, int waiting, long now) {
    if (answered == 0) { independentCalls = waiting; }
    answered += calls;
    answeredAt = now;
  }

  /**
   * Returns when the next round should start. Call this method only while requests are waiting and
   * no round is in flight.
   */
  long dueAt(int waiting, long patienceNanos, long now) {
    if (!expectsCalls() || waiting >= Math.min(ENOUGH_CALLS, answered + independentCalls)) {
      return now;
    }
    if (lingerUntil == NEVER) {
      if (now - answeredAt > MAX_NANOS) {
        return now;
      }
      lingerUntil = now + Math.min(MAX_NANOS, patienceNanos);
    }
    return lingerUntil;
  }

  /** Returns whether enough requests are expected to make waiting worthwhile, unless waiting is suspended by the backoff. */
  private boolean expectsCalls() {
    return roundsToSkip == 0 && answered > 0 && answered + independentCalls >= fewestCalls;
  }

  /** Records that a round has started with this many requests, and backs off if the wait has timed out before the expected requests arrived. */
  void started(int calls, long now) {
    boolean haveReturned = calls >= answered + independentCalls;
    if (now >= lingerUntil && !haveReturned) {
      missPenalty = Math.min(MAX_MISS_PENALTY, missPenalty + 2);
      roundsToSkip = (1 << (missPenalty / 2)) - 2;
    } else if (expectsCalls() && haveReturned && independentCalls == 0) {
      // Count a success only if no request arrived during the previous round. Otherwise random
      // arrivals, rather than returning callers, may have filled this one.
      missPenalty = Math.max(0, missPenalty - 1);
    } else {
      roundsToSkip = Math.max(0, roundsToSkip - 1);
    }
    answered = 0;
    lingerUntil = NEVER;
  }
}
