package io.tidemark.internal.retry;

/**
 * Callers that have just got replies often call again at once. A round that starts with the first
 * of these calls is nearly empty, and the others wait for it. So the next round waits for them. It
 * does so less and less often while they do not return.
 */
final class AdaptiveLinger {
  /** The longest wait. Callers that are silent for this long are not expected any more. */
  static final long MAX_NANOS = 5_000_000;

  /** With this many, one round of 256 waits. */
  private static final int MAX_DOUBTS = 16;

  private final int fewestCalls;
  private int answered;
  private long answeredAt;

  /** Calls that did not wait for the last replies. */
  private int others;

  private long until = RetryState.NEVER;
  private int doubts;
  private int roundsToSkip;

  AdaptiveLinger(int fewestCalls) {
    this.fewestCalls = fewestCalls;
  }

  void answered(int calls, int waiting, long now) {
    others = answered == 0 ? waiting : others;
    answered += calls;
    answeredAt = now;
  }

  /** Call it while calls wait, and no round is under way. */
  long dueAt(int waiting, long patienceNanos, long now) {
    if (!expectsCalls() || waiting >= answered + others) {
      return now;
    }
    if (until == RetryState.NEVER) {
      if (now - answeredAt > MAX_NANOS) {
        return now;
      }
      until = now + Math.min(MAX_NANOS, patienceNanos);
    }
    return until;
  }

  private boolean expectsCalls() {
    return roundsToSkip == 0 && answered > 0 && answered + others >= fewestCalls;
  }

  void started(int calls, long now) {
    boolean haveReturned = calls >= answered + others;
    if (now >= until && !haveReturned) {
      doubts = Math.min(MAX_DOUBTS, doubts + 2);
      roundsToSkip = (1 << doubts / 2) - 2;
    } else if (expectsCalls() && haveReturned && others == 0) {
      // Random arrivals reach the number too, but they also arrive during a round.
      doubts = Math.max(0, doubts - 1);
    } else {
      roundsToSkip = Math.max(0, roundsToSkip - 1);
    }
    answered = 0;
    until = RetryState.NEVER;
  }
}
