package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.QuorumState.CANDIDATE;
import static io.tidemark.internal.quorum.QuorumState.FOLLOWER;
import static io.tidemark.internal.quorum.QuorumState.FORMING;
import static io.tidemark.internal.quorum.QuorumState.LEADER;
import static io.tidemark.internal.quorum.QuorumState.PROSPECTIVE;
import static io.tidemark.internal.quorum.QuorumState.UNATTACHED;
import static io.tidemark.internal.quorum.RoleTransitions.NO_NODE;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent.QuorumVote;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.controller.QuorumMessage.BeginQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.EndQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloResponse;
import io.tidemark.internal.protocol.controller.QuorumMessage.ResignationCause;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteRequest;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteResponse;
import io.tidemark.internal.quorum.model.ElectionReason;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.quorum.model.QuorumStep;
import java.util.List;

/**
 * Handles the Raft election messages that a member of the controller quorum receives: requests for
 * votes and pre-votes, their responses, and a leader's announcements that its epoch (Raft term)
 * begins or ends. A pre-vote asks whether a member would grant its vote, without starting a new
 * epoch. This class decides how to react, and {@link RoleTransitions} carries out the change of
 * role.
 *
 * <p>Invariant: a member votes for at most one candidate per epoch, and only if that candidate's
 * log is at least as up to date as its own.
 */
final class ElectionMessageHandler {
  /**
   * Voters that see the leader die stagger their candidacies over the election timeout divided by
   * this value, to avoid a split vote.
   */
  private static final int SUSPICION_SPREAD = 5;

  private final QuorumMember me;
  private final QuorumSettings settings;
  private final RoleTransitions roles;

  ElectionMessageHandler(QuorumMember me, QuorumSettings settings, RoleTransitions roles) {
    this.me = me;
    this.settings = settings;
    this.roles = roles;
  }

  /**
   * Handles a request for a vote or pre-vote, with the checks in the order of
   * docs/internals/protocol.md. A pre-vote does not change this member's election state.
   */
  void voteArrived(long token, VoteRequest request, QuorumStep step) {
    if (!isAddressedToMe(request)) {
      reject(token, request, ErrorCode.INCONSISTENT_VOTER_SET, step);
    } else if (!roles.isReachable(request.epoch(), step)
        || EpochLimits.isDamaged(roles.log())) {
      reject(token, request, ErrorCode.INVALID_REQUEST, step);
    } else if (request.epoch() < roles.epoch()) {
      reject(token, request, ErrorCode.FENCED_LEADER_EPOCH, step);
    } else if (request.preVote()) {
      // Deny the pre-vote while the leader works, so that one member with a bad connection cannot
      // force an election.
      boolean hasLiveLeader =
          roles.state() == LEADER || (roles.state() == FOLLOWER && roles.requireFollowerRole().trustsLeader());
      answer(token, request, ErrorCode.NONE, !hasLiveLeader && isUpToDate(request), step);
    } else {
      vote(token, request, step);
    }
  }

  /**
   * Returns whether the request names this member's broker ID and directory. Whether this member is
   * a voter is left to the candidate, because the local log may lack the latest voter set
   * (KIP-853). A member with an empty directory does not vote: it has no log to compare, and may
   * have voted before it was emptied.
   */
  private boolean isAddressedToMe(VoteRequest request) {
    return roles.state() != FORMING
        && request.voter() == me.self()
        && me.directoryId().equals(request.voterDirectory());
  }

