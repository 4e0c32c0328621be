package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.PauseAwareTimer;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.leader.FollowerProgress;
import io.tidemark.internal.replication.leader.LeaderCore;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Lets a partition's leader remove followers from the ISR that are much slower than a majority of
 * the replicas. Every commit waits for the whole ISR, so one degraded disk would otherwise slow all
 * writes without ever exceeding the maximum lag time. This class never shrinks the ISR below a
 * majority of the replicas, or below {@code min.insync.replicas}.
 *
 * <p>A follower is <i>late</i> when it takes too long to acknowledge records that the majority
 * already has. The delays of consecutive slow writes add up and one quick write clears them, which
 * distinguishes a degraded follower from a briefly busy one. A late follower goes <i>on
 * probation</i>, and must keep up for a while before it may rejoin, unless the ISR needs it to
 * reach a majority or {@code min.insync.replicas} again.
 *
 * <p>Three rules keep the ISR from flapping. The time limit grows with the majority's own latency,
 * pauses of the leader's process do not count, and probation gets longer if a follower is soon late
 * again.
 */
public final class SlowFollowerDetector {
  private static final long NO_OFFSET = -1;
  private static final long MAX_FIRST_PROBATION_NANOS = SECONDS.toNanos(2);

  /** The first probation, as a multiple of the minimum time after which a follower is late. */
  private static final int FIRST_PROBATION_FACTOR = 10;

  private static final int PROBATION_GROWTH = 4;

  /**
   * Probation grows only if a follower is late again within this multiple of the first probation. A
   * node with one garbage collection pause per minute must not spend most of its time outside the
   * ISR.
   */
  private static final int RELAPSE_WINDOW_FACTOR = 5;

  /**
   * The longest probation, as a multiple of the first. It is limited because under full load, a
   * healthy follower may keep up only while the leader waits for it.
   */
  private static final int MAX_PROBATION_FACTOR = 30;

  /** Each faster write lowers the majority's usual latency by up to one part in this many. */
  private static final int LATENCY_DECAY_DIVISOR = 16;

  /**
   * With saturated CPUs, a healthy follower may be silent for this multiple of the majority's usual
   * latency.
   */
  private static final int SILENCE_FACTOR = 8;

  /**
   * A follower's delays may add up to this multiple of the usual latency, because a backlog takes
   * several fetches.
   */
  private static final int TOTAL_DELAY_FACTOR = 32;

  /** The state of one follower, which is discarded when its broker epoch changes. */
  private static final class Follower {
    private final long brokerEpoch;

    /**
     * Measures how long the follower has lacked records that the majority has. It restarts whenever
     * the follower acknowledges more records.
     */
    private final PauseAwareTimer timer = new PauseAwareTimer();

    /** The majority's end offset that this follower has to reach next. */
    private long targetOffset = NO_OFFSET;

    private long endOffset;

    /**
     * Whether the follower's last acknowledgement fell short of the offset that it has to reach.
     */
    private boolean hasBacklog;

    /** The sum of the follower's delays since its last quick write, excluding the current wait. */
    private long delayNanos;

    private boolean late;
    private boolean onProbation;
    private long probationNanos;
    private long probationStartNanos;
    private long probationEndNanos;

    Follower(long brokerEpoch) {
      this.brokerEpoch = brokerEpoch;
    }
  }

  private final Map<Integer, Follower> followers = new HashMap<>();
  private final InSyncReplicas isr;
  private final long minLimitNanos;
  private final long fetchWaitNanos;
  private final long maxLimitNanos;
  private final long firstFetchTimeoutNanos;
  private final long firstProbationNanos;

  /** The log end offset for which the majority's latency is currently being measured. */
  private long timedOffset = NO_OFFSET;

  private long timedSinceNanos;
  private long lastLatencyNanos;

  /**
   * The majority's usual latency: a decaying maximum that rises only after two consecutive slow
   * writes, so that a single stall does not count.
   */
  private long usualLatencyNanos;

