package io.tidemark.internal.quorum;

import java.util.EnumSet;
import java.util.Map;
import java.util.Set;

/**
 * The Raft roles of a node in the controller quorum, such as follower, candidate and leader,
 * together with its states during startup and after a failure (KIP-595, KIP-996). It also lists the
 * legal transitions, so that a bug causes an exception instead of an unsafe change of role.
 */
enum QuorumState {
  /** The member is reading its log from disk. */
  RECOVERING,
  /** The member's directory is empty, and it is finding out who the voters are. */
  FORMING,
  /** The member knows no leader in its epoch. It may have voted. */
  UNATTACHED,
  /** The member requests pre-votes before it disturbs the other members with an election. */
  PROSPECTIVE,
  /** The member has started a new epoch and requests votes. */
  CANDIDATE,
  LEADER,
  FOLLOWER,
  /** The member was the leader of this epoch, and cannot lead it again. */
  RESIGNED,
  /** The member's log has failed, so it takes no part until the log is recovered. */
  FAILED,
  /**
   * The member has stopped permanently, because following the leader would have discarded committed
   * records.
   */
  STOPPED;

  private static final Map<QuorumState, Set<QuorumState>> LEGAL_TRANSITIONS =
      Map.of(
          RECOVERING, EnumSet.of(FORMING, UNATTACHED, FOLLOWER, RESIGNED, FAILED, STOPPED),
          FORMING, EnumSet.of(UNATTACHED, FAILED, STOPPED),
          UNATTACHED, EnumSet.of(UNATTACHED, PROSPECTIVE, FOLLOWER, FAILED, STOPPED),
          PROSPECTIVE, EnumSet.of(UNATTACHED, PROSPECTIVE, CANDIDATE, FOLLOWER, FAILED, STOPPED),
          CANDIDATE, EnumSet.of(UNATTACHED, PROSPECTIVE, LEADER, FOLLOWER, FAILED, STOPPED),
          LEADER, EnumSet.of(UNATTACHED, FOLLOWER, RESIGNED, FAILED, STOPPED),
          FOLLOWER, EnumSet.of(UNATTACHED, PROSPECTIVE, FOLLOWER, FAILED, STOPPED),
          RESIGNED, EnumSet.of(UNATTACHED, FOLLOWER, FAILED, STOPPED),
          FAILED, EnumSet.of(RECOVERING, FAILED),
          STOPPED, EnumSet.noneOf(QuorumState.class));

  /**
   * Checks that this state may be followed by {@code next}, and returns {@code next}.
   *
   * @throws IllegalStateException when the protocol does not allow this transition
   */
  QuorumState transitionTo(QuorumState next) {
    if (!LEGAL_TRANSITIONS.getOrDefault(this, Set.of()).contains(next)) {
      throw new IllegalStateException(
          "illegal state change of a quorum member from " + this + " to " + next);
    }
    return next;
  }
}