  /** Grants or denies a binding vote. If that changes this member's epoch or vote, the response is sent only when the change is durable. */
  private void vote(long token, VoteRequest request, QuorumStep step) {
    QuorumVote own = roles.voteStore.vote();
    boolean isNewerEpoch = request.epoch() > own.epoch();
    boolean isRepeatedRequest =
        !isNewerEpoch
            && own.votedFor() == request.candidateId()
            && request.candidateDirectory().equals(own.votedDirectory());
    boolean isVoteAvailable = isNewerEpoch || isRepeatedRequest || own.votedFor() == NO_NODE;
    boolean leaderless = isNewerEpoch || own.leaderId() == NO_NODE;
    boolean granted = isVoteAvailable && leaderless && isUpToDate(request);
    if (!isNewerEpoch && (isRepeatedRequest || !granted)) {
      answer(token, request, ErrorCode.NONE, granted, step);
      return;
    }
    QuorumVote promise;
    if (granted) {
      promise = new QuorumVote(request.epoch(), NO_NODE, request.candidateId(), request.candidateDirectory());
    } else {
      promise = RoleTransitions.inEpoch(request.epoch());
    }
    long standAt = roles.electionDeadline(step);
    if (!granted && roles.state() == UNATTACHED) {
      // Keep the earlier election deadline. Otherwise a candidate whose log is too short could keep
      // postponing the candidacy of a member that can win.
      standAt = Math.min(standAt, roles.deadlineNanos());
    }
    roles.unattached(
        promise, standAt, step, then -> answer(token, request, ErrorCode.NONE, granted, then));
  }

  /**
   * Returns whether the candidate's log is at least as up to date as this member's, which ensures
   * that a leader has all committed records (Raft §5.4.1).
   */
  private boolean isUpToDate(VoteRequest request) {
    LogState log = roles.log();
    return request.lastEpoch() > log.lastEpoch()
        || (request.lastEpoch() == log.lastEpoch() && request.endOffset() >= log.endOffset());
  }

  private void reject(long token, VoteRequest request, ErrorCode error, QuorumStep step) {
    answer(token, request, error, /* granted= */ false, step);
  }

  private void answer(
      long token, VoteRequest request, ErrorCode error, boolean granted, QuorumStep step) {
    step.add(
        new QuorumEffect.AnswerVote(
            token,
            new VoteResponse(
                error, me.self(), roles.epoch(), roles.leaderId(), granted, request.preVote())));
  }

  /**
   * Counts a vote or pre-vote. A response from a member other than the voter that was asked is
   * ignored. That member may still trust a dead leader, and following its response could keep this
   * member from ever standing for election.
   */
  void voteAnswered(VoteResponse response, QuorumStep step) {
    boolean asked =
        response.preVote()
            ? roles.state() == PROSPECTIVE
            : roles.state() == CANDIDATE && response.epoch() >= roles.epoch();
    boolean stands = roles.state() == PROSPECTIVE || roles.state() == CANDIDATE;
    if (!asked && stands && response.granted() && !response.preVote()) {
      roles.voteWasLate();
    }
    if (!asked || response.error() == ErrorCode.INCONSISTENT_VOTER_SET) {
      return;
    }
    VoteTally tally = roles.requireTally();
    if (!tally.answered(response.voter())) {
      return;
    }
    if (!response.granted() && observeEpoch(response.epoch(), response.leaderId(), step)) {
      // The voter knows a leader or a newer epoch, so this election is over.
      return;
    }
    if (response.granted() && response.epoch() <= roles.epoch()) {
      tally.grant(response.voter());
    }
    // This member has a higher epoch than the live leader, so it cannot follow that leader. It
    // must force the quorum into a newer epoch.
    boolean stranded =
        !response.granted() && response.leaderId() != NO_NODE && response.epoch() < roles.epoch();
    if (roles.state() == PROSPECTIVE && (stranded || tally.isWon())) {
      roles.candidate(step);
    } else if (roles.state() == CANDIDATE && tally.isWon()) {
      roles.lead(step);
    }
  }

