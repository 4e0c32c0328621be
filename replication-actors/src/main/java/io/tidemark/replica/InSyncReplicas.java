package io.tidemark.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.PartitionState;
import io.tidemark.protocol.ControllerRequest.AlterPartition;
import io.tidemark.protocol.ControllerRequest.IsrMember;
import io.tidemark.replica.PartitionView.Peer;
import io.tidemark.replication.CommitRule;
import io.tidemark.replication.FollowerProgress;
import io.tidemark.replication.LeaderCore;
import io.tidemark.replication.LogWriter;
import io.tidemark.replication.ReplicaEffect.ProposeIsr;
import io.tidemark.replication.ReplicaEffect.Report;
import io.tidemark.replication.ReplicaSettings;
import io.tidemark.replication.Step;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The commit rule of a partition: a record is committed when all in-sync replicas have it (KIP-497,
 * KIP-903).
 *
 * <p>Invariant: the high watermark waits for the maximal ISR. It contains every replica that the
 * controller may consider in sync, whatever the result of the current proposal is.
 */
class InSyncReplicas implements CommitRule {
  private final int self;
  private final int leaderEpoch;
  private final ReplicaSettings settings;

  private final SlowFollowers slow;
  private PartitionView view;
  private Set<Integer> committed;

  /** The committed ISR and all members of proposals since. */
  private final Set<Integer> maximal = new HashSet<>();

  private Set<Integer> proposed;

  /**
   * The proposal's members, with the incarnations that were complete; null before it is sent. A
   * repeated proposal must not name newer incarnations, which may have lost their logs.
   */
  private List<IsrMember> members;

  private long requestId;
  private boolean unanswered;
  private long retryAt;

  InSyncReplicas(int self, PartitionView view, ReplicaSettings settings, long firstRequestId) {
    this(self, view, settings, firstRequestId, new SlowFollowers(settings));
  }

  InSyncReplicas(
      int self,
      PartitionView view,
      ReplicaSettings settings,
      long firstRequestId,
      SlowFollowers slow) {
    this.slow = slow;

    this.self = self;

    this.leaderEpoch = view.state().leaderEpoch();
    this.settings = settings;
    this.requestId = firstRequestId;
    adopt(view);
  }

  /**
   * Applies newer metadata. It settles all proposals, because the controller rejects older ones.
   */
  void adopt(PartitionView newer) {
    view = newer;
    committed = new LinkedHashSet<>(newer.state().isr());
    maximal.clear();
    maximal.addAll(committed);
    proposed = null;
    unanswered = false;
    retryAt = 0;
  }

  /**
   * The state of brokers has changed but not the partition's, so other replicas may be eligible
   * now.
   */
  void peersChanged(PartitionView newer) {
    view = newer;
  }

  PartitionView view() {
    return view;
  }

  boolean hasMinInsync() {
    return committed.size() >= view.effectiveMinInsync();
  }

  int size() {
    return committed.size();
  }

  boolean contains(int replica) {
    return committed.contains(replica);
  }

  long nextRequestId() {
    return requestId + 1;
  }

  @Override
  public long committed(long endOffset, Map<Integer, FollowerProgress> followers, long now) {
    if (!hasMinInsync()) {
      return NONE;
    }
    long lowest = endOffset;
    for (int replica : view.state().replicas()) {
      if (replica == self) {
        continue;
      }
      FollowerProgress progress = followers.get(replica);
      if (isInMaximalIsr(replica)) {
        if (progress == null || !progress.hasFetched()) {
          return NONE;
        }
        lowest = Math.min(lowest, progress.endOffset());
      } else if (progress != null && isAboutToJoin(replica, progress, endOffset, now)) {
        lowest = Math.min(lowest, progress.endOffset());
      }
    }
    return lowest;
  }

  boolean isInMaximalIsr(int replica) {
    return maximal.contains(replica);
  }

  /** The lowest log start offset of the in-sync followers; −1 while one of them is unknown. */
  long lowestStart(Map<Integer, FollowerProgress> followers) {
    long lowest = Long.MAX_VALUE;
    for (int replica : maximal) {
      FollowerProgress progress = followers.get(replica);
      if (replica != self) {
        boolean isKnown = progress != null && progress.hasFetched();
        lowest = Math.min(lowest, isKnown ? progress.startOffset() : -1);
      }
    }
    return lowest;
  }

