package io.tidemark.internal.replica.leader;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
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
  private static final long NOTHING = -1;
  private static final long MOST_FIRST_PAUSE_NANOS = SECONDS.toNanos(2);
  /** The first probation, as a multiple of the minimum time after which a follower is late. */
  private static final int FIRST_PAUSE_LIMITS = 10;
  private static final int PAUSE_GROWTH = 4;

  /**
   * Probation grows only if a follower is late again within this multiple of the first probation. A
   * node with one garbage collection pause per minute must not spend most of its time outside the
   * ISR.
   */
  private static final int SOON_PAUSES = 5;

  /**
   * The longest probation, as a multiple of the first. It is limited because under full load, a
   * healthy follower may keep up only while the leader waits for it.
   */
  private static final int LONGEST_PAUSES = 30;

  /** Each faster write lowers the majority's usual latency by up to one part in this many. */
  private static final int DECAY = 16;

  /**
   * With saturated CPUs, a healthy follower may be silent for this multiple of the majority's usual
   * latency.
   */
  private static final int SILENT_TIMES = 8;

  /**
   * A follower's delays may add up to this multiple of the usual latency, because a backlog takes
   * several fetches.
   */
  private static final int SLOW_TIMES = 32;

  /** The state of one follower, which is discarded when its broker epoch changes. */
  private static final class Follower {
    private final long brokerEpoch;

    /**
     * Measures how long the follower has lacked records that the majority has. It restarts whenever
     * the follower acknowledges more records.
     */
    private final PauseAwareTimer timer = new PauseAwareTimer();

    /** The majority's end offset that this follower has to reach next. */
    private long owed = NOTHING;

    private long endOffset;

    /**
     * Whether the follower's last acknowledgement fell short of the offset that it has to reach.
     */
    private boolean hasBacklog;

    /** The sum of the follower's delays since its last quick write, excluding the current wait. */
    private long delayNanos;

    private boolean late;
    private boolean onProbation;
    private long pauseNanos;
    private long probationFrom;
    private long probationUntil;

    Follower(long brokerEpoch) {
      this.brokerEpoch = brokerEpoch;
    }
  }

  private final Map<Integer, Follower> followers = new HashMap<>();
  private final InSyncReplicas isr;
  private final long minLimitNanos;
  private final long heldBackNanos;
  private final long maxLimitNanos;
  private final long firstFetchNanos;
  private final long firstProbationNanos;

  /** The log end offset for which the majority's latency is currently being measured. */
  private long timedOffset = NOTHING;

  private long timedSince;
  private long lastNanos;

  /**
   * The majority's usual latency: a decaying maximum that rises only after two consecutive slow
   * writes, so that a single stall does not count.
   */
  private long usualNanos;

  public SlowFollowerDetector(InSyncReplicas isr, ReplicaSettings settings) {
    this.isr = isr;
    // With a minimum fetch size, the leader itself delays responses, which must not count against
    // the follower.
    long heldBackMs = settings.fetchMinBytes() > 1 ? settings.idleWaitMaxMs() : 0;
    minLimitNanos = MILLISECONDS.toNanos(settings.slowFollowerTimeMaxMs());
    heldBackNanos = MILLISECONDS.toNanos(heldBackMs);
    maxLimitNanos = MILLISECONDS.toNanos(settings.flushTimeMaxMs());
    firstFetchNanos = MILLISECONDS.toNanos(settings.requestTimeoutMs());
    firstProbationNanos = Math.min(MOST_FIRST_PAUSE_NANOS, FIRST_PAUSE_LIMITS * minLimitNanos);
  }

  /**
   * Returns the number of members that must remain in the ISR: a majority, and at least the minimum ISR
   * size.
   */
  private int enough() {
    return Math.max(
        isr.view().effectiveMinInsync(), isr.view().state().replicationFactor() / 2 + 1);
  }

  /**
   * Returns whether the follower is barred from joining the ISR because it is late or on probation.
   * Probation is waived if too few members keep up.
   */
  public boolean keepsOut(int replica) {
    return isLate(replica) || (isOnProbation(replica) && punctualMembers() >= enough());
  }

  /** Returns how many members of the ISR are not late. */
  private int punctualMembers() {
    int count = 0;
    for (int member : isr.view().state().isr()) {
      if (!isLate(member)) { count++; }
    }
    return count;
  }

  /**
   * Removes followers that delay the commit of records which {@link #enough} replicas already have.
   *
   * @return whether a follower's lateness or probation has changed, so that the caller must check
   *     the high watermark and the ISR again
   */
  public boolean maybeRemoveLate(LeaderCore leader, LogWriter writer, ReplicaStep step) {
    List<Integer> replicas = isr.view().state().replicas();
    if (replicas.size() <= enough()) {
      followers.clear();
      timedOffset = NOTHING;
      return false;
    }
    long endOffset = writer.log().endOffset();
    long majorityEnd = majorityEnd(leader, endOffset);
    majorityReached(majorityEnd, writer.withInFlight().endOffset(), step.now());
    boolean changed = false;
    for (int replica : replicas) {
      FollowerProgress progress = leader.followers().get(replica);
      if (progress != null) {
        boolean holdsUp =
            majorityEnd > leader.highWatermark()
                && (isr.isInMaximalIsr(replica)
                    || isr.isAboutToJoin(replica, progress, endOffset, step.now()));
        changed |= compare(replica, progress, holdsUp, majorityEnd, step.now());
      }
    }
    if (mayRemove(isr.size() - punctualMembers())) {
      isr.remove(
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
      silent.forEach(replica -> wasSilent(replica, step.now()));
      isr.remove(
          members, "they do not answer, and hold up reads of the latest offset", leader, step);
    }
  }

  /** Returns whether this many members can be removed now: enough members must remain, and no other ISR change may be pending. */
  private boolean mayRemove(int members) {
    return members > 0 && isr.size() - members >= enough() && !isr.isPending();
  }

  /** Returns the highest offset that the leader and enough followers for a majority and the minimum ISR size have, or −1 if there is none. */
  private long majorityEnd(LeaderCore leader, long endOffset) {
    long highest = -1;
    for (int replica : isr.view().state().replicas()) {
      long candidate = Math.min(endOffset, usableEnd(replica, leader));
      int holders = 1;
      for (int other : isr.view().state().replicas()) {
        if (usableEnd(other, leader) >= candidate) { holders++; }
      }
      if (holders >= enough()) { highest = Math.max(highest, candidate); }
    }
    return highest;
  }

  /** Returns the offset that all in-sync followers have reached, or −1 if there are none. */
  public long slowestEnd(LeaderCore leader) {
    long lowest = Long.MAX_VALUE;
    for (int member : isr.view().state().isr()) {
      if (member != leader.self()) { lowest = Math.min(lowest, usableEnd(member, leader)); }
    }
    return lowest == Long.MAX_VALUE ? -1 : lowest;
  }

  /** Returns the end offset of a follower that is in the ISR or could join it; otherwise −1. */
  private long usableEnd(int replica, LeaderCore leader) {
    FollowerProgress progress = leader.followers().get(replica);
    return progress != null && isr.isEligible(replica, progress) ? progress.endOffset() : -1;
  }

  /**
   * Measures how long records take to reach a majority.
   *
   * @param endOffset the leader's log end offset, including the append in flight
   */
  private void majorityReached(long majorityEnd, long endOffset, long now) {
    if (timedOffset != NOTHING && majorityEnd >= timedOffset) {
      long took = Math.max(0, now - timedSince);
      usualNanos = Math.max(Math.min(took, lastNanos), usualNanos - usualNanos / DECAY);
      lastNanos = took;
      timedOffset = NOTHING;
    }
    if (timedOffset == NOTHING && majorityEnd < endOffset) {
      timedOffset = endOffset;
      timedSince = now;
    }
  }

  /** Returns how long a follower may delay commits: the given multiple of the majority's usual latency, within the configured bounds. */
  private long limitNanos(int usualTimes) {
    long scaled = PauseAwareTimer.limit(usualTimes * usualNanos, lastNanos);
    return Math.max(minLimitNanos, Math.min(scaled, maxLimitNanos));
  }

  /**
   * Compares a follower's progress with the majority's, and updates whether it is late or on probation.
   *
   * @param holdsUp whether the high watermark waits for this follower now
   * @return whether the follower has become late, or has ceased to be late or on probation
   */
  private boolean compare(
      int replica, FollowerProgress progress, boolean holdsUp, long majorityEnd, long now) {
    Follower follower = followers.get(replica);
    if (follower == null || follower.brokerEpoch != progress.brokerEpoch()) {
      follower = new Follower(progress.brokerEpoch());
      followers.put(replica, follower);
    }
    boolean wasLate = follower.late;
    boolean wasOnProbation = follower.onProbation;
    if (progress.endOffset() != follower.endOffset) {
      acknowledged(follower, progress.endOffset(), now);
    }
    if (progress.endOffset() >= follower.owed || !(holdsUp || follower.onProbation)) {
      follower.owed = NOTHING;
      if (follower.late) {
        follower.late = false;
        follower.probationUntil =
            Math.min(now + follower.pauseNanos, follower.probationFrom + maxProbationNanos());
      }
    }
    follower.onProbation &= follower.late || now < follower.probationUntil;
    if (follower.owed == NOTHING
        && progress.endOffset() < majorityEnd
        && (holdsUp || follower.onProbation)) {
      follower.owed = majorityEnd;
      follower.hasBacklog = false;
      follower.timer.start(now);
    }
    if (follower.owed != NOTHING
        && !follower.late
        && follower.timer.isOver(limitFor(follower, progress), now)) {
      follower.late = true;
      beginProbation(follower, now);
    }
    return follower.late != wasLate || follower.onProbation != wasOnProbation;
  }

  

  /**
   * Returns the delay below which a write counts as quick. It is stricter on probation, so that a follower
   * near the limit does not keep leaving and rejoining the ISR.
   */
  private long quickNanos(boolean strict) {
    long limit = limitNanos(SILENT_TIMES);
    long least = limit / ReplicaSettings.SLOW_WRITES / (strict ? 2 : 1);
    return heldBackNanos + Math.min(PauseAwareTimer.limit(least, lastNanos), limit);
  }

  /** Adds the time that the follower needed for this acknowledgement to its accumulated delay, or clears that delay if the follower was quick. */
  private void acknowledged(Follower follower, long endOffset, long now) {
    long waited = follower.owed == NOTHING ? 0 : follower.timer.waitedNanos(now);
    follower.hasBacklog = endOffset < follower.owed;
    boolean keepsUp =
        !follower.late && !follower.hasBacklog && waited < quickNanos(follower.onProbation);
    follower.delayNanos = keepsUp ? 0 : follower.delayNanos + waited;
    follower.endOffset = endOffset;
    follower.timer.start(now);
  }

  /**
   * Returns how long the current wait may last before the follower is late. Before its first fetch,
   * it gets at least a request timeout to learn of the epoch and perhaps create its log.
   */
  private long limitFor(Follower follower, FollowerProgress progress) {
    long silence = heldBackNanos + limitNanos(SILENT_TIMES);
    if (!progress.hasFetched()) {
      return Math.max(silence, firstFetchNanos);
    }
    long left = heldBackNanos + limitNanos(SLOW_TIMES) - follower.delayNanos;
    // Unless the follower has a backlog, leave it time for one quick write, which would clear its
    // accumulated delays.
    long chance = follower.hasBacklog ? MILLISECONDS.toNanos(1) : quickNanos(true);
    return Math.min(silence, Math.max(left, chance));
  }

  /** Puts a follower on probation, for longer than last time if its previous probation ended recently. */
  private void beginProbation(Follower follower, long now) {
    if (!follower.onProbation) {
      boolean again =
          follower.pauseNanos > 0
              && now - follower.probationUntil < SOON_PAUSES * firstProbationNanos;
      follower.pauseNanos =
          again
              ? Math.min(PAUSE_GROWTH * follower.pauseNanos, maxProbationNanos())
              : firstProbationNanos;
      follower.onProbation = true;
      follower.probationFrom = now;
    }
  }

  /** Begins a probation for a follower that did not respond to a leadership check. */
  private void wasSilent(int replica, long now) {
    Follower follower = followers.get(replica);
    if (follower != null && !follower.onProbation) {
      beginProbation(follower, now);
      follower.probationUntil = now + follower.pauseNanos;
    }
  }

  private long maxProbationNanos() {
    return LONGEST_PAUSES * firstProbationNanos;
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
      if (!follower.late && follower.owed != NOTHING) {
        next = Math.min(next, follower.timer.nextLook());
      }
      if (!follower.late && follower.onProbation) {
        next = Math.min(next, follower.probationUntil);
      }
    }
    return next;
  }
}
