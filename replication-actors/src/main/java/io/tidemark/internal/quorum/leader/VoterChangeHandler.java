package io.tidemark.internal.quorum.leader;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumStep;
import io.tidemark.internal.quorum.model.VoterChange;
import io.tidemark.internal.quorum.model.VoterSet;
import io.tidemark.internal.replication.leader.FollowerProgress;
import io.tidemark.internal.replication.leader.LeaderCore;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Validates requests to add or remove a voter on the controller quorum's leader, and responds to
 * them once the change is committed (KIP-853). It rejects changes that would leave the quorum
 * without a live majority.
 *
 * <p>Invariant: a change adds or removes one voter, and begins only after the previous change is
 * committed. Any majority of the old voters therefore overlaps with any majority of the new voters,
 * so the two sets cannot elect different leaders.
 */
final class VoterChangeHandler {
  private final LeaderCore core;
  private final VoterLivenessTracker liveness;
  private VoterSet voters;

  /** Offset of the record with the current voters. */
  private long votersOffset;

  /** The token of the request that waits for that record's commit, or −1 if there is none. */
  private long pendingToken = -1;

  VoterChangeHandler(
      LeaderCore core, VoterLivenessTracker liveness, VoterSet voters, long votersOffset) {
    this.core = core;
    this.liveness = liveness;
    this.voters = voters;
    this.votersOffset = votersOffset;
  }

  /** What the leader does about a request to change the voters. */
  sealed interface ChangeDecision {}

  /** The leader appends these voters to the log, and responds when they are committed. */
  record Accepted(VoterSet voters) implements ChangeDecision {}

  /** The request repeats a committed change, so it succeeds without a new record. */
  record AlreadyApplied() implements ChangeDecision {}

  record Rejection(ErrorCode error, String message) implements ChangeDecision {}

  VoterSet voters() {
    return voters;
  }

  /** Returns whether the record with the current voters is committed. */
  boolean isCommitted() {
    return core.highWatermark() > votersOffset;
  }

  /** Decides whether the voters can be changed now, without changing them. */
  ChangeDecision decide(VoterChange change, long nowNanos) {
    // Until the epoch's first record is committed, an earlier leader's change may still compete
    // with this one.
    if (core.highWatermark() <= core.epochStartOffset() || !isCommitted()) {
      return new Rejection(
          ErrorCode.REQUEST_TIMED_OUT,
          "the last voter change, or the leader's epoch, is not committed yet; try again");
    }
    if (change instanceof VoterChange.Add add) {
      return checkAddition(add.voter(), nowNanos);
    } else if (change instanceof VoterChange.Remove remove) {
      return checkRemoval(remove.id(), nowNanos);
    } else {
      throw new IllegalArgumentException("unknown change of the voters: " + change);
    }
  }

  /**
   * Decides whether an observer can become a voter. It must have caught up first. Otherwise it
   * would increase the required majority without contributing to it.
   */
  private ChangeDecision checkAddition(Voter newVoter, long nowNanos) {
    if (voters.contains(newVoter.id(), newVoter.directoryId())) {
      return new AlreadyApplied();
    }
    if (voters.contains(newVoter.id())) {
      return new Rejection(
          ErrorCode.DUPLICATE_VOTER,
          "broker %s is already a voter with another directory; remove that voter first"
              .formatted(newVoter.id()));
    }
    if (voters.list().size() >= VoterSet.MAX_VOTERS) {
      return new Rejection(
          ErrorCode.INVALID_REQUEST,
          "broker %s cannot become a voter, because the quorum already has the maximum of %s"
              .formatted(newVoter.id(), VoterSet.MAX_VOTERS));
    }
    FollowerProgress progress = core.followers().get(newVoter.id());
    boolean caughtUp =
        progress != null
            && newVoter.directoryId().equals(progress.directoryId())
            && progress.endOffset() >= core.highWatermark()
            && liveness.isKnownToBeAlive(newVoter.id(), nowNanos);
    if (!caughtUp) {
      return new Rejection(
          ErrorCode.REQUEST_TIMED_OUT,
          "broker %s has not caught up with offset %s yet; try again"
              .formatted(newVoter.id(), core.highWatermark()));
    }
    List<Voter> newVoters = new ArrayList<>(voters.list());
    newVoters.add(newVoter);
    return checkMajority(newVoters, nowNanos);
  }

  private ChangeDecision checkRemoval(int id, long nowNanos) {
    if (!voters.contains(id)) {
      return new Rejection(ErrorCode.VOTER_NOT_FOUND, "broker %s is not a voter".formatted(id));
    }
    List<Voter> newVoters = voters.without(id);
    if (newVoters.isEmpty()) {
      return new Rejection(
          ErrorCode.INVALID_REQUEST,
          "broker %s is the last voter and cannot be removed".formatted(id));
    }
    return checkMajority(newVoters, nowNanos);
  }

  /**
   * Accepts the new voters only if a majority of them is alive, because they must commit the change
   * themselves. Otherwise no record could be committed anymore, and no later change could repair
   * that. etcd calls this check strict reconfiguration.
   */
  private ChangeDecision checkMajority(List<Voter> newVoters, long nowNanos) {
    List<Voter> silent =
        newVoters.stream()
            .filter(voter -> voter.id() != core.self())
            .filter(voter -> !liveness.isKnownToBeAlive(voter.id(), nowNanos))
            .toList();
    int needed = new VoterSet(newVoters).majority();
    if (newVoters.size() - silent.size() >= needed) {
      return new Accepted(new VoterSet(newVoters));
    }
    boolean allAreDown =
        silent.stream().allMatch(voter -> liveness.isProbablyDown(voter.id(), nowNanos));
    String names =
        silent.stream()
            .map(voter -> "broker %s at %s".formatted(voter.id(), voter.address()))
            .collect(Collectors.joining(", "));
    return new Rejection(
        allAreDown ? ErrorCode.INVALID_REQUEST : ErrorCode.REQUEST_TIMED_OUT,
        ("this change would stop the controller quorum: %s of the %s remaining voters must run, but"
                + " these do not answer: %s. Start them, or remove them first")
            .formatted(needed, newVoters.size(), names));
  }

  /**
   * Switches to the voters that the leader appends at this offset, and remembers the request that
   * waits for their commit.
   */
  void recordAppended(VoterSet newVoters, long recordOffset, long requestToken) {
    voters = newVoters;
    votersOffset = recordOffset;
    pendingToken = requestToken;
  }

  /** Responds to the waiting request if its change is now committed. */
  void maybeComplete(QuorumStep step) {
    if (pendingToken >= 0 && isCommitted()) {
      step.add(QuorumEffect.RespondToVoterChange.success(pendingToken));
      pendingToken = -1;
    }
  }

  /**
   * Tells the waiting request, if there is one, that its outcome is unknown because the leadership
   * has ended.
   */
  void failPendingRequest(QuorumStep step) {
    if (pendingToken >= 0) {
      step.add(
          new QuorumEffect.RespondToVoterChange(
              pendingToken,
              ErrorCode.NOT_CONTROLLER,
              "this node lost the leadership, and it is unknown whether the voters have changed; check and try again"));
    }
  }
}
