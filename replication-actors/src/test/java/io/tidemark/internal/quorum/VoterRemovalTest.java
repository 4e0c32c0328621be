package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.fetchBy;
import static io.tidemark.internal.quorum.LoneMember.knewLeader;
import static io.tidemark.internal.quorum.LoneMember.preVoteGrantedBy;
import static io.tidemark.internal.quorum.LoneMember.records;
import static io.tidemark.internal.quorum.LoneMember.voteGrantedBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.VotersRecord;
import io.tidemark.internal.quorum.QuorumSimulation.Node;
import io.tidemark.internal.quorum.model.QuorumEffect.RespondToVoterChange;
import io.tidemark.internal.quorum.model.QuorumEffect.SendVoteRequest;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.VoterChange;
import io.tidemark.internal.record.ParsedBatches;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The removal of a voter never leaves a quorum that cannot elect a leader. */
class VoterRemovalTest {

  private static QuorumSimulation withLeader(int voters) {
    QuorumSimulation simulation =
        new QuorumSimulation(/* seed= */ 2091, voters, /* observers= */ 1);
    assertTrue(simulation.runUntil(5_000, () -> simulation.leader() != null));
    simulation.run(500);
    return simulation;
  }

  private static void assertElectsALeader(QuorumSimulation simulation) {
    assertTrue(
        simulation.runUntil(60_000, () -> simulation.leader() != null), "no leader for a minute");
  }

  /** The other voters are cut off, so that nobody else has the record of its removal. */
  private static Node leaderRemovesItselfAlone(QuorumSimulation simulation) {
    Node leader = simulation.leader();
    simulation.isolate(leader.id);
    simulation.changeVoters(leader, new VoterChange.Remove(leader.id));
    simulation.run(50);
    return leader;
  }

  @Test
  void
      a_leader_is_elected_after_one_of_two_voters_removes_itself_and_crashes_before_replicating_that() {
    QuorumSimulation simulation = withLeader(2);

    Node leader = leaderRemovesItselfAlone(simulation);
    simulation.crash(leader.id);
    simulation.restart(leader.id);
    simulation.heal();

    assertElectsALeader(simulation);
  }

  @Test
  void a_leader_is_elected_after_one_of_two_voters_removes_itself_during_a_network_partition() {
    QuorumSimulation simulation = withLeader(2);

    leaderRemovesItselfAlone(simulation);
    simulation.run(3_000);
    simulation.heal();

    assertElectsALeader(simulation);
  }

  @Test
  void a_leader_is_elected_after_one_of_three_voters_removes_itself_while_another_stays_down() {
    QuorumSimulation simulation = withLeader(3);
    simulation.crash(simulation.leader().id % 3 + 1);
    simulation.run(500);

    leaderRemovesItselfAlone(simulation);
    simulation.run(3_000);
    simulation.heal();

    assertElectsALeader(simulation);
  }

  /** Member 1, whose log ends with the record that removes it; the record is not committed. */
  private static LoneMember removed(long highWatermark) {
    List<Voter> others = LoneMember.VOTERS.subList(1, 3);
    BatchesAppended record =
        new BatchesAppended(
            ParsedBatches.parseAndAssignOffsets(VotersRecord.createBatch(others), 3, 2),
            Math.min(3, highWatermark));
    return LoneMember.restartedWith(
        records(/* epoch= */ 1, /* from= */ 0, /* count= */ 3, /* highWatermark= */ 0),
        record,
        records(/* epoch= */ 2, /* from= */ 4, /* count= */ 1, highWatermark),
        knewLeader(2, 2));
  }

  @Test
  void a_removed_voter_can_be_a_candidate_until_the_commit_but_does_not_count_its_own_vote() {
    LoneMember member = removed(3);

    member.advanceMs(10_000);
    assertEquals(2, member.effects(SendVoteRequest.class).size());
    member.handle(preVoteGrantedBy(2, /* epoch= */ 2));
    assertEquals(2, member.core.epoch(), "one of two voters is no majority");
    member.handle(preVoteGrantedBy(3, /* epoch= */ 2));
    assertEquals(3, member.core.epoch());
    member.handle(voteGrantedBy(2, /* epoch= */ 3));
    assertEquals(-1, member.core.leaderId());
    member.handle(voteGrantedBy(3, /* epoch= */ 3));
    assertEquals(1, member.core.leaderId());
  }

  @Test
  void a_voter_whose_removal_is_committed_does_not_become_a_candidate() {
    LoneMember member = removed(4);

    member.advanceMs(10_000);

    assertEquals(List.of(), member.effects(SendVoteRequest.class));
  }

  @Test
  void a_removal_that_leaves_no_live_majority_is_rejected_and_the_quorum_continues() {
    QuorumSimulation simulation = withLeader(3);
    Node leader = simulation.leader();
    int dead = leader.id % 3 + 1;
    int living = 6 - leader.id - dead;
    simulation.crash(dead);
    simulation.run(3_000);

    simulation.changeVoters(leader, new VoterChange.Remove(living));
    simulation.run(10_000);

    RespondToVoterChange response = leader.effects(RespondToVoterChange.class).get(0);
    assertEquals(ErrorCode.INVALID_REQUEST, response.error());
    assertTrue(
        response.message().contains("broker " + dead + " at host" + dead), response.message());
    assertEquals(leader, simulation.leader());

    simulation.changeVoters(leader, new VoterChange.Remove(dead));
    simulation.run(500);
    assertEquals(ErrorCode.NONE, leader.effects(RespondToVoterChange.class).get(1).error());
  }

  @Test
  void a_voter_suspected_of_a_crash_blocks_the_removal_of_another_voter_until_it_fetches_again() {
    LoneMember leader = LoneMember.leading();
    for (int id = 2; id <= 3; id++) {
      leader.handle(
          new QuorumInput.RequestReceived(
              id, fetchBy(id, /* epoch= */ 1, /* offset= */ 1, /* lastEpoch= */ 1)));
    }
    leader.handle(new QuorumInput.VoterSuspected(3));
    QuorumInput removal = new QuorumInput.VoterChangeRequested(7, new VoterChange.Remove(2));

    assertFalse(leader.handle(removal).onlyEffect(RespondToVoterChange.class).message().isEmpty());

    leader.handle(
        new QuorumInput.RequestReceived(
            4, fetchBy(3, /* epoch= */ 1, /* offset= */ 1, /* lastEpoch= */ 1)));
    assertEquals(List.of(), leader.handle(removal).effects(RespondToVoterChange.class));
    assertEquals(2, leader.core.voters().size());
  }
}
