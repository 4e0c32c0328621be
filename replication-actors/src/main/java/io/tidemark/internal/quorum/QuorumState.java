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
  /** Reading its log. */
  RECOVERING,
  /** Looking for the voters. */
  FORMING,
  /** In an epoch without a known leader; it may have voted. */
  UNATTACHED,
  /** Asking for pre-votes, before it disturbs the other members with an election. */
  PROSPECTIVE,
  /** Standing for election. */
  CANDIDATE,
  LEADER,
  FOLLOWER,
  /** Was the leader of this epoch, and cannot lead it again. */
  RESIGNED,
  /** Its log has failed; it takes no part until the log is recovered. */
  FAILED,
  /** Stopped permanently, because following the leader would have discarded committed records. */
  STOPPED;

  private static final Map<QuorumState, Set<QuorumState>> LEGAL =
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
   * @throws IllegalStateException when the protocol does not allow this transition
   */
  QuorumState to(QuorumState next) {
    if (!LEGAL.get(this).contains(next)) {
      throw new IllegalStateException(
          "illegal state change of a quorum member from " + this + " to " + next);
    }
    return next;
  }
}
