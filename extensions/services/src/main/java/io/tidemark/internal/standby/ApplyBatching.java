package io.tidemark.internal.standby;

import java.util.concurrent.TimeUnit;

/**
 * Decides whether a follower applies each commit at once, or several commits together.
 *
 * <p>Applying a commit at once costs an extra exchange with the leader for the high watermark, and
 * a wake-up of the standby. That is wasted while nobody reads the follower's state. A busy follower
 * without readers therefore lets its fetch from the local log wait for {@link #MIN_BYTES}, which
 * also bounds what it has left to apply when a query arrives or it becomes the leader.
 */
final class ApplyBatching {
  static final int MIN_BYTES = 64 << 10;
  static final int MAX_WAIT_MS = 250;

  /** How long a follower is given to catch up after the batching has ended. */
  static final long CATCH_UP_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /**
   * How long batching stays off after a query, so that a steady stream of queries does not switch
   * it on and off each time.
   */
  private static final long AFTER_QUERY_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * How long batching stays off after a local read, which does not consult the leader. The time is
   * long, because such a read is fast only if the state is already up to date.
   */
  static final long AFTER_LOCAL_READ_NANOS = TimeUnit.MINUTES.toNanos(10);

  private long suspendedUntilNanos = Long.MIN_VALUE;
  private boolean isBusy;

  /** Until when the state may still be catching up after a query has ended the batching. */
  private long mayLagUntilNanos = Long.MIN_VALUE;

  /** Suspends batching for a second, because a query is waiting on this replica. */
  void suspendForQuery(long nowNanos) {
    if (isActive(nowNanos)) {
      mayLagUntilNanos = nowNanos + CATCH_UP_NANOS;
    }
    suspendedUntilNanos = Math.max(suspendedUntilNanos, nowNanos + AFTER_QUERY_NANOS);
  }

  /**
   * Suspends batching for ten minutes, because a client reads this replica's state without
   * consulting the leader.
   */
  void suspendForLocalRead(long nowNanos) {
    suspendedUntilNanos = nowNanos + AFTER_LOCAL_READ_NANOS;
    mayLagUntilNanos = Long.MIN_VALUE;
  }

  /** Sets whether this replica is an in-sync follower whose last fetch has brought records. */
  void setBusy(boolean busy) {
    isBusy = busy;
  }

  /** Returns whether the follower should now wait for several commits and apply them together. */
  boolean isActive(long nowNanos) {
    return isBusy && nowNanos >= suspendedUntilNanos;
  }

  /** Returns whether batching may have left committed records unapplied. */
  boolean mayLag(long nowNanos) {
    return isActive(nowNanos) || nowNanos < mayLagUntilNanos;
  }
}
