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
 * Validates requests to add or remove a voter on the controller quorum's leader, and answers them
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

  /** The request that waits until its record is committed; −1 for none. */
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

  private record Rejection(ErrorCode error, String message) {
    private static final Rejection NONE = new Rejection(ErrorCode.NONE, "");
  }

  VoterSet voters() {
    return voters;
  }

  /** Returns whether the record with the current voters is committed. */
  boolean isCommitted() {
    return core.highWatermark() > offset;
  }

  /**
   * Returns the new voters if the change is allowed now. Otherwise answers the request and returns
   * null.
   */
  VoterSet next(long requester, VoterChange change, QuorumStep step) {
    List<Voter> next = new ArrayList<>(voters.list());
    Rejection refusal;
    if (core.highWatermark() <= core.epochStart() || !isCommitted()) {
      refusal =
          new Rejection(
              ErrorCode.REQUEST_TIMED_OUT,
              "the last voter change, or the leader's epoch, is not committed yet; try again");
    } else if (change instanceof VoterChange.Add add) {
      if (voters.contains(add.voter().id(), add.voter().directoryId())) {
        answer(requester, Rejection.NONE, step);
        return null;
      }
      next.add(add.voter());
      refusal = checkNewcomer(add.voter(), step.now());
    } else if (change instanceof VoterChange.Remove remove) {
      next.removeIf(voter -> voter.id() == remove.id());
      refusal = checkRemoval(remove.id(), next);
    } else {
      throw new IllegalArgumentException("unknown change of the voters: " + change);
    }
    if (refusal == Rejection.NONE) {
      refusal = checkMajority(next, step.now());
    }
    if (refusal != Rejection.NONE) {
      answer(requester, refusal, step);
      return null;
    }
    return new VoterSet(next);
  }

  /**
   * A new voter must have caught up first. Otherwise it would increase the required majority
   * without contributing to it.
   */
  private Rejection checkNewcomer(Voter newcomer, long now) {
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
    return caughtUp
        ? Rejection.NONE
        : new Rejection(
            ErrorCode.REQUEST_TIMED_OUT,
            "broker %s has not caught up with offset %s yet; try again"
                .formatted(newcomer.id(), core.highWatermark()));
  }

  private Rejection checkRemoval(int id, List<Voter> next) {
    if (!voters.contains(id)) {
      return new Rejection(ErrorCode.VOTER_NOT_FOUND, "broker %s is not a voter".formatted(id));
    }
    return next.isEmpty()
        ? new Rejection(
            ErrorCode.INVALID_REQUEST,
            "broker %s is the last voter and cannot be removed".formatted(id))
        : Rejection.NONE;
  }

  /**
   * The new voters must commit the change themselves. Without a live majority of them, no record
   * could be committed anymore, and no later change could repair that. etcd calls this check strict
   * reconfiguration.
   */
  private Rejection checkMajority(List<Voter> next, long now) {
    // Excludes the new voter, which has just fetched, and the leader itself.
    List<Voter> silent =
        next.stream()
            .filter(voters.without(core.self())::contains)
            .filter(voter -> liveness.isSilent(voter.id(), now))
            .toList();
    int needed = new VoterSet(next).majority();
    if (next.size() - silent.size() >= needed) {
      return Rejection.NONE;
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

  /** The change is in the log and is valid from now on. */
  void appended(VoterSet next, long at, long requester) {
    voters = next;
    offset = at;
    token = requester;
  }

  void advanced(QuorumStep step) {
    if (token >= 0 && isCommitted()) {
      answer(token, Rejection.NONE, step);
      token = -1;
    }
  }

  void end(QuorumStep step) {
    if (token >= 0) {
      answer(
          token,
          new Rejection(
              ErrorCode.NOT_CONTROLLER,
              "this node lost the leadership, and it is unknown whether the voters have changed; check and try again"),
          step);
    }
  }

  private static void answer(long requester, Rejection refusal, QuorumStep step) {
    step.add(new QuorumEffect.AnswerVoterChange(requester, refusal.error(), refusal.message()));
  }
}
