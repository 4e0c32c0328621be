package io.tidemark.internal.quorum;

import static io.tidemark.internal.invariant.Invariant.LEADER_NEEDS_MAJORITY_OF_VOTES;
import static io.tidemark.internal.invariant.Invariant.ONE_VOTE_PER_EPOCH;
import static io.tidemark.internal.invariant.Invariant.QUORUM_EPOCH_NEVER_DECREASES;
import static io.tidemark.internal.invariant.Invariant.VOTE_IS_DURABLE_BEFORE_IT_IS_SENT;
import static io.tidemark.internal.invariant.Invariant.VOTE_NEEDS_UP_TO_DATE_LOG;
import static java.util.Objects.requireNonNull;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent.QuorumVote;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteRequest;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteResponse;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumMember;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Checks a quorum member's part in elections, so that a bug cannot produce two leaders in one
 * epoch, or a leader that lacks committed records (Raft §5.2 and §5.4.1). It compares the messages
 * that the member sends with the member's disk, and counts the received votes by itself.
 */
final class ElectionInvariants {
  /** A request for this member's vote, with the member's state when the request was processed. */
  private record Candidacy(VoteRequest request, QuorumVote vote, int lastEpoch, long endOffset) {}

  private final QuorumMember member;

  /** The members that have voted for this member in the current epoch. */
  private final Set<Integer> supporters = new HashSet<>();

  private QuorumVote previousVote = QuorumVote.NONE;
  private boolean wasLeader;

  /**
   * The latest vote request, or null before the first. Further requests are queued until the
   * response to this one is sent.
   */
  private @Nullable Candidacy candidacy;

  ElectionInvariants(QuorumMember member) {
    this.member = member;
  }

  /** Records the vote requests and the granted votes among the inputs, for the later checks. */
  void observe(QuorumInput input, LogState log) {
    if (input instanceof QuorumInput.LogRecovered) {
      // A failed write may have lost the latest vote, so only the disk counts.
      previousVote = log.vote();
      supporters.clear();
    }
    if (input instanceof QuorumInput.VoteRequestReceived arrived) {
      // An append in flight may extend the log before the response, but is never acknowledged.
      candidacy = new Candidacy(arrived.request(), previousVote, log.lastEpoch(), log.endOffset());
    }
    if (input instanceof QuorumInput.VoteResponseReceived received) {
      VoteResponse response = received.response();
      if (response.granted() && !response.preVote() && response.epoch() == previousVote.epoch()) {
        supporters.add(response.voter());
      }
    }
  }

  /**
   * Checks that the epoch has not decreased, that the vote has not changed within an epoch, and
   * that a new leader was elected by a majority.
   */
  void checkState(QuorumVote vote, boolean isLeader, LogState log) {
    QUORUM_EPOCH_NEVER_DECREASES.check(
        vote.epoch() >= previousVote.epoch(), "from %s to %s", previousVote, vote);
    if (vote.epoch() > previousVote.epoch()) {
      supporters.clear();
    } else if (previousVote.votedFor() != RoleTransitions.NO_NODE) {
      ONE_VOTE_PER_EPOCH.check(
          isVoteFor(vote, previousVote.votedFor(), previousVote.votedDirectory()),
          "%s is replaced by %s",
          previousVote,
          vote);
    }
    if (isLeader && !wasLeader) {
      long votes = log.voters().stream().filter(this::hasVotedForMe).count();
      LEADER_NEEDS_MAJORITY_OF_VOTES.check(
          2 * votes > log.voters().size(),
          "%s of %s votes in epoch %s",
          votes,
          log.voters().size(),
          vote.epoch());
    }
    previousVote = vote;
    wasLeader = isLeader;
  }

  /** Checks an outgoing vote or vote request against the durable log. Other effects are ignored. */
  void checkEffect(QuorumEffect effect, LogState log) {
    if (effect instanceof QuorumEffect.RespondToVote respond && respond.response().granted()) {
      checkGrant(
          requireNonNull(candidacy, "a vote is granted only on request"), respond.response(), log);
    }
    if (effect instanceof QuorumEffect.SendVoteRequest send && !send.request().preVote()) {
      VoteRequest request = send.request();
      checkVoteIsDurable(request, log);
      VOTE_NEEDS_UP_TO_DATE_LOG.check(
          request.lastEpoch() == log.lastEpoch() && request.endOffset() == log.endOffset(),
          "sending %s, but the log ends in epoch %s at offset %s",
          request,
          log.lastEpoch(),
          log.endOffset());
    }
  }

  private void checkGrant(Candidacy candidacy, VoteResponse response, LogState log) {
    VoteRequest request = candidacy.request();
    boolean isBehind =
        request.lastEpoch() == candidacy.lastEpoch()
            ? request.endOffset() < candidacy.endOffset()
            : request.lastEpoch() < candidacy.lastEpoch();
    VOTE_NEEDS_UP_TO_DATE_LOG.check(
        !isBehind,
        "granting %s, but this log ends in epoch %s at offset %s",
        request,
        candidacy.lastEpoch(),
        candidacy.endOffset());
    if (response.preVote()) {
      return;
    }
    // The directory that this member has replaced may already have voted in this epoch.
    ONE_VOTE_PER_EPOCH.check(
        member.directoryId().equals(request.voterDirectory()),
        "granting %s with directory %s",
        request,
        member.directoryId());
    QuorumVote before = candidacy.vote();
    ONE_VOTE_PER_EPOCH.check(
        request.epoch() > before.epoch() || before.leaderId() == RoleTransitions.NO_NODE,
        "granting %s, but the epoch already has a leader: %s",
        request,
        before);
    checkVoteIsDurable(request, log);
  }

  private static void checkVoteIsDurable(VoteRequest request, LogState log) {
    QuorumVote stored = log.vote();
    VOTE_IS_DURABLE_BEFORE_IT_IS_SENT.check(
        stored.epoch() == request.epoch()
            && isVoteFor(stored, request.candidateId(), request.candidateDirectory()),
        "voting for %s, but the disk has %s",
        request,
        stored);
  }

  private boolean hasVotedForMe(Voter voter) {
    boolean isMe =
        voter.id() == member.brokerId() && voter.directoryId().equals(member.directoryId());
    return isMe || supporters.contains(voter.id());
  }

  private static boolean isVoteFor(QuorumVote vote, int candidate, @Nullable UUID directory) {
    return vote.votedFor() == candidate && Objects.equals(vote.votedDirectory(), directory);
  }
}
