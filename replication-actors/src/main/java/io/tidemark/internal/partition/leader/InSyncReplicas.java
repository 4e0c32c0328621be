package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.partition.model.PartitionView.Peer;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartition;
import io.tidemark.internal.protocol.controller.ControllerRequest.IsrMember;
import io.tidemark.internal.protocol.metadata.PartitionState;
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
import org.jspecify.annotations.Nullable;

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
  private IntPredicate isBarred = replica -> false;

  private PartitionView view;

  /** The ISR that the controller has confirmed. */
  private Set<Integer> confirmedIsr;

  /** The ISR that the controller has confirmed, plus the members of all later proposals. */
  private final Set<Integer> maximalIsr = new HashSet<>();

  /** The ISR that this leader has proposed to the controller; null while no proposal is pending. */
  private @Nullable Set<Integer> proposedIsr;

  /**
   * The proposal's members with their broker epochs; null until it is first sent. A retry must
   * reuse these epochs, because a broker that has restarted since may have lost its log.
   */
  private @Nullable List<IsrMember> proposedMembers;

  private final RetryState proposalRequest;

  public InSyncReplicas(
      int self, PartitionView view, ReplicaSettings settings, RequestIdGenerator requestIds) {
    this.self = self;
    this.leaderEpoch = view.state().leaderEpoch();
    this.settings = settings;
    this.proposalRequest = new RetryState(requestIds);
    applyPartitionChange(view);
  }

  // Committing records

  /**
   * Returns the lowest log end offset among the leader, the maximal ISR and the followers that are
   * about to join. The leader raises its high watermark to this offset.
   */
  @Override
  public long committedOffset(
      long leaderEndOffset, Map<Integer, FollowerProgress> followers, long now) {
    // Commit nothing below the minimum size. Replicas that left the ISR at that point thus keep all
    // committed records, and remain eligible as leaders.
    if (!hasMinSize()) {
      return NONE;
    }
    long minEndOffset = leaderEndOffset;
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
        minEndOffset = Math.min(minEndOffset, progress.endOffset());
      } else if (progress != null && isAboutToJoin(replica, progress, leaderEndOffset, now)) {
        minEndOffset = Math.min(minEndOffset, progress.endOffset());
      }
    }
    return minEndOffset;
  }

  /** Returns whether the confirmed ISR has at least {@code min.insync.replicas} members. */
  boolean hasMinSize() {
    return confirmedIsr.size() >= view.effectiveMinInsync();
  }

  /**
   * Returns whether the replica is in the confirmed ISR, or in a proposal that the controller may
   * have accepted.
   */
  boolean isInMaximalIsr(int replica) {
    return maximalIsr.contains(replica);
  }

  /**
   * Returns whether a follower is about to join the ISR. The high watermark waits for such a
   * follower, which might otherwise never reach it under steady writes.
   */
  boolean isAboutToJoin(int replica, FollowerProgress progress, long leaderEndOffset, long now) {
    return isEligibleAndFetching(replica, progress, leaderEndOffset, now)
        && !isBarred.test(replica);
  }

  /** Returns whether the follower is eligible, has caught up, and has not stopped fetching. */
  boolean isEligibleAndFetching(
      int replica, FollowerProgress progress, long leaderEndOffset, long now) {
    return progress.hasFetched()
        && isEligible(replica, progress)
        && progress.isCaughtUp(leaderEndOffset, now, maxLagNanos())
        && progress.hasFetchedWithin(fetchTimeoutNanos(), now);
  }

  /**
   * Returns when the high watermark next stops waiting for a joining follower, unless that follower
   * fetches again.
   */
  public long nextJoinTimeoutNanos(
      Map<Integer, FollowerProgress> followers, long leaderEndOffset, long now) {
    long next = NEVER;
    for (int replica : view.state().replicas()) {
      FollowerProgress progress = followers.get(replica);
      if (progress == null || isInMaximalIsr(replica)) {
        continue;
      }
      if (progress.endOffset() < leaderEndOffset
          && isAboutToJoin(replica, progress, leaderEndOffset, now)) {
        next = Math.min(next, progress.lastFetchNanos() + fetchTimeoutNanos() + 1);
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
    if (hasPendingProposal()
        || progress == null
        || confirmedIsr.contains(replica)
        || isBarred.test(replica)) {
      return;
    }
    // An earlier leader may have committed everything up to the start of this epoch.
    boolean hasCommittedRecords =
        progress.hasFetched()
            && progress.endOffset() >= leader.highWatermark()
            && progress.endOffset() >= leader.epochStartOffset();
    boolean hasAppliedDeletions = progress.startOffset() >= leader.startOffset();
    if (hasCommittedRecords && hasAppliedDeletions && isEligible(replica, progress)) {
      Set<Integer> expandedIsr = new LinkedHashSet<>(confirmedIsr);
      expandedIsr.add(replica);
      propose(expandedIsr, leader, step);
    }
  }

  /**
   * Returns whether the controller would accept the follower into the ISR: its broker is in
   * service, its replica is online, and the broker has not restarted since the follower's last
   * fetch.
   */
  boolean isEligible(int replica, FollowerProgress progress) {
    Peer peer = view.peers().get(replica);
    return peer != null && peer.eligible() && peer.brokerEpoch() == progress.brokerEpoch();
  }

  /**
   * Returns whether the follower has caught up and is still active, allowing for the time that its
   * last fetch may have been waiting at the leader.
   */
  public boolean isKeepingUp(FollowerProgress progress, long leaderEndOffset, long now) {
    long maxFetchWaitNanos = MILLISECONDS.toNanos(settings.idleWaitMaxMs());
    return progress.isCaughtUp(leaderEndOffset, now, maxLagNanos())
        && progress.hasFetchedWithin(maxFetchWaitNanos + fetchTimeoutNanos(), now);
  }

  /**
   * Sets which followers may not join the ISR. The high watermark waits for such a follower only
   * while it is still a member.
   */
  public void setBarredFollowers(IntPredicate followers) {
    isBarred = followers;
  }

  /**
   * Proposes removing the followers that have not caught up within the maximum lag time (Kafka's
   * {@code replica.lag.time.max.ms}), so that writes can continue without them.
   */
  public void maybeShrink(LeaderCore leader, long leaderEndOffset, ReplicaStep step) {
    Set<Integer> lagging = new LinkedHashSet<>();
    for (int replica : confirmedIsr) {
      FollowerProgress progress = leader.followers().get(replica);
      boolean keepsUp =
          progress != null && progress.isCaughtUp(leaderEndOffset, step.now(), maxLagNanos());
      if (replica != self && !keepsUp) {
        lagging.add(replica);
      }
    }
    if (!lagging.isEmpty() && !hasPendingProposal()) {
      String reason = "they are offline, have restarted or have not kept up for %s ms";
      proposeRemoval(lagging, reason.formatted(settings.lagTimeMaxMs()), leader, step);
    }
  }

  /** Proposes an ISR without these followers. Call this only while no proposal is pending. */
  void proposeRemoval(
      Collection<Integer> followers, String reason, LeaderCore leader, ReplicaStep step) {
    Set<Integer> shrunkIsr = new LinkedHashSet<>(confirmedIsr);
    shrunkIsr.removeAll(followers);
    step.add(
        Report.warning(
            "removing brokers %s from the in-sync replicas: %s".formatted(followers, reason)));
    propose(shrunkIsr, leader, step);
  }

  /**
   * Ends the recovery after an unclean election, when the epoch's entry is in the leader's log.
   * From then on, followers can detect which of their records are no longer part of the partition
   * (KIP-704).
   */
  public void maybeCompleteRecovery(LeaderCore leader, ReplicaStep step) {
    if (view.state().recovering() && leader.isStarted() && !hasPendingProposal()) {
      // Every proposal tells the controller that the recovery is over, so the ISR can stay the
      // same.
      propose(confirmedIsr, leader, step);
    }
  }

  // Agreeing on a change with the controller

  /**
   * Proposes a new ISR to the controller. Commits wait for added members at once, and for removed
   * members until the controller confirms the change.
   */
  private void propose(Set<Integer> isr, LeaderCore leader, ReplicaStep step) {
    proposedIsr = isr;
    proposedMembers = null;
    maximalIsr.addAll(isr);
    sendProposal(leader, step);
  }

  /**
   * Sends the pending proposal to the controller, and schedules a retry in case no response
   * arrives.
   */
  private void sendProposal(LeaderCore leader, ReplicaStep step) {
    if (proposedIsr == null) {
      throw new IllegalStateException("no ISR proposal is pending");
    }
    if (proposedMembers == null) {
      proposedMembers = membersOf(proposedIsr, leader);
    }
    long requestId =
        proposalRequest.beginAttempt(
            step.now() + MILLISECONDS.toNanos(settings.requestTimeoutMs()));
    step.add(
        new ProposeIsr(
            requestId,
            new AlterPartition(
                view.partition(),
                self,
                view.brokerEpoch(),
                leaderEpoch,
                view.state().partitionEpoch(),
                proposedMembers,
                /* recovering= */ false)));
  }

  /**
   * Pairs each replica with the broker epoch in which it has fetched, so that the controller can
   * reject a member that has restarted since (KIP-903).
   */
  private List<IsrMember> membersOf(Set<Integer> isr, LeaderCore leader) {
    List<IsrMember> isrMembers = new ArrayList<>();
    for (int replica : isr) {
      FollowerProgress progress = leader.followers().get(replica);
      long brokerEpoch =
          progress != null && progress.hasFetched()
              ? progress.brokerEpoch()
              : brokerEpochOf(replica);
      isrMembers.add(new IsrMember(replica, replica == self ? view.brokerEpoch() : brokerEpoch));
    }
    return isrMembers;
  }

  private long brokerEpochOf(int replica) {
    Peer peer = view.peers().get(replica);
    return peer == null ? -1 : peer.brokerEpoch();
  }

  /**
   * Handles the controller's response to a proposal. An error does not cancel a proposal: another
   * copy may still arrive and be accepted later, when the member is eligible again. So after a
   * rejection, the leader proposes the confirmed ISR. That increases the partition epoch, which
   * makes all older copies invalid.
   *
   * @return the partition's new state; null when nothing changes
   */
  public @Nullable PartitionState handleProposalResponse(
      long requestId, ErrorCode error, @Nullable PartitionState state, long now) {
    // A timeout does not tell whether the proposal was accepted. The broker also reports a timeout
    // for an attempt that a retry has replaced.
    if (!proposalRequest.awaitsResponse(requestId) || error == ErrorCode.REQUEST_TIMED_OUT) {
      return null;
    }
    proposalRequest.complete(now + MILLISECONDS.toNanos(settings.retryBackoffMs()));
    return switch (error) {
      case NONE -> state;
      case INELIGIBLE_REPLICA -> {
        proposedIsr = confirmedIsr;
        proposedMembers = null;
        yield null;
      }
      case FENCED_LEADER_EPOCH,
          INVALID_UPDATE_VERSION,
          INVALID_REQUEST,
          STALE_BROKER_EPOCH,
          UNKNOWN_TOPIC_ID -> {
        // Repeating the proposal cannot succeed. Keep the maximal ISR until newer metadata arrives.
        proposalRequest.retryAt(NEVER);
        yield null;
      }
      // Any other error is temporary, so the proposal is repeated after the backoff.
      default -> null;
    };
  }

  /**
   * Applies metadata with a newer partition epoch. That settles all proposals, because the
   * controller rejects those that name an older partition epoch.
   */
  public void applyPartitionChange(PartitionView newView) {
    view = newView;
    confirmedIsr = new LinkedHashSet<>(newView.state().isr());
    maximalIsr.clear();
    maximalIsr.addAll(confirmedIsr);
    proposedIsr = null;
    proposalRequest.complete(NEVER);
  }

  /**
   * Applies metadata in which brokers have changed but the partition has not, so a pending proposal
   * stays valid.
   */
  public void applyBrokerChange(PartitionView newView) {
    view = newView;
  }

  /** Repeats a proposal if its response was lost or was a temporary error. */
  public void maybeRetryProposal(LeaderCore leader, ReplicaStep step) {
    if (proposalRequest.isDue(step.now())) {
      sendProposal(leader, step);
    }
  }

  /**
   * Returns when the pending proposal must be repeated, or {@code NEVER} if no retry is scheduled.
   */
  public long nextDeadline() {
    return proposalRequest.nextSendAt();
  }

  /**
   * Returns whether a proposal has not been settled yet. Only a newer partition epoch settles it,
   * and an error from the controller does not.
   */
  boolean hasPendingProposal() {
    return proposedIsr != null;
  }

  // What the leader's other parts need to know

  public PartitionView view() {
    return view;
  }

  int size() {
    return confirmedIsr.size();
  }

  /** Returns whether the replica is in the ISR that the controller has confirmed. */
  public boolean contains(int replica) {
    return confirmedIsr.contains(replica);
  }

  /** Returns the other replicas that the controller may have elected as leader by now. */
  Set<Integer> electableReplicas() {
    Set<Integer> others = new HashSet<>(maximalIsr);
    others.addAll(view.state().elr());
    others.remove(self);
    return others;
  }

  /**
   * Returns whether the replica is known to have all committed records, wherever its log starts.
   * That holds for the maximal ISR and for the eligible leader replicas (ELR).
   */
  boolean hasAllCommittedRecords(int replica) {
    return isInMaximalIsr(replica) || view.state().elr().contains(replica);
  }

  /**
   * Returns the lowest log start offset of the in-sync followers, or −1 while one of them is
   * unknown.
   */
  long minLogStartOffset(Map<Integer, FollowerProgress> followers) {
    if (!view.state().elr().isEmpty()) {
      // An eligible replica outside the ISR may be elected, and would bring deleted records back.
      return -1;
    }
    long minStartOffset = Long.MAX_VALUE;
    for (int replica : maximalIsr) {
      FollowerProgress progress = followers.get(replica);
      if (replica != self) {
        if (progress == null || !progress.hasFetched()) {
          return -1;
        }
        minStartOffset = Math.min(minStartOffset, progress.startOffset());
      }
    }
    return minStartOffset;
  }

  private long maxLagNanos() {
    return MILLISECONDS.toNanos(settings.lagTimeMaxMs());
  }

  /** Returns how long a follower may go without fetching before it counts as having stopped. */
  private long fetchTimeoutNanos() {
    return MILLISECONDS.toNanos(settings.requestTimeoutMs());
  }
}
