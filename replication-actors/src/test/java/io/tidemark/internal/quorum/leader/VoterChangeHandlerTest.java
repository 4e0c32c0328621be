package io.tidemark.internal.quorum.leader;

import static io.tidemark.internal.quorum.LoneMember.directory;
import static io.tidemark.internal.quorum.LoneMember.fetch;
import static io.tidemark.internal.quorum.LoneMember.knewLeader;
import static io.tidemark.internal.quorum.LoneMember.records;
import static io.tidemark.internal.quorum.VoteRequestBuilder.candidate;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.VotersRecord;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteRequest;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.quorum.LoneMember;
import io.tidemark.internal.quorum.QuorumSimulation;
import io.tidemark.internal.quorum.QuorumSimulation.Node;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumEffect.LostLeadership;
import io.tidemark.internal.quorum.model.QuorumEffect.RespondToVoterChange;
import io.tidemark.internal.quorum.model.QuorumEffect.VotersAppended;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.quorum.model.VoterChange;
import io.tidemark.internal.quorum.model.VoterSet;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.replication.ReplicaEffect;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Changes of the quorum's voters, one at a time (KIP-853). */
class VoterChangeHandlerTest {
  private static final Voter FOURTH = new Voter(4, directory(4), "host4:1");

  /** Member 1 leads 2 and 3 in epoch 1, and its first record is committed: the log ends at 1. */
  private static LoneMember leading() {
    LoneMember leader = LoneMember.leading();
    acknowledges(leader, 2, directory(2), 1);
    acknowledges(leader, 3, directory(3), 1);
    assertTrue(leader.core.isLeader());
    return leader;
  }

  private static void acknowledges(LoneMember leader, int id, UUID directory, long offset) {
    leader.handle(
        new QuorumInput.RequestReceived(
            100 + id, fetch(id, directory, /* epoch= */ 1, offset, offset > 0 ? 1 : -1)));
  }

  private static LoneMember change(LoneMember leader, VoterChange change) {
    return leader.handle(new QuorumInput.VoterChangeRequested(7, change));
  }

  private static LoneMember add(LoneMember leader, Voter voter) {
    return change(leader, new VoterChange.Add(voter));
  }

  private static LoneMember remove(LoneMember leader, int id) {
    return change(leader, new VoterChange.Remove(id));
  }

  private static ErrorCode errorOf(LoneMember leader) {
    return leader.onlyEffect(RespondToVoterChange.class).error();
  }

  private static List<Integer> voters(LoneMember member) {
    return member.core.voters().stream().map(Voter::id).toList();
  }

  @Test
  void
      a_new_voter_counts_as_soon_as_the_change_is_appended_and_the_response_waits_for_the_commit() {
    LoneMember leader = leading();
    acknowledges(leader, 4, directory(4), 1);

    add(leader, FOURTH);
    assertEquals(1, leader.onlyEffect(VotersAppended.class).offset());
    assertEquals(List.of(), leader.effects(RespondToVoterChange.class));
    assertEquals(List.of(1, 2, 3, 4), voters(leader));
    assertEquals(leader.core.voters(), leader.disk.state().voters());

    acknowledges(leader, 2, directory(2), 2);
    assertEquals(1, leader.core.highWatermark(), "two of four are no majority");
    acknowledges(leader, 4, directory(4), 2);
    assertEquals(2, leader.core.highWatermark());
    assertEquals(ErrorCode.NONE, errorOf(leader));
  }

  @Test
  void a_long_time_single_voter_does_not_resign_immediately_after_adding_a_second_voter() {
    LoneMember leader = leading();
    remove(leader, 3);
    acknowledges(leader, 2, directory(2), 2);
    remove(leader, 2).advanceMs(10 * QuorumSettings.DEFAULT.fetchTimeoutMs());
    acknowledges(leader, 4, directory(4), 3);

    add(leader, FOURTH).advanceMs(1);

    assertEquals(List.of(1, 4), voters(leader));
    assertTrue(leader.core.isLeader());
    assertFalse(leader.advanceMs(2 * QuorumSettings.DEFAULT.fetchTimeoutMs()).core.isLeader());
  }

