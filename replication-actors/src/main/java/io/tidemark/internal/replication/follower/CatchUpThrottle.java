package io.tidemark.internal.replication.follower;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.replication.throttle.CatchUpScheduler;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;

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
  static final long NEAR_RECORDS = 1_000;

  private final ReplicationThrottle throttle;
  private boolean knowsLeader;
  private boolean hasCaughtUp;

  /** The queue in which the replica waits or has a turn; null for none. */
  private @Nullable CatchUpScheduler turns;

  CatchUpThrottle(ReplicationThrottle throttle) {
    this.throttle = throttle;
  }

  /**
   * Returns the time of the next fetch, or the time at which to call again if the replica must
   * wait. Each call preserves the replica's place in the queue.
   *
   * @param missing known number of committed records that this replica lacks
   */
  long opensAt(long missing, long now) {
    if (knowsLeader && missing <= 0) {
      leave();
      hasCaughtUp = true;
    }
    if (hasCaughtUp) {
      return now;
    }
    long opensAt = throttle.fromLeaders().opensAt(now);
    if (knowsLeader) {
      opensAt = Math.max(opensAt, turnAt(missing, now));
    }
    return Math.min(opensAt, now + CatchUpScheduler.LEASE_NANOS / 2);
  }

  /** Requests a turn, and returns {@code now} if the replica has one, or otherwise the time at which to poll again. */
  private long turnAt(long missing, long now) {
    if (turns == null) {
      turns = missing <= NEAR_RECORDS ? throttle.nearTurns() : throttle.turns();
    }
    return turns.opensAt(this, now);
  }

  /** Returns whether the next fetch requests only offsets and no records. */
  boolean fetchesOffsetsOnly() {
    return !knowsLeader;
  }

  /** Charges a successful fetch to the node's rate limit. From then on, the leader's offsets are known. */
  void received(long bytes, long now) {
    knowsLeader = true;
    throttle.fromLeaders().take(bytes, now);
  }

  /** Gives up the turn, or the place in the queue. */
  void leave() {
    if (turns != null) {
      turns.leave(this);
      turns = null;
    }
  }
}