  public SlowFollowerDetector(InSyncReplicas isr, ReplicaSettings settings) {
    this.isr = isr;
    // With a minimum fetch size, the leader itself delays responses, which must not count against
    // the follower.
    long fetchWaitMs = settings.fetchMinBytes() > 1 ? settings.idleWaitMaxMs() : 0;
    minLimitNanos = MILLISECONDS.toNanos(settings.slowFollowerTimeMaxMs());
    fetchWaitNanos = MILLISECONDS.toNanos(fetchWaitMs);
    maxLimitNanos = MILLISECONDS.toNanos(settings.flushTimeMaxMs());
    firstFetchTimeoutNanos = MILLISECONDS.toNanos(settings.requestTimeoutMs());
    firstProbationNanos =
        Math.min(MAX_FIRST_PROBATION_NANOS, FIRST_PROBATION_FACTOR * minLimitNanos);
  }

  /**
   * Returns the number of members that must remain in the ISR: a majority, and at least the minimum
   * ISR size.
   */
  private int minRemainingMembers() {
    return Math.max(
        isr.view().effectiveMinInsync(), isr.view().state().replicationFactor() / 2 + 1);
  }

  /**
   * Returns whether the follower is barred from joining the ISR because it is late or on probation.
   * Probation is waived if too few members keep up.
   */
  public boolean isBarredFromIsr(int replica) {
    return isLate(replica)
        || (isOnProbation(replica) && countPunctualMembers() >= minRemainingMembers());
  }

  /** Returns how many members of the ISR are not late. */
  private int countPunctualMembers() {
    int count = 0;
    for (int member : isr.view().state().isr()) {
      if (!isLate(member)) {
        count++;
      }
    }
    return count;
  }

  /**
   * Removes followers that delay the commit of records which {@link #minRemainingMembers} replicas
   * already have.
   *
   * @return whether a follower's lateness or probation has changed, so that the caller must check
   *     the high watermark and the ISR again
   */
  public boolean maybeRemoveLate(LeaderCore leader, LogWriter writer, ReplicaStep step) {
    List<Integer> replicas = isr.view().state().replicas();
    if (replicas.size() <= minRemainingMembers()) {
      followers.clear();
      timedOffset = NO_OFFSET;
      return false;
    }
    long endOffset = writer.log().endOffset();
    long majorityEnd = majorityEndOffset(leader, endOffset);
    measureMajorityLatency(majorityEnd, writer.withInFlight().endOffset(), step.now());
    boolean changed = false;
    for (int replica : replicas) {
      FollowerProgress progress = leader.followers().get(replica);
      if (progress != null) {
        boolean delaysCommit =
            majorityEnd > leader.highWatermark()
                && (isr.isInMaximalIsr(replica)
                    || isr.isAboutToJoin(replica, progress, endOffset, step.now()));
        changed |=
            updateLateness(
                replica,
                progress,
                delaysCommit,
                leader.highWatermark() == 0,
                majorityEnd,
                step.now());
      }
    }
    if (mayRemove(isr.size() - countPunctualMembers())) {
      isr.proposeRemoval(
          isr.view().state().isr().stream().filter(this::isLate).toList(),
          "for at least %s ms (slow-follower-time-max), they have held up records that the others had; they return when they keep up"
              .formatted(NANOSECONDS.toMillis(minLimitNanos)),
          leader,
          step);
    }
    return changed;
  }

  /**
   * Removes followers that do not respond to a leadership check, if enough members remain. On a
   * partition without writes they would never become late, and would keep delaying reads.
   */
  void maybeRemoveSilent(Collection<Integer> silent, LeaderCore leader, ReplicaStep step) {
    List<Integer> members = silent.stream().filter(isr::contains).toList();
    if (mayRemove(members.size())) {
      silent.forEach(replica -> beginProbationForSilence(replica, step.now()));
      isr.proposeRemoval(
          members, "they do not answer, and hold up reads of the latest offset", leader, step);
    }
  }

  /**
   * Returns whether this many members can be removed now: enough members must remain, and no other
   * ISR change may be pending.
   */
  private boolean mayRemove(int members) {
    return members > 0
        && isr.size() - members >= minRemainingMembers()
        && !isr.hasPendingProposal();
  }

  /**
   * Returns the highest offset that the leader and enough followers for a majority and the minimum
   * ISR size have, or −1 if there is none.
   */
  private long majorityEndOffset(LeaderCore leader, long endOffset) {
    long highest = -1;
    for (int replica : isr.view().state().replicas()) {
      long candidate = Math.min(endOffset, eligibleEndOffset(replica, leader));
      int holders = 1;
      for (int other : isr.view().state().replicas()) {
        if (eligibleEndOffset(other, leader) >= candidate) {
          holders++;
        }
      }
      if (holders >= minRemainingMembers()) {
        highest = Math.max(highest, candidate);
      }
    }
    return highest;
  }