  @Test
  void a_new_voter_counts_before_its_record_is_flushed() {
    LoneMember leader = leading();
    acknowledges(leader, 4, directory(4), 1);
    leader.flushesAtOnce = false;

    add(leader, FOURTH);

    assertEquals(List.of(1, 2, 3, 4), voters(leader));
    assertEquals(3, leader.disk.state().voters().size());
  }

  @Test
  void a_quorum_with_the_maximum_number_of_voters_accepts_no_further_one() {
    LoneMember leader = leading();
    for (int id = 4; id <= VoterSet.MAX_VOTERS; id++) {
      acknowledges(leader, id, directory(id), leader.core.highWatermark());
      add(leader, new Voter(id, directory(id), "host" + id + ":1"));
      for (int voter = 2; voter <= id; voter++) {
        acknowledges(leader, voter, directory(voter), leader.core.log().endOffset());
      }
    }

    assertEquals(VoterSet.MAX_VOTERS, voters(leader).size());
    assertEquals(
        ErrorCode.INVALID_REQUEST, errorOf(add(leader, new Voter(10, directory(10), "host10:1"))));
  }

  @Test
  void adding_a_voter_that_has_not_caught_up_fails_with_a_retriable_error() {
    LoneMember leader = leading();
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, errorOf(add(leader, FOURTH)));

