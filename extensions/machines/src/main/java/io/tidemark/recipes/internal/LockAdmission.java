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
  /** The state of a lock that is not overloaded. */
  static final LockAdmission OPEN = withLimit(0);

  private static final int MAX_MISSED_TURNS = 5;

  /**
   * The queue limit when an overload begins. A holder and three waiters are enough to keep the lock
   * busy.
   */
  private static final int OVERLOAD_LIMIT = 4;

  /** Returns a state with the given queue limit and no missed turns. */
  private static LockAdmission withLimit(int limit) {
    return new LockAdmission(limit, /* missedTurns= */ 0, /* hasNewClaims= */ false);
  }

  boolean isOverloaded() {
    return limit > 0;
  }

  /** Returns whether a new claim is rejected when the queue has this length. */
  boolean rejects(int queuedClaims) {
    return isOverloaded() && queuedClaims >= limit;
  }

  /** Returns the state after a new claim has joined the queue. */
  LockAdmission afterJoin() {
    return new LockAdmission(limit, missedTurns, true);
  }

  /** Returns the state after the first waiter has given up without learning of its grant. */
  LockAdmission afterMissedTurn() {
    // Many waiters also leave in a row when their node shuts down, which is not an overload.
    if (!hasNewClaims) {
      return this;
    }
    return missedTurns + 1 < MAX_MISSED_TURNS
        ? new LockAdmission(limit, missedTurns + 1, false)
        : withLimit(OVERLOAD_LIMIT);
  }

  /** Returns the state after the holder has released the lock or let it expire. */
  LockAdmission afterUsedTurn() {
    return new LockAdmission(limit, 0, hasNewClaims);
  }

  /**
   * Returns the state after the queue has become empty. That shows spare capacity, but an
   * overloaded lock's limit rises only by one, because the load may just have paused.
   */
  LockAdmission afterIdle() {
    return isOverloaded() ? withLimit(limit + 1) : OPEN;
  }
}
