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
  private static final int STAGGER_DIVISOR = 5;

  private final QuorumMember member;
  private final QuorumSettings settings;
  private final RoleTransitions roles;

  ElectionMessageHandler(QuorumMember member, QuorumSettings settings, RoleTransitions roles) {
    this.member = member;
    this.settings = settings;
    this.roles = roles;
  }

  /**
   * Handles a request for a vote or pre-vote, with the checks in the order of
   * docs/internals/protocol.md. A pre-vote does not change this member's election state.
   */
  void handleVoteRequest(long token, VoteRequest request, QuorumStep step) {
    if (!isAddressedToMe(request)) {
      reject(token, request, ErrorCode.INCONSISTENT_VOTER_SET, step);
    } else if (!roles.checkEpochPlausible(request.epoch(), step)
        || EpochLimits.isDamaged(roles.log())) {
      reject(token, request, ErrorCode.INVALID_REQUEST, step);
    } else if (request.epoch() < roles.epoch()) {
      reject(token, request, ErrorCode.FENCED_LEADER_EPOCH, step);
    } else if (request.preVote()) {
      // Deny the pre-vote while the leader works, so that one member with a bad connection cannot
      // force an election.
      boolean hasLiveLeader =
          roles.state() == LEADER
              || (roles.state() == FOLLOWER && roles.requireFollowerRole().hasLiveLeader());
      respond(
          token, request, ErrorCode.NONE, !hasLiveLeader && isCandidateLogUpToDate(request), step);
    } else {
      decideVote(token, request, step);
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
        && request.voter() == member.brokerId()
        && member.directoryId().equals(request.voterDirectory());
  }

  /**
   * Grants or denies a binding vote. If that changes this member's epoch or vote, the response is
   * sent only when the change is durable.
   */
  private void decideVote(long token, VoteRequest request, QuorumStep step) {
    QuorumVote currentVote = roles.voteStore.vote();
    boolean isNewerEpoch = request.epoch() > currentVote.epoch();
    boolean isRepeatedRequest =
        !isNewerEpoch
            && currentVote.votedFor() == request.candidateId()
            && request.candidateDirectory().equals(currentVote.votedDirectory());
    boolean isVoteAvailable =
        isNewerEpoch || isRepeatedRequest || currentVote.votedFor() == NO_NODE;
    boolean leaderless = isNewerEpoch || currentVote.leaderId() == NO_NODE;
    boolean granted = isVoteAvailable && leaderless && isCandidateLogUpToDate(request);
    if (!isNewerEpoch && (isRepeatedRequest || !granted)) {
      respond(token, request, ErrorCode.NONE, granted, step);
      return;
    }
    QuorumVote newVote;
    if (granted) {
      newVote =
          new QuorumVote(
              request.epoch(), NO_NODE, request.candidateId(), request.candidateDirectory());
    } else {
      newVote = RoleTransitions.noVoteInEpoch(request.epoch());
    }
    long electionDeadlineNanos = roles.electionDeadline(step);
    if (!granted && roles.state() == UNATTACHED) {
      // Keep the earlier election deadline. Otherwise a candidate whose log is too short could keep
      // postponing the candidacy of a member that can win.
      electionDeadlineNanos = Math.min(electionDeadlineNanos, roles.deadlineNanos());
    }
    roles.becomeUnattached(
        newVote,
        electionDeadlineNanos,
        step,
        durableStep -> respond(token, request, ErrorCode.NONE, granted, durableStep));
  }

  /**
   * Returns whether the candidate's log is at least as up to date as this member's, which ensures
   * that a leader has all committed records (Raft §5.4.1).
   */
  private boolean isCandidateLogUpToDate(VoteRequest request) {
    LogState log = roles.log();
    return request.lastEpoch() > log.lastEpoch()
        || (request.lastEpoch() == log.lastEpoch() && request.endOffset() >= log.endOffset());
  }

  private void reject(long token, VoteRequest request, ErrorCode error, QuorumStep step) {
    respond(token, request, error, /* granted= */ false, step);
  }

  private void respond(
      long token, VoteRequest request, ErrorCode error, boolean granted, QuorumStep step) {
    step.add(
        new QuorumEffect.RespondToVote(
            token,
            new VoteResponse(
                error,
                member.brokerId(),
                roles.epoch(),
                roles.leaderId(),
                granted,
                request.preVote())));
  }

  /**
   * Counts a vote or pre-vote. A response from a member other than the voter that was asked is
   * ignored. That member may still trust a dead leader, and following its response could keep this
   * member from ever standing for election.
   */
  void handleVoteResponse(VoteResponse response, QuorumStep step) {
    boolean isForCurrentElection =
        response.preVote()
            ? roles.state() == PROSPECTIVE
            : roles.state() == CANDIDATE && response.epoch() >= roles.epoch();
    boolean isCampaigning = roles.state() == PROSPECTIVE || roles.state() == CANDIDATE;
    if (!isForCurrentElection && isCampaigning && response.granted() && !response.preVote()) {
      roles.recordLateVote();
    }
    if (!isForCurrentElection || response.error() == ErrorCode.INCONSISTENT_VOTER_SET) {
      return;
    }
    VoteTally tally = roles.requireTally();
    if (!tally.recordResponse(response.voter())) {
      return;
    }
    if (!response.granted() && maybeAdoptEpoch(response.epoch(), response.leaderId(), step)) {
      // The voter knows a leader or a newer epoch, so this election is over.
      return;
    }
    if (response.granted() && response.epoch() <= roles.epoch()) {
      tally.recordGrantedVote(response.voter());
    }
    // This member has a higher epoch than the live leader, so it cannot follow that leader. It
    // must force the quorum into a newer epoch.
    boolean isAheadOfLeader =
        !response.granted() && response.leaderId() != NO_NODE && response.epoch() < roles.epoch();
    if (roles.state() == PROSPECTIVE && (isAheadOfLeader || tally.isWon())) {
      roles.becomeCandidate(step);
    } else if (roles.state() == CANDIDATE && tally.isWon()) {
      roles.becomeLeader(step);
    }
  }

  /**
   * Adopts the epoch and leader that a message names if they are new to this member, and returns
   * whether it did so. An observer ignores epochs without a leader. Such an epoch may belong to a
   * single voter that never gets a majority, and would separate the observer from the real leader.
   */
  boolean maybeAdoptEpoch(int epoch, int leader, QuorumStep step) {
    boolean namesOtherLeader = leader != NO_NODE && leader != member.brokerId();
    if (roles.state() == FORMING
        || epoch < roles.epoch()
        || !roles.checkEpochPlausible(epoch, step)) {
      return false;
    }
    if (epoch > roles.epoch()) {
      boolean mayBeElected = roles.mayBeElected();
      if (namesOtherLeader) {
        roles.becomeFollower(epoch, leader, step);
      } else if (mayBeElected) {
        roles.becomeUnattached(
            RoleTransitions.noVoteInEpoch(epoch),
            roles.electionDeadline(step),
            step,
            durableStep -> {});
      }
      return namesOtherLeader || mayBeElected;
    }
    boolean isLeaderless =
        roles.state() == UNATTACHED || roles.state() == PROSPECTIVE || roles.state() == CANDIDATE;
    if (namesOtherLeader && isLeaderless) {
      roles.becomeFollower(epoch, leader, step);
      return true;
    }
    return false;
  }

  /**
   * Makes a leader of an older epoch stand for election again. This member can never follow it, and
   * a removed voter cannot start a newer epoch itself.
   */
  void maybeEndOlderEpoch(HelloResponse response, QuorumStep step) {
    if (response.epoch() >= roles.epoch()
        || roles.leaderId() != NO_NODE
        || EpochLimits.isDamaged(roles.log())) {
      return;
    }
    for (Voter voter : response.voters()) {
      if (voter.id() == response.leaderId() && voter.id() != member.brokerId()) {
        step.add(
            new QuorumEffect.SendEndEpoch(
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

  /**
   * Follows a newly elected leader, unless its announcement is outdated or is addressed to an
   * earlier data directory of this node.
   */
  void handleBeginQuorumEpoch(BeginQuorumEpoch message, QuorumStep step) {
    if (member.directoryId().equals(message.voterDirectory())) {
      maybeAdoptEpoch(message.epoch(), message.leaderId(), step);
    }
  }

  /**
   * Handles a leader's resignation. Its preferred successor stands for election at once, and each
   * further successor waits longer, to avoid a split vote.
   */
  void handleEndQuorumEpoch(EndQuorumEpoch message, QuorumStep step) {
    if (roles.state() == FORMING
        || !member.directoryId().equals(message.voterDirectory())
        || message.epoch() < roles.epoch()
        || !roles.checkEpochPlausible(message.epoch(), step)) {
      return;
    }
    // A member that ends an outdated epoch sends this message to the leader, and names no leader.
    int resignedLeaderId = message.leaderId() == NO_NODE ? member.brokerId() : message.leaderId();
    if (roles.state() != LEADER || message.epoch() > roles.epoch()) {
      roles.electionReasons.recordResignation(resignedLeaderId, message.cause());
    }
    int successorRank = message.successors().indexOf(member.brokerId());
    long electionDeadlineNanos =
        successorRank < 0
            ? roles.electionDeadline(step)
            : step.now() + successorRank * settings.electionTimeoutNanos() / 2;
    if (message.epoch() > roles.epoch() && roles.mayBeElected()) {
      roles.becomeUnattached(
          RoleTransitions.noVoteInEpoch(message.epoch()),
          electionDeadlineNanos,
          step,
          durableStep -> {});
    } else if (roles.state() == FOLLOWER
        && roles.requireFollowerRole().leaderId() == message.leaderId()) {
      roles.requireFollowerRole().suspectLeader(electionDeadlineNanos);
    }
  }

  /**
   * Handles a report that a voter's process has died. If that voter is the leader, this member
   * starts a pre-vote early, which also guards against a false report.
   */
  void handleVoterSuspected(int voter, QuorumStep step) {
    if (roles.leaderRole() != null) {
      roles.leaderRole().suspectVoter(voter);
    } else if (roles.state() == FOLLOWER && roles.requireFollowerRole().leaderId() == voter) {
      roles.electionReasons.recordLeaderLost(new ElectionReason.ConnectionRefused(voter));
      long staggerRangeNanos = settings.electionTimeoutNanos() / STAGGER_DIVISOR;
      roles
          .requireFollowerRole()
          .suspectLeader(
              step.now()
                  + roles.voters().electionDelayNanos(member.brokerId(), staggerRangeNanos, step));
    }
  }
}