  /** The other replicas that the controller may have elected as leader by now. */
  Set<Integer> electable() {
    Set<Integer> others = new HashSet<>(maximal);
    others.addAll(view.state().elr());
    others.remove(self);
    return others;
  }

  /**
   * Members of ISR and ELR have all committed records, wherever their logs start. Further members
   * can join only by a proposal of this leader.
   */
  boolean isComplete(int replica) {
    return isInMaximalIsr(replica) || view.state().elr().contains(replica);
  }

  /** Returns whether a proposal is in progress, answered or not. */
  boolean isPending() {
    return proposed != null;
  }

  /**
   * The high watermark also waits for followers that are about to join, so that they can reach it.
   */
  private boolean isAboutToJoin(int replica, FollowerProgress progress, long endOffset, long now) {
    return keepsFetching(replica, progress, endOffset, now) && !isKeptOut(replica);
  }

  /** A follower on probation may join at once if the members that keep up are too few. */
  boolean isKeptOut(int replica) {
    return slow.isLate(replica) || (slow.isOnProbation(replica) && punctualMembers() >= enough());
  }

  private int punctualMembers() {
    int count = 0;
    for (int member : committed) {
      count += slow.isLate(member) ? 0 : 1;
    }
    return count;
  }

  /** A slow follower leaves only so many members behind: a majority, and at least min ISR. */
  int enough() {
    return Math.max(view.effectiveMinInsync(), view.state().replicationFactor() / 2 + 1);
  }

  /** Returns whether the follower is eligible, has caught up, and has not stopped fetching. */
  boolean keepsFetching(int replica, FollowerProgress progress, long endOffset, long now) {
    return progress.hasFetched()
        && isEligible(replica, progress)
        && progress.isCaughtUp(endOffset, now, lagNanos())
        && progress.hasFetchedWithin(silenceNanos(), now);
  }

  /** Returns whether the follower keeps up. Its last fetch may still be waiting here. */
  boolean isFollowing(FollowerProgress progress, long endOffset, long now) {
    long longestWait = settings.idleWaitMaxMs() * ReplicaSettings.NANOS_PER_MS;
    return progress.isCaughtUp(endOffset, now, lagNanos())
        && progress.hasFetchedWithin(longestWait + silenceNanos(), now);
  }

  /** When the first of the followers that are about to join counts as silent. */
  long nextSilence(Map<Integer, FollowerProgress> followers, long endOffset, long now) {
    long next = Long.MAX_VALUE;
    for (int replica : view.state().replicas()) {
      FollowerProgress progress = followers.get(replica);
      boolean holdsUp =
          progress != null
              && !isInMaximalIsr(replica)
              && progress.endOffset() < endOffset
              && isAboutToJoin(replica, progress, endOffset, now);
      if (holdsUp) {
        next = Math.min(next, progress.lastFetchNanos() + silenceNanos() + 1);
      }
    }
    return next;
  }

  private long silenceNanos() {
    return settings.requestTimeoutMs() * ReplicaSettings.NANOS_PER_MS;
  }

  boolean isEligible(int replica, FollowerProgress progress) {
    Peer peer = view.peers().get(replica);
    return peer != null && peer.eligible() && peer.brokerEpoch() == progress.brokerEpoch();
  }

  /**
   * Proposes a follower for the ISR when it has all committed records and all records of earlier
   * epochs. Its log must not start before the leader's. Nobody can compare those older records, and
   * they would reappear if this follower was elected.
   */
  void maybeExpand(int replica, LeaderCore leader, Step step) {
    FollowerProgress progress = leader.followers().get(replica);
    boolean joins =
        proposed == null
            && step.now() >= retryAt
            && progress != null
            && !committed.contains(replica)
            && !isKeptOut(replica)
            && progress.hasFetched()
            && progress.endOffset() >= leader.highWatermark()
            && progress.endOffset() >= joinsFrom(leader)
            && progress.startOffset() >= leader.startOffset()
            && isEligible(replica, progress);
    if (joins) {
      Set<Integer> larger = new LinkedHashSet<>(committed);
      larger.add(replica);
      propose(larger, leader, step);
    }
  }

