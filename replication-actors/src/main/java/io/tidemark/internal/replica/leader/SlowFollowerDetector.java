package io.tidemark.internal.replica.leader;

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
 * Removes the followers from the ISR that are much slower than a majority of the replicas. A
 * follower is <i>late</i> while it has lacked records of the majority for too long. It is then
 * <i>on probation</i> until it has not been late for a pause.
 *
 * <p>A busy follower is slow now and then, and a sick one each time. So the delays of slow writes
 * in a row add up, and one quick write clears them.
 *
 * <p>Three more rules keep the ISR from flapping. The limit grows with the time that the majority
 * itself needs, as under full load. The leader's own pauses do not count. And the pause grows when
 * a follower is late again soon.
 */
public class SlowFollowerDetector {
  private static final long NOTHING = -1;
  private static final long MOST_FIRST_PAUSE_NANOS = 2_000_000_000;
  private static final int FIRST_PAUSE_LIMITS = 10;
  private static final int PAUSE_GROWTH = 4;

  /**
   * The pause grows only if a follower is late again soon: within this multiple of the first pause.
   * A node that stops once a minute for its collector must not stay outside most of the time.
   */
  private static final int SOON_PAUSES = 5;

  /**
   * A probation lasts at most this many first pauses. Under full load, a healthy follower may keep
   * up only while the leader waits for it.
   */
  private static final int LONGEST_PAUSES = 30;

  /** Each quicker write lowers the usual time by this fraction. */
  private static final int DECAY = 16;

  /** On full cores, a healthy follower may acknowledge nothing for this many usual times. */
  private static final int SILENT_TIMES = 8;

  /** Its delays may add up to this many, because it needs several fetches for a backlog. */
  private static final int SLOW_TIMES = 32;

  /** One incarnation of a follower. */
  private static final class Follower {
    private final long brokerEpoch;

    /** Runs while it owes records, from its last acknowledgement. */
    private final PauseAwareTimer timer = new PauseAwareTimer();

    /** The majority's end offset that this follower has to reach next. */
    private long owed = NOTHING;

    private long endOffset;

    /** Whether it has acknowledged a part of what it owes. */
    private boolean hasBacklog;

    /** How long it has held up records since its last quick write, without the current wait. */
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
  private final long leastNanos;
  private final long heldBackNanos;
  private final long mostNanos;
  private final long firstFetchNanos;
  private final long firstPauseNanos;

  /** The end offset whose way to the majority is being timed. */
  private long timedOffset = NOTHING;

  private long timedSince;
  private long lastNanos;

  /** The longest recent time that two writes in a row have needed. One outage does not count. */
  private long usualNanos;

  public SlowFollowerDetector(InSyncReplicas isr, ReplicaSettings settings) {
    this.isr = isr;
    // With a minimum size, the leader itself holds back a follower's fetch.
    long heldBackMs = settings.fetchMinBytes() > 1 ? settings.idleWaitMaxMs() : 0;
    leastNanos = settings.slowFollowerTimeMaxMs() * ReplicaSettings.NANOS_PER_MS;
    heldBackNanos = heldBackMs * ReplicaSettings.NANOS_PER_MS;
    mostNanos = settings.flushTimeMaxMs() * ReplicaSettings.NANOS_PER_MS;
    firstFetchNanos = settings.requestTimeoutMs() * ReplicaSettings.NANOS_PER_MS;
    firstPauseNanos = Math.min(MOST_FIRST_PAUSE_NANOS, FIRST_PAUSE_LIMITS * leastNanos);
  }

  /** A slow follower leaves only so many members behind: a majority, and at least min ISR. */
  int enough() {
    return Math.max(
        isr.view().effectiveMinInsync(), isr.view().state().replicationFactor() / 2 + 1);
  }

  /** A follower on probation may join at once if the members that keep up are too few. */
  public boolean keepsOut(int replica) {
    return isLate(replica) || (isOnProbation(replica) && punctualMembers() >= enough());
  }

  private int punctualMembers() {
    int count = 0;
    for (int member : isr.view().state().isr()) {
      count += isLate(member) ? 0 : 1;
    }
    return count;
  }

  /**
   * Removes followers that hold up what {@link #enough} replicas already have.
   *
   * @return whether the high watermark may wait for other followers now, or others may join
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
    if (maySpare(isr.size() - punctualMembers())) {
      isr.remove(
          isr.view().state().isr().stream().filter(this::isLate).toList(),
          "for at least %s ms (slow-follower-time-max), they have held up records that the others had; they return when they keep up"
              .formatted(leastNanos / ReplicaSettings.NANOS_PER_MS),
          leader,
          step);
    }
    return changed;
  }

  /**
   * Removes followers that do not confirm the leadership, if enough others have. Without a write,
   * reads would wait for them for the whole lag time.
   */
  void maybeRemoveSilent(Collection<Integer> silent, LeaderCore leader, ReplicaStep step) {
    List<Integer> members = silent.stream().filter(isr::contains).toList();
    if (maySpare(members.size())) {
      silent.forEach(replica -> wasSilent(replica, step.now()));
      isr.remove(
          members, "they do not answer, and hold up reads of the latest offset", leader, step);
    }
  }

  private boolean maySpare(int members) {
    return members > 0 && isr.size() - members >= enough() && !isr.isPending();
  }

  /** The highest offset that this leader and enough followers have; −1 for none. */
  private long majorityEnd(LeaderCore leader, long endOffset) {
    long highest = -1;
    for (int replica : isr.view().state().replicas()) {
      long candidate = Math.min(endOffset, usableEnd(replica, leader));
      int holders = 1;
      for (int other : isr.view().state().replicas()) {
        holders += usableEnd(other, leader) >= candidate ? 1 : 0;
      }
      highest = holders >= enough() ? Math.max(highest, candidate) : highest;
    }
    return highest;
  }