    acknowledges(leader, 4, directory(4), 0);
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, errorOf(add(leader, FOURTH)));

    acknowledges(leader, 4, directory(5), 1);
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, errorOf(add(leader, FOURTH)), "another disk has");

    acknowledges(leader, 4, directory(4), 1);
    assertEquals(List.of(), add(leader, FOURTH).effects(RespondToVoterChange.class));
  }

  @Test
  void adding_a_voter_that_has_stopped_fetching_fails_with_a_retriable_error() {
    LoneMember leader = leading();
    acknowledges(leader, 4, directory(4), 1);
    leader.advanceMs(QuorumSettings.DEFAULT.fetchTimeoutMs() + 1);

    assertEquals(ErrorCode.REQUEST_TIMED_OUT, errorOf(add(leader, FOURTH)));
  }

  @Test
  void a_voter_change_is_rejected_while_the_previous_change_is_uncommitted() {
    LoneMember leader = leading();
    acknowledges(leader, 4, directory(4), 1);
    add(leader, FOURTH);

    assertEquals(ErrorCode.REQUEST_TIMED_OUT, errorOf(remove(leader, 3)));
    assertEquals(List.of(1, 2, 3, 4), voters(leader));
  }

  @Test
  void a_voter_change_is_rejected_until_the_leader_has_committed_a_record_of_its_epoch() {
    LoneMember leader = LoneMember.leading();

    assertEquals(ErrorCode.REQUEST_TIMED_OUT, errorOf(remove(leader, 3)));
    assertEquals(List.of(1, 2, 3), voters(leader));
  }

  @Test
  void a_voter_id_with_a_new_directory_is_added_only_after_the_old_voter_is_removed() {
    LoneMember leader = leading();
    Voter wiped = new Voter(3, new UUID(3, 3), "host3:1");
    acknowledges(leader, 3, wiped.directoryId(), 1);
    assertEquals(ErrorCode.DUPLICATE_VOTER, errorOf(add(leader, wiped)));

    remove(leader, 3);
    acknowledges(leader, 2, directory(2), 2);
    assertEquals(ErrorCode.NONE, errorOf(leader));
    acknowledges(leader, 3, wiped.directoryId(), 2);
    add(leader, wiped);

    assertEquals(wiped, leader.core.voters().get(2));
    acknowledges(leader, 3, wiped.directoryId(), 3);
    assertEquals(3, leader.core.highWatermark());
  }

  @Test
  void a_voter_change_with_no_effect_is_answered_at_once() {
    LoneMember leader = leading();

    assertEquals(ErrorCode.NONE, errorOf(add(leader, LoneMember.VOTERS.get(1))));
    assertEquals(ErrorCode.VOTER_NOT_FOUND, errorOf(remove(leader, 9)));
    assertEquals(1, leader.disk.state().endOffset());
  }

  @Test
  void the_removal_of_the_last_voter_is_rejected() {
    LoneMember leader = leading();
    remove(leader, 2);
    acknowledges(leader, 3, directory(3), 2);
    assertEquals(ErrorCode.NONE, errorOf(leader));
    remove(leader, 3);
    assertEquals(3, leader.core.highWatermark(), "it is a majority by itself");
    assertEquals(ErrorCode.NONE, errorOf(leader));

    assertEquals(ErrorCode.INVALID_REQUEST, errorOf(remove(leader, 1)));
    assertEquals(List.of(1), voters(leader));
  }

  @Test
  void a_removed_leader_leads_without_counting_itself_and_resigns_after_the_commit() {
    LoneMember leader = leading();
    remove(leader, 1);
    assertTrue(leader.core.isLeader());

    acknowledges(leader, 2, directory(2), 2);
    assertEquals(1, leader.core.highWatermark(), "its own disk is no vote");
    acknowledges(leader, 3, directory(3), 2);

    assertEquals(ErrorCode.NONE, errorOf(leader));
    assertEquals(1, leader.onlyEffect(LostLeadership.class).epoch());
    assertFalse(leader.core.isLeader());
    assertEquals(List.of(2, 3), voters(leader));
    leader.advanceMs(10_000);
    assertEquals(
        List.of(), leader.effects(QuorumEffect.SendVoteRequest.class), "it does not stand again");
  }

  @Test
  void a_pending_voter_change_fails_with_not_controller_when_the_leader_loses_its_majority() {
    LoneMember leader = leading();
    acknowledges(leader, 4, directory(4), 1);
    add(leader, FOURTH);

    leader.advanceMs(10_000);

    assertEquals(ErrorCode.NOT_CONTROLLER, errorOf(leader));
  }

  @Test
  void only_a_leader_changes_voters() {
    LoneMember member = LoneMember.restartedWith(knewLeader(4, 2));

    assertEquals(ErrorCode.NOT_CONTROLLER, errorOf(remove(member, 3)));
  }

  @Test
  void truncating_a_voters_record_reverts_the_voter_set() {
    List<Voter> more = new ArrayList<>(LoneMember.VOTERS);
    more.add(FOURTH);
    BatchesAppended record =
        new BatchesAppended(
            ParsedBatches.parseAndAssignOffsets(VotersRecord.createBatch(more), 3, 2), 0);
    LoneMember member =
        LoneMember.restartedWith(
            records(/* epoch= */ 1, /* from= */ 0, /* count= */ 3, /* highWatermark= */ 0),
            record,
            knewLeader(4, 2));
    assertEquals(List.of(1, 2, 3, 4), voters(member));
    long id = member.sentRequests(FetchRequest.class).get(0).requestId();

    FetchResponse diverging =
        FetchResponse.of(
                /* highWatermark= */ 0,
                /* logStartOffset= */ 0,
                /* leaderId= */ 2,
                /* leaderEpoch= */ 4)
            .divergingAt(1, 3);
    member.handle(new QuorumInput.ResponseReceived(id, diverging));

    assertEquals(3, member.disk.state().endOffset());
    assertEquals(List.of(1, 2, 3), voters(member));
  }

  @Test
  void a_vote_is_granted_to_a_candidate_that_is_not_in_the_local_voter_set_yet() {
    LoneMember member = LoneMember.restartedWith();

    assertTrue(
        member
            .requestVote(candidate(4).inEpoch(3).lastEpoch(5).endOffset(9).voteRequest())
            .granted());
  }

  @Test
  void a_member_grants_its_vote_before_it_learns_that_it_is_a_voter() {
    UUID own = new UUID(9, 9);
    LoneMember member = LoneMember.restarted(own);
    VoteRequest request =
        candidate(2).inEpoch(3).lastEpoch(5).endOffset(9).toDirectory(own).voteRequest();

    assertTrue(member.requestVote(request).granted());
  }

  @Test
  void a_member_with_an_empty_directory_grants_no_vote() {
    LoneMember member = LoneMember.withEmptyDisk();

    assertEquals(
        ErrorCode.INCONSISTENT_VOTER_SET,
        member
            .requestVote(candidate(2).inEpoch(3).lastEpoch(5).endOffset(9).voteRequest())
            .error());
  }

  @Test
  void a_wiped_voter_is_replaced_by_its_new_directory_and_counts_again() {
    QuorumSimulation simulation =
        new QuorumSimulation(/* seed= */ 853, /* voters= */ 3, /* observers= */ 0);
    assertTrue(simulation.runUntil(5_000, () -> simulation.leader() != null));
    simulation.run(500);
    Node leader = simulation.leader();
    Node wiped = simulation.node(leader.id % 3 + 1);
    simulation.crash(wiped.id);
    simulation.wipe(wiped.id);
    simulation.restart(wiped.id);
    simulation.run(1_000);

    simulation.changeVoters(leader, new VoterChange.Remove(wiped.id));
    simulation.run(500);
    simulation.changeVoters(leader, new VoterChange.Add(wiped.voter()));
    simulation.run(500);

    assertEquals(2, leader.effects(RespondToVoterChange.class).size());
    assertTrue(leader.core.voters().contains(wiped.voter()));
    simulation.crash(6 - leader.id - wiped.id);
    int committed = simulation.invariants().committedRecords();
    simulation.append(leader);
    simulation.run(500);
    assertEquals(committed + 1, simulation.invariants().committedRecords());
  }

  @Test
  void all_voters_are_replaced_one_by_one_and_the_new_ones_elect_a_leader() {
    QuorumSimulation simulation =
        new QuorumSimulation(/* seed= */ 854, /* voters= */ 2, /* observers= */ 2);
    assertTrue(simulation.runUntil(5_000, () -> simulation.leader() != null));
    simulation.run(1_000);
    for (int id : List.of(3, 4)) {
      simulation.changeVoters(
          simulation.leader(), new VoterChange.Add(simulation.node(id).voter()));
      simulation.run(1_000);
    }
    for (int id : List.of(1, 2)) {
      simulation.changeVoters(simulation.leader(), new VoterChange.Remove(id));
      simulation.run(1_000);
      assertTrue(simulation.runUntil(10_000, () -> simulation.leader() != null));
    }

    assertEquals(List.of(3, 4), simulation.leader().core.voters().stream().map(Voter::id).toList());
    simulation.crash(1);
    simulation.crash(2);
    int committed = simulation.invariants().committedRecords();
    simulation.append(simulation.leader());
    simulation.run(1_000);
    assertEquals(committed + 1, simulation.invariants().committedRecords());
  }

  @Test
  void a_voter_that_restarts_with_another_directory_warns_once_that_it_cannot_vote() {
    LoneMember member = LoneMember.restarted(new UUID(0, 99));
    List<ReplicaEffect.Report> reports = member.replicaEffects(ReplicaEffect.Report.class);

    assertEquals(1, reports.size());
    assertTrue(reports.get(0).warning());
    assertTrue(reports.get(0).message().contains("cannot vote"), reports.get(0).message());
    member.advanceMs(1_000);
    assertEquals(List.of(), member.replicaEffects(ReplicaEffect.Report.class));
    assertEquals(List.of(), LoneMember.restartedWith().replicaEffects(ReplicaEffect.Report.class));
  }
}