  /**
   * The offset that a follower must reach to join. An older leader may have committed everything up
   * to the start of this epoch.
   */
  long joinsFrom(LeaderCore leader) {
    return leader.epochStart();
  }

  /** Removes followers that have not kept up, so that writes can continue without them. */
  void maybeShrink(LeaderCore leader, long endOffset, Step step) {
    if (proposed != null || step.now() < retryAt) {
      return;
    }
    Set<Integer> kept = new LinkedHashSet<>(committed);
    kept.removeIf(
        replica -> {
          FollowerProgress progress = leader.followers().get(replica);
          return replica != self
              && (progress == null || !progress.isCaughtUp(endOffset, step.now(), lagNanos()));
        });
    if (kept.size() < committed.size()) {
      Set<Integer> lagging = new HashSet<>(committed);
      lagging.removeAll(kept);
      step.add(
          new Report(
              true,
              "removing brokers %s from the in-sync replicas: they are offline, have restarted or have not kept up for %d ms"
                  .formatted(lagging, settings.lagTimeMaxMs())));
      propose(kept, leader, step);
    }
  }

  /**
   * Removes followers that hold up what {@link #enough} replicas already have.
   *
   * @return whether the high watermark may wait for other followers now, or others may join
   */
  boolean maybeDropSlow(LeaderCore leader, LogWriter writer, Step step) {
    List<Integer> replicas = view.state().replicas();
    if (replicas.size() <= enough()) {
      slow.clear();
      return false;
    }
    long endOffset = writer.log().endOffset();
    long majorityEnd = majorityEnd(leader.followers(), endOffset);
    slow.majorityReached(majorityEnd, writer.withInFlight().endOffset(), step.now());
    boolean changed = false;
    for (int replica : replicas) {
      FollowerProgress progress = leader.followers().get(replica);
      if (progress != null) {
        boolean holdsUp =
            majorityEnd > leader.highWatermark()
                && (isInMaximalIsr(replica)
                    || isAboutToJoin(replica, progress, endOffset, step.now()));
        changed |= slow.compare(replica, progress, holdsUp, majorityEnd, step.now());
      }
    }
    int punctual = punctualMembers();
    if (punctual < committed.size()
        && punctual >= enough()
        && proposed == null
        && step.now() >= retryAt) {
      dropLate(leader, step);
    }
    return changed;
  }

  private void dropLate(LeaderCore leader, Step step) {
    Set<Integer> kept = new LinkedHashSet<>(committed);
    kept.removeIf(slow::isLate);
    step.add(
        new Report(
            true,
            "removing brokers %s from the in-sync replicas: they hold up records that brokers %s have had for over %d ms (slow-follower-time-max); they return when they keep up"
                .formatted(
                    committed.stream().filter(slow::isLate).toList(),
                    kept,
                    settings.slowFollowerTimeMaxMs())));
    propose(kept, leader, step);
  }

  /**
   * Removes followers that do not answer a {@link LeadershipCheck}, if enough others have answered.
   * Without a write, reads would wait for them for the whole lag time.
   */
  void maybeDropSilent(Collection<Integer> silent, LeaderCore leader, Step step) {
    Set<Integer> kept = new LinkedHashSet<>(committed);
    if (kept.removeAll(silent)
        && kept.size() >= enough()
        && proposed == null
        && step.now() >= retryAt) {
      silent.forEach(replica -> slow.wasSilent(replica, step.now()));
      step.add(
          new Report(
              true,
              "removing brokers %s from the in-sync replicas: they do not answer, and hold up reads of the latest offset"
                  .formatted(silent)));
      propose(kept, leader, step);
    }
  }

  /** The highest offset that this leader and enough followers have; −1 for none. */
  private long majorityEnd(Map<Integer, FollowerProgress> followers, long endOffset) {
    long highest = -1;
    for (int replica : view.state().replicas()) {
      long candidate = Math.min(endOffset, usableEnd(replica, followers));
      int holders = 1;
      for (int other : view.state().replicas()) {
        holders += usableEnd(other, followers) >= candidate ? 1 : 0;
      }
      highest = holders >= enough() ? Math.max(highest, candidate) : highest;
    }
    return highest;
  }