  /** Returns the offset that all in-sync followers have reached, or −1 if there are none. */
  public long minInSyncEndOffset(LeaderCore leader) {
    long lowest = Long.MAX_VALUE;
    for (int member : isr.view().state().isr()) {
      if (member != leader.self()) {
        lowest = Math.min(lowest, eligibleEndOffset(member, leader));
      }
    }
    return lowest == Long.MAX_VALUE ? -1 : lowest;
  }

  /** Returns the end offset of a follower that is in the ISR or could join it; otherwise −1. */
  private long eligibleEndOffset(int replica, LeaderCore leader) {
    FollowerProgress progress = leader.followers().get(replica);
    return progress != null && isr.isEligible(replica, progress) ? progress.endOffset() : -1;
  }

  /**
   * Measures how long records take to reach a majority.
   *
   * @param endOffset the leader's log end offset, including the append in flight
   */
  private void measureMajorityLatency(long majorityEnd, long endOffset, long now) {
    if (timedOffset != NO_OFFSET && majorityEnd >= timedOffset) {
      long latencyNanos = Math.max(0, now - timedSinceNanos);
      usualLatencyNanos =
          Math.max(
              Math.min(latencyNanos, lastLatencyNanos),
              usualLatencyNanos - usualLatencyNanos / LATENCY_DECAY_DIVISOR);
      lastLatencyNanos = latencyNanos;
      timedOffset = NO_OFFSET;
    }
    if (timedOffset == NO_OFFSET && majorityEnd < endOffset) {
      timedOffset = endOffset;
      timedSinceNanos = now;
    }
  }

  /**
   * Returns how long a follower may delay commits: the given multiple of the majority's usual
   * latency, within the configured bounds.
   */
  private long limitNanos(int latencyFactor) {
    long scaled =
        PauseAwareTimer.timeoutNanosAfter(latencyFactor * usualLatencyNanos, lastLatencyNanos);
    return Math.max(minLimitNanos, Math.min(scaled, maxLimitNanos));
  }

  /**
   * Compares a follower's progress with the majority's, and updates whether it is late or on
   * probation.
   *
   * @param delaysCommit whether the high watermark waits for this follower now
   * @param isFirstWrite whether the partition has no committed records yet
   * @return whether the follower has become late, or has ceased to be late or on probation
   */
  private boolean updateLateness(
      int replica,
      FollowerProgress progress,
      boolean delaysCommit,
      boolean isFirstWrite,
      long majorityEnd,
      long now) {
    Follower follower = followers.get(replica);
    if (follower == null || follower.brokerEpoch != progress.brokerEpoch()) {
      follower = new Follower(progress.brokerEpoch());
      followers.put(replica, follower);
    }
    boolean wasLate = follower.late;
    boolean wasOnProbation = follower.onProbation;
    if (progress.endOffset() != follower.endOffset) {
      recordAcknowledgement(follower, progress.endOffset(), now);
    }
    if (progress.endOffset() >= follower.targetOffset || !(delaysCommit || follower.onProbation)) {
      follower.targetOffset = NO_OFFSET;
      if (follower.late) {
        follower.late = false;
        follower.probationEndNanos =
            Math.min(
                now + follower.probationNanos, follower.probationStartNanos + maxProbationNanos());
      }
    }
    follower.onProbation &= follower.late || now < follower.probationEndNanos;
    if (follower.targetOffset == NO_OFFSET
        && progress.endOffset() < majorityEnd
        && (delaysCommit || follower.onProbation)) {
      follower.targetOffset = majorityEnd;
      follower.hasBacklog = false;
      follower.timer.start(now);
    }
    if (follower.targetOffset != NO_OFFSET
        && !follower.late
        && follower.timer.hasExpired(
            isFirstWrite ? allowedWaitForFirstWriteNanos() : allowedWaitNanos(follower, progress),
            now)) {
      follower.late = true;
      beginProbation(follower, now);
    }
    return follower.late != wasLate || follower.onProbation != wasOnProbation;
  }

