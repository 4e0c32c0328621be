package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.QuorumState.CANDIDATE;
import static io.tidemark.internal.quorum.QuorumState.FAILED;
import static io.tidemark.internal.quorum.QuorumState.FOLLOWER;
import static io.tidemark.internal.quorum.QuorumState.FORMING;
import static io.tidemark.internal.quorum.QuorumState.LEADER;
import static io.tidemark.internal.quorum.QuorumState.PROSPECTIVE;
import static io.tidemark.internal.quorum.QuorumState.RECOVERING;
import static io.tidemark.internal.quorum.QuorumState.RESIGNED;
import static io.tidemark.internal.quorum.QuorumState.STOPPED;
import static io.tidemark.internal.quorum.QuorumState.UNATTACHED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The states of a quorum member and the ways between them, all of them (KIP-595, KIP-996). */
class QuorumStateTest {
  private static final Map<QuorumState, Set<QuorumState>> WAYS =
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

  @Test
  void legal_state_transitions_succeed_and_all_others_throw() {
    for (QuorumState from : QuorumState.values()) {
      for (QuorumState to : QuorumState.values()) {
        if (WAYS.get(from).contains(to)) {
          assertEquals(to, from.transitionTo(to));
        } else {
          String way = from + " to " + to;
          assertEquals(
              "illegal state change of a quorum member from " + way,
              assertThrows(IllegalStateException.class, () -> from.transitionTo(to), way)
                  .getMessage());
        }
      }
    }
  }

  @Test
  void a_leader_must_have_been_a_candidate_and_a_candidate_must_have_requested_pre_votes() {
    for (QuorumState from : QuorumState.values()) {
      if (from != CANDIDATE) {
        assertThrows(IllegalStateException.class, () -> from.transitionTo(LEADER));
      }
      if (from != PROSPECTIVE) {
        assertThrows(IllegalStateException.class, () -> from.transitionTo(CANDIDATE));
      }
    }
  }
}
