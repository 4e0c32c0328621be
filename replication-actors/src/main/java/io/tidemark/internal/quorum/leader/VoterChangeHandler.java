package io.tidemark.internal.quorum.leader;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.quorum.model.QuorumStep;
import io.tidemark.internal.quorum.model.VoterChange;
import io.tidemark.internal.quorum.model.VoterSet;
import io.tidemark.internal.replication.leader.FollowerProgress;
import io.tidemark.internal.replication.leader.LeaderCore;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Validates requests to add or remove a voter on the controller quorum's leader, and responds to them
 * once the change is committed (KIP-853). It rejects changes that would leave the quorum without a
 * live majority.
 *
 * <p>Invariant: a change adds or removes one voter, and begins only after the previous change is
 * committed. Any majority of the old voters therefore overlaps with any majority of the new voters,
 * so the two sets cannot elect different leaders.
 */
final class VoterChangeHandler {
  private final LeaderCore core;
  private final QuorumSettings settings;
  private final VoterLivenessTracker liveness;
  private VoterSet voters;

  /** Offset of the record with the current voters. */
  private long offset;

  /** The token of the request that waits for that record's commit, or −1 if there is none. */
  private long token = -1;

  VoterChangeHandler(
      LeaderCore core,
      QuorumSettings settings,
      VoterLivenessTracker liveness,
      VoterSet voters,
      long offset) {
    this.core = core;
    this.settings = settings;
    this.liveness = liveness;
    this.voters = voters;
    this.offset = offset;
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
    return core.highWatermark() > offset;
  }

  /** Decides whether the voters can be changed now, without changing them. */
  ChangeDecision next(VoterChange change, long now) {
    // Until the epoch's first record is committed, an earlier leader's change may still compete
    // with this one.
    if (core.highWatermark() <= core.epochStart() || !isCommitted()) {
      return new Rejection(
              ErrorCode.REQUEST_TIMED_OUT,
              "the last voter change, or the leader's epoch, is not committed yet; try again");
    }
    if (change instanceof VoterChange.Add add) {
      return checkNewcomer(add.voter(), now);
    } else if (change instanceof VoterChange.Remove remove) {
      return checkRemoval(remove.id(), now);
    } else {
      throw new IllegalArgumentException("unknown change of the voters: " + change);
    }
  }

  /**
   * Decides whether an observer can become a voter. It must have caught up first. Otherwise it would increase the required majority
   * without contributing to it.
   */
  private ChangeDecision checkNewcomer(Voter newcomer, long now) {
    if (voters.contains(newcomer.id(), newcomer.directoryId())) {
      return new AlreadyApplied();
    }
    if (voters.contains(newcomer.id())) {
      return new Rejection(
          ErrorCode.DUPLICATE_VOTER,
          "broker %s is already a voter with another directory; remove that voter first"
              .formatted(newcomer.id()));
    }
    FollowerProgress progress = core.followers().get(newcomer.id());
    boolean caughtUp =
        progress != null
            && newcomer.directoryId().equals(progress.directoryId())
            && progress.endOffset() >= core.highWatermark()
            && progress.hasFetchedWithin(settings.fetchTimeoutNanos(), now);
    if (!caughtUp) {
      return new Rejection(
            ErrorCode.REQUEST_TIMED_OUT,
            "broker %s has not caught up with offset %s yet; try again"
                .formatted(newcomer.id(), core.highWatermark()));
    }
    List<Voter> next = new ArrayList<>(voters.list());
    next.add(newcomer);
    return checkMajority(next, now);
  }

  private ChangeDecision checkRemoval(int id, long now) {
    if (!voters.contains(id)) {
      return new Rejection(ErrorCode.VOTER_NOT_FOUND, "broker %s is not a voter".formatted(id));
    }
    List<Voter> next = voters.without(id);
    if (next.isEmpty()) {
      return new Rejection(
            ErrorCode.INVALID_REQUEST,
            "broker %s is the last voter and cannot be removed".formatted(id));
    }
    return checkMajority(next, now);
  }

  /**
   * Accepts the new voters only if a majority of them is alive, because they must commit the change themselves. Otherwise no record
   * could be committed anymore, and no later change could repair that. etcd calls this check strict
   * reconfiguration.
   */
  private ChangeDecision checkMajority(List<Voter> next, long now) {
    // Excludes the new voter, which has just fetched, and the leader itself.
    List<Voter> silent =
        next.stream()
            .filter(voters.without(core.self())::contains)
            .filter(voter -> liveness.isSilent(voter.id(), now))
            .toList();
    int needed = new VoterSet(next).majority();
    if (next.size() - silent.size() >= needed) {
      return new Accepted(new VoterSet(next));
    }
    boolean gone = silent.stream().allMatch(voter -> liveness.isGone(voter.id(), now));
    String names =
        silent.stream()
            .map(voter -> "broker %s at %s".formatted(voter.id(), voter.address()))
            .collect(Collectors.joining(", "));
    return new Rejection(
        gone ? ErrorCode.INVALID_REQUEST : ErrorCode.REQUEST_TIMED_OUT,
        ("this change would stop the controller quorum: %s of the %s remaining voters must run, but"
                + " these do not answer: %s. Start them, or remove them first")
            .formatted(needed, next.size(), names));
  }

  /** Switches to the voters that the leader appends at this offset, and remembers the request that waits for their commit. */
  void appended(VoterSet next, long at, long requester) {
    voters = next;
    offset = at;
    token = requester;
  }

  /** Responds to the waiting request if its change is now committed. */
  void advanced(QuorumStep step) {
    if (token >= 0 && isCommitted()) {
      step.add(QuorumEffect.AnswerVoterChange.success(token));
      token = -1;
    }
  }

  /** Tells the waiting request, if there is one, that its outcome is unknown because the leadership has ended. */
  void end(QuorumStep step) {
    if (token >= 0) {
      step.add(new QuorumEffect.AnswerVoterChange(token,
              ErrorCode.NOT_CONTROLLER,
              "this node lost the leadership, and it is unknown whether the voters have changed; check and try again"));
    }
  }

  
}
