package io.tidemark.internal.replica.leader;

import org.jspecify.annotations.Nullable;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static io.tidemark.internal.time.Deadlines.NEVER;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartition;
import io.tidemark.internal.protocol.controller.ControllerRequest.IsrMember;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.replica.model.PartitionView;
import io.tidemark.internal.replica.model.PartitionView.Peer;
import io.tidemark.internal.replication.ReplicaEffect.ProposeIsr;
import io.tidemark.internal.replication.ReplicaEffect.Report;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.leader.CommitRule;
import io.tidemark.internal.replication.leader.FollowerProgress;
import io.tidemark.internal.replication.leader.LeaderCore;
import io.tidemark.internal.retry.RequestIdGenerator;
import io.tidemark.internal.retry.RetryState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;

/**
 * Maintains a partition leader's set of in-sync replicas (ISR), and decides what is committed: the
 * records that all members have, provided that the set has its minimum size.
 *
 * <p>The controller elects new leaders from the ISR, so the leader cannot change the set by itself.
 * It proposes adding followers that have caught up and removing those that lag (KIP-497, KIP-903).
 * Until it learns the outcome, either the old or the new set may be in force.
 *
 * <p>Invariant: the high watermark waits for the maximal ISR, which is the union of the confirmed
 * set and all sets proposed since. Every replica that the controller may consider in sync therefore
 * has all committed records.
 */
public final class InSyncReplicas implements CommitRule {
  private final int self;
  private final int leaderEpoch;
  private final ReplicaSettings settings;

  /** Tells whether a follower is barred from joining, because it has recently been too slow. */
  private IntPredicate keptOut = replica -> false;
  private PartitionView view;
  /** The ISR that the controller has confirmed. */
  private Set<Integer> committedIsr;

  /** The ISR that the controller has confirmed, plus the members of all later proposals. */
  private final Set<Integer> maximalIsr = new HashSet<>();

  /** The ISR that this leader has proposed to the controller; null while no proposal is pending. */
private @Nullable Set<Integer> proposedIsr;

  /**
   * The proposal's members with their broker epochs; null until it is first sent. A retry must
   * reuse these epochs, because a broker that has restarted since may have lost its log.
   */
  private @Nullable List<IsrMember> members;

  private final RetryState proposal;

  public InSyncReplicas(
      int self, PartitionView view, ReplicaSettings settings, RequestIdGenerator ids) {
    this.self = self;
    this.leaderEpoch = view.state().leaderEpoch();
    this.settings = settings;
    this.proposal = new RetryState(ids);
    adopt(view);
  }

  // Committing records