  /** The end offset of a follower that is in the ISR or could join it; otherwise −1. */
  private long usableEnd(int replica, Map<Integer, FollowerProgress> followers) {
    FollowerProgress progress = followers.get(replica);
    return progress != null && isEligible(replica, progress) ? progress.endOffset() : -1;
  }

  /** The offset that all in-sync followers have reached; −1 without any. */
  long followersEnd(Map<Integer, FollowerProgress> followers) {
    long lowest = Long.MAX_VALUE;
    for (int member : committed) {
      lowest = member == self ? lowest : Math.min(lowest, usableEnd(member, followers));
    }
    return lowest == Long.MAX_VALUE ? -1 : lowest;
  }

  /**
   * Ends the recovery after an unclean election, when the epoch's entry is in the leader's log.
   * From then on, followers can detect which of their records are no longer part of the partition
   * (KIP-704).
   */
  void maybeRecover(LeaderCore leader, Step step) {
    if (view.state().recovering()
        && leader.isStarted()
        && proposed == null
        && step.now() >= retryAt) {
      propose(committed, leader, step);
    }
  }

  private void propose(Set<Integer> isr, LeaderCore leader, Step step) {
    proposed = isr;
    members = null;
    maximal.addAll(isr);
    send(leader, step);
  }

  private List<IsrMember> membersOf(Set<Integer> isr, LeaderCore leader) {
    List<IsrMember> incarnations = new ArrayList<>();
    for (int replica : isr) {
      FollowerProgress progress = leader.followers().get(replica);
      long fetchedAs =
          progress != null && progress.hasFetched()
              ? progress.brokerEpoch()
              : brokerEpochOf(replica);
      incarnations.add(new IsrMember(replica, replica == self ? view.brokerEpoch() : fetchedAs));
    }
    return incarnations;
  }

  private void send(LeaderCore leader, Step step) {
    members = members == null ? membersOf(proposed, leader) : members;
    requestId++;
    unanswered = true;
    retryAt = step.now() + settings.requestTimeoutMs() * ReplicaSettings.NANOS_PER_MS;
    step.add(
        new ProposeIsr(
            requestId,
            new AlterPartition(
                view.partition(),
                self,
                view.brokerEpoch(),
                leaderEpoch,
                view.state().partitionEpoch(),
                members,
                false)));
  }

  private long brokerEpochOf(int replica) {
    Peer peer = view.peers().get(replica);
    return peer == null ? -1 : peer.brokerEpoch();
  }

  /**
   * Handles the controller's answer. An error does not cancel a proposal: another copy may still
   * arrive and be accepted later, when the member is eligible again. So after a rejection, the
   * leader proposes the committed ISR. That increases the partition epoch, which makes all older
   * copies invalid.
   *
   * @return the partition's new state; null when nothing changes
   */
  PartitionState answered(long answeredId, ErrorCode error, PartitionState state, long now) {
    if (answeredId != requestId || proposed == null || !unanswered) {
      return null;
    }
    unanswered = false;
    retryAt = now + settings.retryBackoffMs() * ReplicaSettings.NANOS_PER_MS;
    return switch (error) {
      case NONE -> state;
      case INELIGIBLE_REPLICA -> {
        proposed = committed;
        members = null;
        yield null;
      }
      case FENCED_LEADER_EPOCH,
          INVALID_UPDATE_VERSION,
          INVALID_REQUEST,
          STALE_BROKER_EPOCH,
          UNKNOWN_TOPIC_ID -> {
        retryAt = Long.MAX_VALUE;
        yield null;
      }
      default -> null;
    };
  }

  /** Repeats a proposal when its answer was lost or not final. */
  void timePassed(LeaderCore leader, Step step) {
    if (proposed != null && step.now() >= retryAt) {
      send(leader, step);
    }
  }

  long nextDeadline() {
    return Math.min(slow.nextDeadline(), proposed == null ? Long.MAX_VALUE : retryAt);
  }

  private long lagNanos() {
    return settings.lagTimeMaxMs() * ReplicaSettings.NANOS_PER_MS;
  }
}