  /**
   * Returns the delay below which a write counts as quick. It is stricter on probation, so that a
   * follower near the limit does not keep leaving and rejoining the ISR.
   */
  private long quickWriteNanos(boolean strict) {
    long limit = limitNanos(SILENCE_FACTOR);
    long minNanos = limit / ReplicaSettings.SLOW_WRITES_PER_TIMEOUT / (strict ? 2 : 1);
    return fetchWaitNanos
        + Math.min(PauseAwareTimer.timeoutNanosAfter(minNanos, lastLatencyNanos), limit);
  }

  /**
   * Adds the time that the follower needed for this acknowledgement to its accumulated delay, or
   * clears that delay if the follower was quick.
   */
  private void recordAcknowledgement(Follower follower, long endOffset, long now) {
    long waitedNanos = follower.targetOffset == NO_OFFSET ? 0 : follower.timer.waitedNanos(now);
    follower.hasBacklog = endOffset < follower.targetOffset;
    boolean keepsUp =
        !follower.late
            && !follower.hasBacklog
            && waitedNanos < quickWriteNanos(follower.onProbation);
    follower.delayNanos = keepsUp ? 0 : follower.delayNanos + waitedNanos;
    follower.endOffset = endOffset;
    follower.timer.start(now);
  }

  /**
   * Returns how long a follower may delay a partition's first records. They make each replica
   * create its first file, and when many partitions begin together, every node has seconds of such
   * work queued, each in its own order.
   */
  private long allowedWaitForFirstWriteNanos() {
    return fetchWaitNanos
        + Math.max(Math.max(minLimitNanos, maxLimitNanos), SILENCE_FACTOR * lastLatencyNanos);
  }

  /**
   * Returns how long the current wait may last before the follower is late. Before its first fetch,
   * it gets at least a request timeout to learn of the epoch and perhaps create its log.
   */
  private long allowedWaitNanos(Follower follower, FollowerProgress progress) {
    long silenceLimitNanos = fetchWaitNanos + limitNanos(SILENCE_FACTOR);
    if (!progress.hasFetched()) {
      return Math.max(silenceLimitNanos, firstFetchTimeoutNanos);
    }
    long remainingNanos = fetchWaitNanos + limitNanos(TOTAL_DELAY_FACTOR) - follower.delayNanos;
    // Unless the follower has a backlog, leave it time for one quick write, which would clear its
    // accumulated delays.
    long graceNanos = follower.hasBacklog ? MILLISECONDS.toNanos(1) : quickWriteNanos(true);
    return Math.min(silenceLimitNanos, Math.max(remainingNanos, graceNanos));
  }

  /**
   * Puts a follower on probation, for longer than last time if its previous probation ended
   * recently.
   */
  private void beginProbation(Follower follower, long now) {
    if (!follower.onProbation) {
      boolean isRelapse =
          follower.probationNanos > 0
              && now - follower.probationEndNanos < RELAPSE_WINDOW_FACTOR * firstProbationNanos;
      follower.probationNanos =
          isRelapse
              ? Math.min(PROBATION_GROWTH * follower.probationNanos, maxProbationNanos())
              : firstProbationNanos;
      follower.onProbation = true;
      follower.probationStartNanos = now;
    }
  }

  /** Begins a probation for a follower that did not respond to a leadership check. */
  private void beginProbationForSilence(int replica, long now) {
    Follower follower = followers.get(replica);
    if (follower != null && !follower.onProbation) {
      beginProbation(follower, now);
      follower.probationEndNanos = now + follower.probationNanos;
    }
  }

  private long maxProbationNanos() {
    return MAX_PROBATION_FACTOR * firstProbationNanos;
  }

  private boolean isLate(int replica) {
    Follower follower = followers.get(replica);
    return follower != null && follower.late;
  }

  private boolean isOnProbation(int replica) {
    Follower follower = followers.get(replica);
    return follower != null && follower.onProbation;
  }

  public long nextDeadline() {
    long next = NEVER;
    for (Follower follower : followers.values()) {
      if (!follower.late && follower.targetOffset != NO_OFFSET) {
        next = Math.min(next, follower.timer.nextPollNanos());
      }
      if (!follower.late && follower.onProbation) {
        next = Math.min(next, follower.probationEndNanos);
      }
    }
    return next;
  }
}
