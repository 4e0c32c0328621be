package io.tidemark.internal.replication.follower;

import io.tidemark.internal.replication.throttle.CatchUpScheduler;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import org.jspecify.annotations.Nullable;

/**
 * Delays the fetches of one out-of-sync follower, so that catching up does not starve clients and
 * in-sync replicas. The node limits both the byte rate (KIP-73) and how many lagging replicas fetch
 * at the same time. Permission to be one of them is called a turn.
 *
 * <p>The first fetch requests no records, only the leader's offsets. A replica that lacks committed
 * records then needs a turn for its fetches. Once it has caught up, it is no longer throttled: the
 * leader's high watermark already waits for a follower that is about to join the ISR, so throttling
 * would delay commits.
 */
final class CatchUpThrottle {
  /**
   * A replica that lacks at most this many records does not wait behind those that lack much more.
   */
  static final long SMALL_LAG_RECORDS = 1_000;

  private final ReplicationThrottle throttle;
  private boolean knowsLeaderOffsets;
  private boolean hasCaughtUp;

  /** The queue in which the replica waits or has a turn; null for none. */
  private @Nullable CatchUpScheduler scheduler;

  CatchUpThrottle(ReplicationThrottle throttle) {
    this.throttle = throttle;
  }

  /**
   * Returns the time of the next fetch, or the time at which to call again if the replica must
   * wait. Each call preserves the replica's place in the queue.
   *
   * @param missingRecords known number of committed records that this replica lacks
   */
  long nextFetchNanos(long missingRecords, long now) {
    if (knowsLeaderOffsets && missingRecords <= 0) {
      releaseTurn();
      hasCaughtUp = true;
    }
    if (hasCaughtUp) {
      return now;
    }
    long allowedAtNanos = throttle.fromLeaders().availableAtNanos(now);
    if (knowsLeaderOffsets) {
      allowedAtNanos = Math.max(allowedAtNanos, requestTurn(missingRecords, now));
    }
    return Math.min(allowedAtNanos, now + CatchUpScheduler.LEASE_NANOS / 2);
  }

  /**
   * Requests a turn, and returns {@code now} if the replica has one, or otherwise the time at which
   * to poll again.
   */
  private long requestTurn(long missingRecords, long now) {
    if (scheduler == null) {
      scheduler =
          missingRecords <= SMALL_LAG_RECORDS ? throttle.smallLagTurns() : throttle.largeLagTurns();
    }
    return scheduler.requestTurn(this, now);
  }

  /** Returns whether the next fetch requests only offsets and no records. */
  boolean fetchesOffsetsOnly() {
    return !knowsLeaderOffsets;
  }

  /**
   * Charges a successful fetch to the node's rate limit. From then on, the leader's offsets are
   * known.
   */
  void recordFetch(long bytes, long now) {
    knowsLeaderOffsets = true;
    throttle.fromLeaders().consume(bytes, now);
  }

  /** Gives up the turn, or the place in the queue. */
  void releaseTurn() {
    if (scheduler != null) {
      scheduler.releaseTurn(this);
      scheduler = null;
    }
  }

  boolean hasCaughtUp() {
    return hasCaughtUp;
  }
}