  /** Returns the lowest log end offset among the leader, the maximal ISR and the followers that are about to join. The leader raises its high watermark to this offset. */
  @Override
  public long committed(long endOffset, Map<Integer, FollowerProgress> followers, long now) {
    // Commit nothing below the minimum size. Replicas that left the ISR at that point thus keep all
    // committed records, and remain eligible as leaders.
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
// This member has not fetched in this epoch, so it is unknown which records it has.
          return NONE;
        }
        lowest = Math.min(lowest, progress.endOffset());
      } else if (progress != null && isAboutToJoin(replica, progress, endOffset, now)) {
        lowest = Math.min(lowest, progress.endOffset());
      }
    }
    return lowest;
  }

  /** Returns whether the confirmed ISR has at least {@code min.insync.replicas} members. */
  boolean hasMinInsync() {
    return committedIsr.size() >= view.effectiveMinInsync();
  }

  /** Returns whether the replica is in the confirmed ISR, or in a proposal that the controller may have accepted. */
  boolean isInMaximalIsr(int replica) {
    return maximalIsr.contains(replica);
  }

  /**
   * Returns whether a follower is about to join the ISR. The high watermark waits for such a
   * follower, which might otherwise never reach it under steady writes.
   */
  boolean isAboutToJoin(int replica, FollowerProgress progress, long endOffset, long now) {
    return keepsFetching(replica, progress, endOffset, now) && !keptOut.test(replica);
  }

  /** Returns whether the follower is eligible, has caught up, and has not stopped fetching. */
  boolean keepsFetching(int replica, FollowerProgress progress, long endOffset, long now) {
    return progress.hasFetched()
        && isEligible(replica, progress)
        && progress.isCaughtUp(endOffset, now, lagNanos())
        && progress.hasFetchedWithin(silenceNanos(), now);
  }

  /**
   * Returns when the high watermark next stops waiting for a joining follower, unless that follower
   * fetches again.
   */
  public long nextSilence(Map<Integer, FollowerProgress> followers, long endOffset, long now) {
    long next = NEVER;
    for (int replica : view.state().replicas()) {
      FollowerProgress progress = followers.get(replica);
      if (progress == null || isInMaximalIsr(replica)) { continue; }
if (progress.endOffset() < endOffset && isAboutToJoin(replica, progress, endOffset, now)) {
        next = Math.min(next, progress.lastFetchNanos() + silenceNanos() + 1);
      }
    }
    return next;
  }

  // Expanding and shrinking the ISR

  /**
   * Proposes a follower for the ISR when it has all committed records and all records of earlier
   * epochs. Its log must not start before the leader's, because those older records cannot be
   * checked for divergence, and would reappear if the follower were elected.
   */
  public void maybeExpand(int replica, LeaderCore leader, ReplicaStep step) {
    FollowerProgress progress = leader.followers().get(replica);
    if (isPending() || progress == null || committedIsr.contains(replica) || keptOut.test(replica)) { return; }
// An earlier leader may have committed everything up to the start of this epoch.
boolean hasCommittedRecords = progress.hasFetched() && progress.endOffset() >= leader.highWatermark() && progress.endOffset() >= leader.epochStart();
boolean hasAppliedDeletions = progress.startOffset() >= leader.startOffset();
if (hasCommittedRecords && hasAppliedDeletions && isEligible(replica, progress)) {
      Set<Integer> larger = new LinkedHashSet<>(committedIsr);
      larger.add(replica);
      propose(larger, leader, step);
    }
  }

  /** Returns whether the controller would accept the follower into the ISR: its broker is in service, its replica is online, and the broker has not restarted since the follower's last fetch. */
  boolean isEligible(int replica, FollowerProgress progress) {
    Peer peer = view.peers().get(replica);
    return peer != null && peer.eligible() && peer.brokerEpoch() == progress.brokerEpoch();
  }

  /** Returns whether the follower has caught up and is still active, allowing for the time that its last fetch may have been waiting at the leader. */
  public boolean isFollowing(FollowerProgress progress, long endOffset, long now) {
    long longestWait = MILLISECONDS.toNanos(settings.idleWaitMaxMs());
    return progress.isCaughtUp(endOffset, now, lagNanos())
        && progress.hasFetchedWithin(longestWait + silenceNanos(), now);
  }

  /**
   * Sets which followers may not join the ISR. The high watermark waits for such a follower only
   * while it is still a member.
   */
  public void keepOut(IntPredicate followers) {
    keptOut = followers;
  }

  /** Proposes removing the followers that have not caught up within the maximum lag time (Kafka's {@code replica.lag.time.max.ms}), so that writes can continue without them. */
  public void maybeShrink(LeaderCore leader, long endOffset, ReplicaStep step) {
    Set<Integer> lagging = new LinkedHashSet<>();
for (int replica : committedIsr) {
FollowerProgress progress = leader.followers().get(replica);
boolean keepsUp = progress != null && progress.isCaughtUp(endOffset, step.now(), lagNanos());
if (replica != self && !keepsUp) { lagging.add(replica); } }
    if (!lagging.isEmpty() && !isPending()) {
      String reason = "they are offline, have restarted or have not kept up for %s ms";
      remove(lagging, reason.formatted(settings.lagTimeMaxMs()), leader, step);
    }
  }

  /** Proposes an ISR without these followers. Call this only while no proposal is pending. */
  void remove(Collection<Integer> followers, String reason, LeaderCore leader, ReplicaStep step) {
    Set<Integer> kept = new LinkedHashSet<>(committedIsr);
    kept.removeAll(followers);
    step.add(
        Report.warning("removing brokers %s from the in-sync replicas: %s".formatted(followers, reason)));
    propose(kept, leader, step);
  }

  /**
   * Ends the recovery after an unclean election, when the epoch's entry is in the leader's log.
   * From then on, followers can detect which of their records are no longer part of the partition
   * (KIP-704).
   */
  public void maybeRecover(LeaderCore leader, ReplicaStep step) {
    if (view.state().recovering() && leader.isStarted() && !isPending()) {
// Every proposal tells the controller that the recovery is over, so the ISR can stay the same.
      propose(committedIsr, leader, step);
    }
  }

  // Agreeing on a change with the controller

  /** Proposes a new ISR to the controller. Commits wait for added members at once, and for removed members until the controller confirms the change. */
  private void propose(Set<Integer> isr, LeaderCore leader, ReplicaStep step) {
    proposedIsr = isr;
    members = null;
    maximalIsr.addAll(isr);
    send(leader, step);
  }

  /** Sends the pending proposal to the controller, and schedules a retry in case no response arrives. */
  private void send(LeaderCore leader, ReplicaStep step) {
    if (proposedIsr == null) { throw new IllegalStateException("no ISR proposal is pending"); }
if (members == null) { members = membersOf(proposedIsr, leader); }
    long requestId =
        proposal.send(step.now() + MILLISECONDS.toNanos(settings.requestTimeoutMs()));
    step.add(
        new ProposeIsr(
            requestId,
            new AlterPartition(
                view.partition(),
                self,
                view.brokerEpoch(),
                leaderEpoch,
                view.state().partitionEpoch(),
                members, /* recovering= */ false)));
  }

  /** Pairs each replica with the broker epoch in which it has fetched, so that the controller can reject a member that has restarted since (KIP-903). */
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

  private long brokerEpochOf(int replica) {
    Peer peer = view.peers().get(replica);
    return peer == null ? -1 : peer.brokerEpoch();
  }

  /**
   * Handles the controller's response to a proposal. An error does not cancel a proposal: another copy may still
   * arrive and be accepted later, when the member is eligible again. So after a rejection, the
   * leader proposes the confirmed ISR. That increases the partition epoch, which makes all older
   * copies invalid.
   *
   * @return the partition's new state; null when nothing changes
   */
  public @Nullable PartitionState answered(long answeredId, ErrorCode error, @Nullable PartitionState state, long now) {
    // A timeout does not tell whether the proposal was accepted. The broker also reports a timeout
    // for an attempt that a retry has replaced.
    if (!proposal.awaits(answeredId) || error == ErrorCode.REQUEST_TIMED_OUT) {
      return null;
    }
    proposal.end(now + MILLISECONDS.toNanos(settings.retryBackoffMs()));
    return switch (error) {
      case NONE -> state;
      case INELIGIBLE_REPLICA -> {
        proposedIsr = committedIsr;
        members = null;
        yield null;
      }
      case FENCED_LEADER_EPOCH,
          INVALID_UPDATE_VERSION,
          INVALID_REQUEST,
          STALE_BROKER_EPOCH,
          UNKNOWN_TOPIC_ID -> {
        // Repeating the proposal cannot succeed. Keep the maximal ISR until newer metadata arrives.
        proposal.retryAt(NEVER);
        yield null;
      }
      // Any other error is temporary, so the proposal is repeated after the backoff.
default -> null;
    };
  }

  /**
   * Applies metadata with a newer partition epoch. That settles all proposals, because the controller rejects those that name an older partition epoch.
   */
  public void adopt(PartitionView newer) {
    view = newer;
    committedIsr = new LinkedHashSet<>(newer.state().isr());
    maximalIsr.clear();
    maximalIsr.addAll(committedIsr);
    proposedIsr = null;
    proposal.end(NEVER);
  }

  /**
   * Applies metadata in which brokers have changed but the partition has not, so a pending proposal
   * stays valid.
   */
  public void peersChanged(PartitionView newer) {
    view = newer;
  }

  /** Repeats a proposal if its response was lost or was a temporary error. */
  public void timePassed(LeaderCore leader, ReplicaStep step) {
    if (proposal.isDue(step.now())) {
      send(leader, step);
    }
  }

  /** Returns when the pending proposal must be repeated, or {@code NEVER} if no retry is scheduled. */
  public long nextDeadline() {
    return proposal.dueAt();
  }

  /** Returns whether a proposal has not been settled yet. Only a newer partition epoch settles it, and an error from the controller does not. */
  boolean isPending() {
    return proposedIsr != null;
  }

  // What the leader's other parts need to know

  public PartitionView view() {
    return view;
  }

  int size() {
    return committedIsr.size();
  }

  /** Returns whether the replica is in the ISR that the controller has confirmed. */
  public boolean contains(int replica) {
    return committedIsr.contains(replica);
  }

  /** Returns the other replicas that the controller may have elected as leader by now. */
  Set<Integer> electable() {
    Set<Integer> others = new HashSet<>(maximalIsr);
    others.addAll(view.state().elr());
    others.remove(self);
    return others;
  }

  /**
   * Returns whether the replica is known to have all committed records, wherever its log starts.
   * That holds for the maximal ISR and for the eligible leader replicas (ELR).
   */
  boolean isComplete(int replica) {
    return isInMaximalIsr(replica) || view.state().elr().contains(replica);
  }

  /** Returns the lowest log start offset of the in-sync followers, or −1 while one of them is unknown. */
  long lowestStart(Map<Integer, FollowerProgress> followers) {
    if (!view.state().elr().isEmpty()) {
      // An eligible replica outside the ISR may be elected, and would bring deleted records back.
      return -1;
    }
    long lowest = Long.MAX_VALUE;
    for (int replica : maximalIsr) {
      FollowerProgress progress = followers.get(replica);
      if (replica != self) {
        if (progress == null || !progress.hasFetched()) { return -1; }
lowest = Math.min(lowest, progress.startOffset());
      }
    }
    return lowest;
  }

  private long lagNanos() {
    return MILLISECONDS.toNanos(settings.lagTimeMaxMs());
  }

  /** Returns how long a follower may go without fetching before it counts as having stopped. */
  private long silenceNanos() {
    return MILLISECONDS.toNanos(settings.requestTimeoutMs());
  }
}
