package io.tidemark.internal.replication.throttle;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Decides which of a node's lagging replicas fetch now. If hundreds fetched at the same time, the
 * leaders' responses would overload the connections and the heap. A few at a time use the disk and
 * the network just as well, and the first replicas are in sync sooner. A separate instance limits
 * the replicas that download a backup.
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

  private static final long PAUSE_NANOS = MILLISECONDS.toNanos(20);
  private static final long LONG_PAUSE_NANOS = SECONDS.toNanos(1);

  /**
   * The polling delay per queue position. It takes effect beyond position 1,000, and keeps a long
   * queue from polling too often.
   */
  private static final long PAUSE_FOR_A_PLACE_NANOS = MILLISECONDS.toNanos(1);

  /** The start of a turn, and the last time that its holder renewed it. */
  private record Turn(long since, long seen) {}

  private final int atOnce;
  private final Map<Object, Turn> holders = new LinkedHashMap<>();

  private final ReplicaWaitQueue waiting = new ReplicaWaitQueue();

  /**
   * Creates a scheduler in which no replica has a turn yet.
   *
   * @param atOnce maximum number of simultaneous turns, from 1 to 64
   */
  public CatchUpScheduler(int atOnce) {
    this.atOnce = atOnce;
  }

  /**
   * Requests a turn or renews the current one.
   *
   * @param who identifies the replica; must be the same object each time
   * @return {@code now} if the replica has a turn; otherwise the time to ask again
   */
  public long opensAt(Object who, long now) {
    holders.values().removeIf(turn -> now - turn.seen() > LEASE_NANOS);
    waiting.dropSilent(now - LEASE_NANOS);
    Turn held = holders.remove(who);
    boolean isOver = held != null && now - held.since() >= TURN_NANOS && !waiting.isEmpty();
    if (held != null && !isOver) {
      holders.put(who, new Turn(held.since(), now));
      return now;
    }
    int place = waiting.ask(who, now);
    if (place < atOnce - holders.size()) {
      waiting.leave(who);
      holders.put(who, new Turn(now, now));
      return now;
    }
    // A replica far back in the queue asks less often, because it will not get a turn soon.
    long pause = Math.min(LONG_PAUSE_NANOS, PAUSE_NANOS * (1 + place / atOnce));
    return now + Math.max(pause, Math.min(LEASE_NANOS / 2, PAUSE_FOR_A_PLACE_NANOS * place));
  }

  /** Returns how many replicas have a turn now. */
  protected int turns() {
    return holders.size();
  }

  /** Ends the turn, or removes the replica from the queue. */
  public void leave(Object who) {
    holders.remove(who);
    waiting.leave(who);
  }
}
