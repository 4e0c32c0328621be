package io.tidemark.internal.retry;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static io.tidemark.internal.time.Deadlines.NEVER;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Batches the commands and queries of state machines and the replicated journal, by deciding when
 * the next round starts. A round serves many waiting requests at once. It is one network request,
 * one log append, or one check that the leader has not been replaced, which linearizable reads
 * need. Times are in nanoseconds.
 *
 * <p>A round costs about the same however much it carries. When CPU time is the bottleneck, few and
 * full rounds give the best throughput. When network latency is, rounds should overlap. This class
 * tells the two cases apart by measuring round trips (M25).
 *
 * <p>This class affects only timing, so no correctness guarantee depends on it.
 */
public final class RoundPacer {
  private static final long MIN_GAP_NANOS = MICROSECONDS.toNanos(500);
  private static final long BUSY_NANOS = SECONDS.toNanos(1);

  private final RoundPacerSettings settings;
  private final RoundTripEstimator roundTrips = new RoundTripEstimator();
  private final AdaptiveLinger linger;

  /** The start times of the rounds in flight, oldest first. */
  private final Deque<Long> starts = new ArrayDeque<>();

  private long dueAt = NEVER;
  private long busyUntil;

  public RoundPacer(RoundPacerSettings settings) {
    this.settings = settings;
    this.linger = new AdaptiveLinger(settings.fewestGathered());
  }

  /**
   * Starts a round if one is due, and returns whether it did. If not, try again when a request or a
   * response arrives, and at {@link #nextDeadline}.
   *
   * @param calls the number of waiting requests
   * @param hasFullSize whether the waiting requests have enough bytes to fill a round
   */
  public boolean tryStart(int calls, boolean hasFullSize, long now) {
    dueAt = dueAt(calls, hasFullSize || calls >= settings.fullCalls(), now);
    if (now < dueAt) {
      return false;
    }
    dueAt = NEVER;
    linger.started(calls, now);
    starts.add(now);
    return true;
  }

  /** Returns when the next round may start, or {@code NEVER} if a round in flight must finish first. */
  private long dueAt(int calls, boolean isFull, long now) {
    if (starts.isEmpty()) {
      return isFull ? now : linger.dueAt(calls, 2 * roundTrips.usual(), now);
    }
    // More than two rounds do not help a receiver that is busy, or has stopped responding.
    boolean isBusy = now < busyUntil || now - starts.peek() > 2 * roundTrips.usual();
    if (starts.size() >= Math.min(settings.maxRounds(), isBusy ? 2 : Integer.MAX_VALUE)) {
      return NEVER;
    }
    if ((isFull || now < busyUntil) && starts.size() == 1) {
      return now;
    }
    return mayOverlap() ? starts.peekLast() + gapNanos() : NEVER;
  }

  /**
   * Returns whether the network, rather than the CPU, explains the round-trip time. On a busy CPU
   * even the shortest round trip is long, and overlapping rounds would add to the load. The minimum
   * must therefore be at least a third of the typical time.
   */
  private boolean mayOverlap() {
    return settings.farNanos() == 0 || (isFar() && 3 * roundTrips.least() >= roundTrips.usual());
  }

  /**
   * Returns the pause between overlapping rounds, which spreads them evenly over a round trip. Time
   * above the minimum round trip is spent in queues, so the pause is at least half of that time:
   * two rounds suffice to keep the receiver busy.
   */
  private long gapNanos() {
    long even = roundTrips.usual() / settings.maxRounds();
    return Math.max(Math.max(MIN_GAP_NANOS, even), (roundTrips.usual() - roundTrips.least()) / 2);
  }

  /** Returns whether the round trips so far were long enough for rounds to overlap. */
  public boolean isFar() {
    return roundTrips.least() >= settings.farNanos();
  }

  /**
   * Records that a round has succeeded. A round that this pacer did not start is ignored.
   *
   * @param replies the number of callers that get a reply, and may send again
   * @param waiting the number of other requests that wait for the next round
   */
  public void ended(long startedAt, int replies, int waiting, long now) {
    if (starts.remove(startedAt)) {
      roundTrips.round(Math.max(0, now - startedAt), now);
      linger.answered(replies, waiting, now);
    }
  }

  /**
   * Records that the receiver has responded to only part of a round, and is thus the bottleneck. For
   * the next second, at most two rounds overlap.
   */
  public void receiverIsBusy(long now) {
    busyUntil = now + BUSY_NANOS;
  }

  /**
   * Forgets a round that has failed or was cancelled, without counting its duration as a round
   * trip.
   */
  public void dropped(long startedAt) {
    starts.remove(startedAt);
  }

  /** Forgets all rounds in flight, without counting their durations as round trips. */
  public void droppedAll() {
    starts.clear();
  }

  /**
   * Records the round trip of a probe, a request without work that took the same path as a round.
   * It affects only the minimum round-trip time.
   */
  public void probed(long sentAt, long now) {
    roundTrips.roundTrip(Math.max(0, now - sentAt), now);
  }

  /**
   * Returns when a postponed round is due, or {@code NEVER} if no round is waiting for a
   * time to pass.
   */
  public long nextDeadline(long now) {
    return dueAt > now ? dueAt : NEVER;
  }
}
