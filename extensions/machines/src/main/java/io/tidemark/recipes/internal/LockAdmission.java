package io.tidemark.recipes.internal;

/**
 * Detects that a lock is overloaded, and then limits the length of its queue.
 *
 * <p>If claims (requests for the lock) arrive faster than the lock is handed over, the queue grows
 * until the wait reaches the callers' timeout. From then on, the first waiter is always about to
 * give up, and leaves before it learns of its grant, so nobody obtains the lock. The lock does not
 * know the timeouts, but it can count these missed turns. After several in a row, it rejects new
 * claims unless the queue is short.
 *
 * <p>Invariant: only new claims are affected. A claim that is in the queue keeps its place.
 *
 * @param limit the queue length at which new claims are rejected, or 0 if not overloaded
 * @param missedTurns how many waiters in a row gave up while they were first in the queue
 * @param hasNewClaims whether a claim has joined since the last missed turn
 */
public record LockAdmission(int limit, int missedTurns, boolean hasNewClaims) {
  static final LockAdmission OPEN = new LockAdmission(0, 0, false);

  private static final int MAX_MISSED_TURNS = 5;

  /** A holder and three waiters are enough to keep the lock busy. */
  private static final int OVERLOAD_LIMIT = 4;

  boolean isOverloaded() {
    return limit > 0;
  }

  boolean rejects(int queuedClaims) {
    return isOverloaded() && queuedClaims >= limit;
  }

  LockAdmission afterJoin() {
    return new LockAdmission(limit, missedTurns, true);
  }

  LockAdmission afterMissedTurn() {
    // Many waiters also leave in a row when their node shuts down, which is not an overload.
    if (!hasNewClaims) {
      return this;
    }
    return missedTurns + 1 < MAX_MISSED_TURNS
        ? new LockAdmission(limit, missedTurns + 1, false)
        : new LockAdmission(OVERLOAD_LIMIT, 0, false);
  }

  LockAdmission afterUsedTurn() {
    return new LockAdmission(limit, 0, hasNewClaims);
  }

  /** An idle lock has spare capacity. The limit rises slowly, because the load may just pause. */
  LockAdmission afterIdle() {
    return isOverloaded() ? new LockAdmission(limit + 1, 0, false) : OPEN;
  }
}