  /** The offset that all in-sync followers have reached; −1 without any. */
  public long slowestEnd(LeaderCore leader) {
    long lowest = Long.MAX_VALUE;
    for (int member : isr.view().state().isr()) {
      lowest = member == leader.self() ? lowest : Math.min(lowest, usableEnd(member, leader));
    }
    return lowest == Long.MAX_VALUE ? -1 : lowest;
  }

  /** The end offset of a follower that is in the ISR or could join it; otherwise −1. */
  private long usableEnd(int replica, LeaderCore leader) {
    FollowerProgress progress = leader.followers().get(replica);
    return progress != null && isr.isEligible(replica, progress) ? progress.endOffset() : -1;
  }

  /**
   * Times how long records take to reach a majority.
   *
   * @param endOffset the leader's, with the append in flight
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

  /** How long a follower may hold up records. It grows with the time that the majority needs. */
  long limitNanos(int usualTimes) {
    long scaled = PauseAwareTimer.limit(usualTimes * usualNanos, lastNanos);
    return Math.max(leastNanos, Math.min(scaled, mostNanos));
  }

  /**
   * Compares a follower with the majority.
   *
   * @param holdsUp whether the high watermark waits for this follower now
   * @return whether the follower has become late, or has ceased to be late or on probation
   */
  private boolean compare(
      int replica, FollowerProgress progress, boolean holdsUp, long majorityEnd, long now) {
    Follower it = followers.get(replica);
    if (it == null || it.brokerEpoch != progress.brokerEpoch()) {
      it = new Follower(progress.brokerEpoch());
      followers.put(replica, it);
    }
    boolean wasLate = it.late;
    boolean wasOnProbation = it.onProbation;
    if (progress.endOffset() != it.endOffset) {
      acknowledged(it, progress.endOffset(), now);
    }
    if (progress.endOffset() >= it.owed || !(holdsUp || it.onProbation)) {
      it.owed = NOTHING;
      if (it.late) {
        it.late = false;
        it.probationUntil = Math.min(now + it.pauseNanos, it.probationFrom + longestNanos());
      }
    }
    it.onProbation &= it.late || now < it.probationUntil;
    if (it.owed == NOTHING && progress.endOffset() < majorityEnd && (holdsUp || it.onProbation)) {
      it.owed = majorityEnd;
      it.hasBacklog = false;
      it.timer.start(now);
    }
    if (it.owed != NOTHING && !it.late && isOver(it.timer, limitFor(it, progress), now)) {
      it.late = true;
      beginProbation(it, now);
    }
    return it.late != wasLate || it.onProbation != wasOnProbation;
  }

  boolean isOver(PauseAwareTimer timer, long limit, long now) {
    return timer.isOver(limit, now);
  }

  /** On probation, a write must be twice as quick. Else a disk near the limit would come and go. */
  private long quickNanos(boolean strict) {
    long limit = limitNanos(SILENT_TIMES);
    long least = limit / ReplicaSettings.SLOW_WRITES / (strict ? 2 : 1);
    return heldBackNanos + Math.min(PauseAwareTimer.limit(least, lastNanos), limit);
  }

  private void acknowledged(Follower it, long endOffset, long now) {
    long waited = it.owed == NOTHING ? 0 : it.timer.waitedNanos(now);
    it.hasBacklog = endOffset < it.owed;
    boolean keepsUp = !it.late && !it.hasBacklog && waited < quickNanos(it.onProbation);
    it.delayNanos = keepsUp ? 0 : it.delayNanos + waited;
    it.endOffset = endOffset;
    it.timer.start(now);
  }

  /** Before its first fetch, a follower must learn of the epoch, and perhaps create its log. */
  private long limitFor(Follower it, FollowerProgress progress) {
    long silence = heldBackNanos + limitNanos(SILENT_TIMES);
    if (!progress.hasFetched()) {
      return Math.max(silence, firstFetchNanos);
    }
    long left = heldBackNanos + limitNanos(SLOW_TIMES) - it.delayNanos;
    // The next write may be the quick one that clears the delays.
    long chance = it.hasBacklog ? ReplicaSettings.NANOS_PER_MS : quickNanos(true);
    return Math.min(silence, Math.max(left, chance));
  }

  private void beginProbation(Follower it, long now) {
    if (!it.onProbation) {
      boolean again = it.pauseNanos > 0 && now - it.probationUntil < SOON_PAUSES * firstPauseNanos;
      it.pauseNanos =
          again ? Math.min(PAUSE_GROWTH * it.pauseNanos, longestNanos()) : firstPauseNanos;
      it.onProbation = true;
      it.probationFrom = now;
    }
  }

  /** Begins a probation for a follower that has held up something else than a write. */
  private void wasSilent(int replica, long now) {
    Follower it = followers.get(replica);
    if (it != null && !it.onProbation) {
      beginProbation(it, now);
      it.probationUntil = now + it.pauseNanos;
    }
  }

  private long longestNanos() {
    return LONGEST_PAUSES * firstPauseNanos;
  }

  private boolean isLate(int replica) {
    Follower it = followers.get(replica);
    return it != null && it.late;
  }

  boolean isOnProbation(int replica) {
    Follower it = followers.get(replica);
    return it != null && it.onProbation;
  }

  public long nextDeadline() {
    long next = Long.MAX_VALUE;
    for (Follower it : followers.values()) {
      if (!it.late && it.owed != NOTHING) {
        next = Math.min(next, it.timer.nextLook());
      }
      if (!it.late && it.onProbation) {
        next = Math.min(next, it.probationUntil);
      }
    }
    return next;
  }
}
