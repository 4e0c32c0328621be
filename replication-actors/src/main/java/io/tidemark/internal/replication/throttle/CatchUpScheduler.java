package io.tidemark.internal.replication.throttle;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Decides which of a node's lagging replicas fetch now. If hundreds fetched at the same time, the
 * leaders' responses would overload the connections and the heap. A few at a time use the disk and
 * the network just as well, and the first replicas are in sync sooner. Separate instances limit the
 * replicas that download a backup.
 *
 * <p>Permission to fetch is called a turn. Replicas poll for a turn, and get it in the order in
 * which they first asked. A turn ends after {@link #TURN_NANOS} if others are waiting, so a replica
 * that never catches up does not block the others. A replica that stops polling loses its turn, or
 * its place in the queue, after the timeout {@link #LEASE_NANOS}.
 *
 * <p>Each instance is shared by the replicas of a node. Callers pass the time of a common monotonic
 * clock. Not thread-safe: for actors, {@code replica.actor.ThreadSafeThrottle} adds the lock.
 */
public class CatchUpScheduler {
  static final long TURN_NANOS = SECONDS.toNanos(5);

  /**
   * How long a replica keeps its turn or its place without polling. It exceeds a fetch's timeout.
   */
  public static final long LEASE_NANOS = SECONDS.toNanos(10);

  private static final long POLL_INTERVAL_NANOS = MILLISECONDS.toNanos(20);
  private static final long LONG_POLL_INTERVAL_NANOS = SECONDS.toNanos(1);

  /**
   * The polling delay per queue position. It takes effect beyond position 1,000, and keeps a long
   * queue from polling too often.
   */
  private static final long POLL_DELAY_PER_POSITION_NANOS = MILLISECONDS.toNanos(1);

  /** The start of a turn, and the last time that its holder renewed it. */
  private record Turn(long startedAtNanos, long renewedAtNanos) {}

  private final int maxTurns;
  private final Map<Object, Turn> holders = new LinkedHashMap<>();

  private final ReplicaWaitQueue waiting = new ReplicaWaitQueue();

  /**
   * Creates a scheduler in which no replica has a turn yet.
   *
   * @param maxTurns maximum number of simultaneous turns, from 1 to 128
   */
  public CatchUpScheduler(int maxTurns) {
    this.maxTurns = maxTurns;
  }

  /**
   * Requests a turn or renews the current one.
   *
   * @param replica identifies the replica; must be the same object each time
   * @return {@code now} if the replica has a turn; otherwise the time to ask again
   */
  public long requestTurn(Object replica, long now) {
    holders.values().removeIf(turn -> now - turn.renewedAtNanos() > LEASE_NANOS);
    waiting.removeInactive(now - LEASE_NANOS);
    Turn held = holders.remove(replica);
    boolean mustYield =
        held != null && now - held.startedAtNanos() >= TURN_NANOS && !waiting.isEmpty();
    if (held != null && !mustYield) {
      holders.put(replica, new Turn(held.startedAtNanos(), now));
      return now;
    }
    int position = waiting.pollPosition(replica, now);
    if (position < maxTurns - holders.size()) {
      waiting.remove(replica);
      holders.put(replica, new Turn(now, now));
      return now;
    }
    // A replica far back in the queue asks less often, because it will not get a turn soon.
    long delayNanos =
        Math.min(LONG_POLL_INTERVAL_NANOS, POLL_INTERVAL_NANOS * (1 + position / maxTurns));
    return now
        + Math.max(delayNanos, Math.min(LEASE_NANOS / 2, POLL_DELAY_PER_POSITION_NANOS * position));
  }

  /** Returns how many replicas have a turn now. */
  protected int activeTurns() {
    return holders.size();
  }

  /** Ends the turn, or removes the replica from the queue. */
  public void releaseTurn(Object replica) {
    holders.remove(replica);
    waiting.remove(replica);
  }
}