  /** Adopts the epoch and leader that a message names if they are new to this member, and returns whether it did so. An observer ignores epochs without a leader. Such an epoch may belong to a single voter that never gets a majority, and would separate the observer from the real leader. */
  boolean observeEpoch(int epoch, int leader, QuorumStep step) {
    boolean known = leader != NO_NODE && leader != me.self();
    if (roles.state() == FORMING || epoch < roles.epoch() || !roles.isReachable(epoch, step)) {
      return false;
    }
    if (epoch > roles.epoch()) {
      boolean stands = roles.mayBeElected();
      if (known) {
        roles.follow(epoch, leader, step);
      } else if (stands) {
        roles.unattached(
            RoleTransitions.inEpoch(epoch), roles.electionDeadline(step), step, then -> {});
      }
      return known || stands;
    }
    boolean seeking =
        roles.state() == UNATTACHED || roles.state() == PROSPECTIVE || roles.state() == CANDIDATE;
    if (known && seeking) {
      roles.follow(epoch, leader, step);
      return true;
    }
    return false;
  }

  /**
   * Makes a leader of an older epoch stand for election again. This member can never follow it, and
   * a removed voter cannot start a newer epoch itself.
   */
  void endOlderEpoch(HelloResponse response, QuorumStep step) {
    if (response.epoch() >= roles.epoch()
        || roles.leaderId() != NO_NODE
        || EpochLimits.isDamaged(roles.log())) {
      return;
    }
    for (Voter voter : response.voters()) {
      if (voter.id() == response.leaderId() && voter.id() != me.self()) {
        step.add(
            new QuorumEffect.SendEnd(
                voter.id(),
                new EndQuorumEpoch(
                    roles.epoch(),
                    NO_NODE,
                    voter.directoryId(),
                    List.of(voter.id()),
                    ResignationCause.OUTDATED_EPOCH)));
      }
    }
  }

  /** Follows a newly elected leader, unless its announcement is outdated or is addressed to an earlier data directory of this node. */
  void beginArrived(BeginQuorumEpoch message, QuorumStep step) {
    if (me.directoryId().equals(message.voterDirectory())) {
      observeEpoch(message.epoch(), message.leaderId(), step);
    }
  }

  /**
   * Handles a leader's resignation. Its preferred successor stands for election at once, and each
   * further successor waits longer, to avoid a split vote.
   */
  void endArrived(EndQuorumEpoch message, QuorumStep step) {
    if (roles.state() == FORMING
        || !me.directoryId().equals(message.voterDirectory())
        || message.epoch() < roles.epoch()
        || !roles.isReachable(message.epoch(), step)) {
      return;
    }
    // A member that ends an outdated epoch sends this message to the leader, and names no leader.
    int resigned = message.leaderId() == NO_NODE ? me.self() : message.leaderId();
    if (roles.state() != LEADER || message.epoch() > roles.epoch()) {
      roles.reasons.leaderResigned(resigned, message.cause());
    }
    int turn = message.successors().indexOf(me.self());
    long standAt =
        turn < 0
            ? roles.electionDeadline(step)
            : step.now() + turn * settings.electionTimeoutNanos() / 2;
    if (message.epoch() > roles.epoch() && roles.mayBeElected()) {
      roles.unattached(RoleTransitions.inEpoch(message.epoch()), standAt, step, then -> {});
    } else if (roles.state() == FOLLOWER && roles.requireFollowerRole().leader() == message.leaderId()) {
      roles.requireFollowerRole().suspect(standAt);
    }
  }

  /**
   * Handles a report that a voter's process has died. If that voter is the leader, this member
   * starts a pre-vote early, which also guards against a false report.
   */
  void suspected(int voter, QuorumStep step) {
    if (roles.leaderRole() != null) {
      roles.leaderRole().suspected(voter);
    } else if (roles.state() == FOLLOWER && roles.requireFollowerRole().leader() == voter) {
      roles.reasons.leaderLost(new ElectionReason.ConnectionRefused(voter));
      long spread = settings.electionTimeoutNanos() / SUSPICION_SPREAD;
      roles.requireFollowerRole().suspect(step.now() + roles.voters().turnOf(me.self(), spread, step));
    }
  }
}
