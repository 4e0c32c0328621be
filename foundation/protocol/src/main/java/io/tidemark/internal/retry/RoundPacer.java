package io.tidemark.internal.retry;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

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
  private final Deque<Long> roundStartTimes = new ArrayDeque<>();

  private long nextRoundAt = NEVER;
  private long busyUntil;

  public RoundPacer(RoundPacerSettings settings) {
    this.settings = settings;
    this.linger = new AdaptiveLinger(settings.minLingerRequests());
  }

  /**
   * Starts a round if one is due, and returns whether it did. If not, try again when a request or a
   * response arrives, and at {@link #nextDeadline}.
   *
   * @param waitingRequests the number of waiting requests
   * @param hasFullSize whether the waiting requests have enough bytes to fill a round
   */
  public boolean tryStart(int waitingRequests, boolean hasFullSize, long now) {
    nextRoundAt =
        computeNextRoundAt(
            waitingRequests, hasFullSize || waitingRequests >= settings.fullRoundRequests(), now);
    if (now < nextRoundAt) {
      return false;
    }
    nextRoundAt = NEVER;
    linger.recordRoundStart(waitingRequests, now);
    roundStartTimes.add(now);
    return true;
  }

  /**
   * Returns when the next round may start, or {@code NEVER} if a round in flight must finish first.
   */
  private long computeNextRoundAt(int waitingRequests, boolean isFull, long now) {
    if (roundStartTimes.isEmpty()) {
      return isFull ? now : linger.nextRoundAt(waitingRequests, 2 * roundTrips.typicalNanos(), now);
    }
    // More than two rounds do not help a receiver that is busy, or has stopped responding.
    boolean isBusy =
        now < busyUntil || now - roundStartTimes.peek() > 2 * roundTrips.typicalNanos();
    if (roundStartTimes.size() >= Math.min(settings.maxRounds(), isBusy ? 2 : Integer.MAX_VALUE)) {
      return NEVER;
    }
    if ((isFull || now < busyUntil) && roundStartTimes.size() == 1) {
      return now;
    }
    return mayOverlap() ? roundStartTimes.peekLast() + gapNanos() : NEVER;
  }

  /**
   * Returns whether the network, rather than the CPU, explains the round-trip time. On a busy CPU
   * even the shortest round trip is long, and overlapping rounds would add to the load. The minimum
   * must therefore be at least a third of the typical time.
   */
  private boolean mayOverlap() {
    return settings.slowNetworkNanos() == 0
        || (isNetworkSlow() && 3 * roundTrips.minNanos() >= roundTrips.typicalNanos());
  }

  /**
   * Returns the pause between overlapping rounds, which spreads them evenly over a round trip. Time
   * above the minimum round trip is spent in queues, so the pause is at least half of that time:
   * two rounds suffice to keep the receiver busy.
   */
  private long gapNanos() {
    long evenGapNanos = roundTrips.typicalNanos() / settings.maxRounds();
    return Math.max(
        Math.max(MIN_GAP_NANOS, evenGapNanos),
        (roundTrips.typicalNanos() - roundTrips.minNanos()) / 2);
  }

  /** Returns whether the round trips so far were long enough for rounds to overlap. */
  public boolean isNetworkSlow() {
    return roundTrips.minNanos() >= settings.slowNetworkNanos();
  }

  /**
   * Records that a round has succeeded. A round that this pacer did not start is ignored.
   *
   * @param replies the number of callers that get a reply, and may send again
   * @param waitingRequests the number of other requests that wait for the next round
   */
  public void completeRound(long startedAt, int replies, int waitingRequests, long now) {
    if (roundStartTimes.remove(startedAt)) {
      roundTrips.recordRound(Math.max(0, now - startedAt), now);
      linger.recordReplies(replies, waitingRequests, now);
    }
  }

  /**
   * Records that the receiver has responded to only part of a round, and is thus the bottleneck.
   * For the next second, at most two rounds overlap.
   */
  public void markReceiverBusy(long now) {
    busyUntil = now + BUSY_NANOS;
  }

  /**
   * Forgets a round that has failed or was cancelled, without counting its duration as a round
   * trip.
   */
  public void abandonRound(long startedAt) {
    roundStartTimes.remove(startedAt);
  }

  /** Forgets all rounds in flight, without counting their durations as round trips. */
  public void abandonAllRounds() {
    roundStartTimes.clear();
  }

  /**
   * Records the round trip of a probe, a request without work that took the same path as a round.
   * It affects only the minimum round-trip time.
   */
  public void recordProbe(long sentAt, long now) {
    roundTrips.updateMinimum(Math.max(0, now - sentAt), now);
  }

  /**
   * Returns when a postponed round is due, or {@code NEVER} if no round is waiting for a time to
   * pass.
   */
  public long nextDeadline(long now) {
    return nextRoundAt > now ? nextRoundAt : NEVER;
  }
}
