package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.VOTERS;
import static io.tidemark.internal.quorum.LoneMember.directory;
import static io.tidemark.internal.quorum.LoneMember.fetchBy;
import static io.tidemark.internal.quorum.LoneMember.knewLeader;
import static io.tidemark.internal.quorum.LoneMember.preVoteGrantedBy;
import static io.tidemark.internal.quorum.LoneMember.voteGrantedBy;
import static io.tidemark.internal.quorum.LoneMember.voteRejectedBy;
import static io.tidemark.internal.quorum.LoneMember.votedFor;
import static io.tidemark.internal.quorum.QuorumFixtures.EPOCH;
import static io.tidemark.internal.quorum.QuorumFixtures.LEADER;
import static io.tidemark.internal.quorum.QuorumFixtures.NEW_DIRECTORY;
import static io.tidemark.internal.quorum.QuorumFixtures.NO_LEADER;
import static io.tidemark.internal.quorum.QuorumFixtures.TOKEN;
import static io.tidemark.internal.quorum.QuorumFixtures.activeLeader;
import static io.tidemark.internal.quorum.QuorumFixtures.announcementBy;
import static io.tidemark.internal.quorum.QuorumFixtures.appendOneRecord;
import static io.tidemark.internal.quorum.QuorumFixtures.batchAt;
import static io.tidemark.internal.quorum.QuorumFixtures.elect;
import static io.tidemark.internal.quorum.QuorumFixtures.emptyResponse;
import static io.tidemark.internal.quorum.QuorumFixtures.follower;
import static io.tidemark.internal.quorum.QuorumFixtures.recoverLog;
import static io.tidemark.internal.quorum.QuorumFixtures.requestsVotes;
import static io.tidemark.internal.quorum.QuorumFixtures.respond;
import static io.tidemark.internal.quorum.QuorumFixtures.warningsOf;
import static io.tidemark.internal.quorum.VoteRequestBuilder.candidate;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent.QuorumVote;
import io.tidemark.internal.protocol.controller.QuorumMessage.EndQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.ResignationCause;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteResponse;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.quorum.model.ElectionReason;
import io.tidemark.internal.quorum.model.QuorumEffect.BecameLeader;
import io.tidemark.internal.quorum.model.QuorumEffect.LeaderChanged;
import io.tidemark.internal.quorum.model.QuorumEffect.LostLeadership;
import io.tidemark.internal.quorum.model.QuorumEffect.RespondToVote;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumInput.EndEpochReceived;
import io.tidemark.internal.quorum.model.QuorumInput.LogFailed;
import io.tidemark.internal.quorum.model.QuorumInput.RequestReceived;
import io.tidemark.internal.quorum.model.QuorumInput.ResignRequested;
import io.tidemark.internal.quorum.model.QuorumInput.SnapshotCreated;
import io.tidemark.internal.quorum.model.QuorumInput.VoteRequestReceived;
import io.tidemark.internal.quorum.model.QuorumInput.VoteResponseReceived;
import io.tidemark.internal.quorum.model.QuorumInput.VoterChangeRequested;
import io.tidemark.internal.quorum.model.QuorumInput.VoterSuspected;
import io.tidemark.internal.quorum.model.VoterChange;
import io.tidemark.internal.replication.ReplicaEffect.Persist;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which messages end a quorum member's role, and what the next role inherits. */
class RoleTransitionsTest {
  private static QuorumInput demandToEnterEpoch(int epoch) {
    return new EndEpochReceived(
        new EndQuorumEpoch(
            epoch, NO_LEADER, directory(1), List.of(1), ResignationCause.OUTDATED_EPOCH));
  }

  /**
   * Makes a member that has requested pre-votes the controller, and returns the reason it gives.
   */
  private static ElectionReason winElection(LoneMember member) {
    int epoch = elect(member).core.epoch();
    member.handle(
        new RequestReceived(TOKEN, fetchBy(2, epoch, member.disk.state().endOffset(), epoch)));
    return member.onlyEffect(BecameLeader.class).reason();
  }

  @Test
  void a_voter_stores_a_newer_epoch_even_if_that_epoch_has_no_leader() {
    LoneMember member = follower();

    respond(member, FetchResponse.failed(ErrorCode.FENCED_LEADER_EPOCH, NO_LEADER, EPOCH + 1));

    assertEquals(EPOCH + 1, member.disk.state().vote().epoch());
    assertEquals(new LeaderChanged(NO_LEADER, EPOCH + 1), member.onlyEffect(LeaderChanged.class));
  }

  @Test
  void records_in_a_response_that_names_a_newer_epoch_are_not_appended() {
    LoneMember member = respond(follower(), emptyResponse(2, EPOCH + 1).withRecords(batchAt(0)));

    assertEquals(2, member.core.leaderId());
    assertEquals(0, member.disk.state().endOffset());
  }

  @Test
  void a_rejected_pre_vote_that_names_the_requester_as_leader_of_its_epoch_starts_no_election() {
    LoneMember member = LoneMember.restartedWith(votedFor(EPOCH, 1)).advanceMs(1_000);

    member.handle(
        new VoteResponseReceived(
            new VoteResponse(
                ErrorCode.NONE,
                /* voter= */ 2,
                EPOCH,
                /* leaderId= */ 1,
                /* granted= */ false,
                /* preVote= */ true)));

    assertEquals(EPOCH, member.core.epoch());
  }

  @Test
  void a_leader_that_is_told_of_a_newer_epoch_steps_down_and_stands_again_at_once() {
    LoneMember member = activeLeader().handle(demandToEnterEpoch(EPOCH));

    assertEquals(new LostLeadership(1), member.onlyEffect(LostLeadership.class));
    assertEquals(EPOCH, member.disk.state().vote().epoch());
    assertEquals(
        new ElectionReason.LeaderResigned(1, ResignationCause.OUTDATED_EPOCH),
        winElection(member.advanceMs(0)));
  }

  @Test
  void
      a_demand_to_enter_the_current_epoch_neither_deposes_the_leader_nor_counts_as_a_resignation() {
    LoneMember member = activeLeader().handle(demandToEnterEpoch(1));
    assertTrue(member.core.isLeader());

    member.requestVote(candidate(2).inEpoch(2).voteRequest());

    assertEquals(new ElectionReason.NewerEpoch(), winElection(member.advanceMs(1_000)));
  }

  @Test
  void following_a_new_leader_clears_the_reason_for_the_previous_election() {
    LoneMember member = follower().handle(new VoterSuspected(LEADER));

    member.handle(announcementBy(2, EPOCH + 1)).handle(new VoterSuspected(2));

    assertEquals(new ElectionReason.ConnectionRefused(2), winElection(member.advanceMs(100)));
  }

  @Test
  void a_leader_that_is_elected_again_after_its_log_failed_reports_the_failure_as_the_reason() {
    LoneMember member = recoverLog(activeLeader().handle(new LogFailed()));

    member.advanceMs(1_000).advanceMs(1_000);

    assertEquals(
        new ElectionReason.LeaderResigned(1, ResignationCause.FAILED_LOG), winElection(member));
  }

  @Test
  void a_vote_whose_write_failed_is_not_sent_and_the_member_takes_part_again_after_recovery() {
    LoneMember member = LoneMember.restartedWith();
    member.flushesAtOnce = false;
    member.handle(new VoteRequestReceived(TOKEN, candidate(2).inEpoch(EPOCH).voteRequest()));

    recoverLog(member.handle(new LogFailed()));

    assertThat(member.effects(RespondToVote.class)).isEmpty();
    assertTrue(requestsVotes(member.advanceMs(1_000)));
  }

  @Test
  void a_leader_that_resigns_drops_the_writes_that_have_not_started() {
    LoneMember leader = activeLeader();
    leader.flushesAtOnce = false;
    leader.handle(appendOneRecord()).handle(new SnapshotCreated(/* endOffset= */ 1, batchAt(0)));

    leader.handle(new ResignRequested()).flush();

    assertThat(leader.replicaEffects(Persist.class)).isEmpty();
  }

  @Test
  void a_voter_change_that_was_never_written_is_reverted_when_the_leader_resigns() {
    LoneMember leader = activeLeader();
    leader.flushesAtOnce = false;
    leader
        .handle(appendOneRecord())
        .handle(new VoterChangeRequested(TOKEN, new VoterChange.Remove(3)));
    assertThat(leader.core.voters()).hasSize(2);

    leader.handle(new ResignRequested());

    assertEquals(VOTERS, leader.core.voters());
  }

  @Test
  void a_voter_with_a_new_directory_warns_once_that_it_cannot_vote() {
    LoneMember member = LoneMember.restarted(NEW_DIRECTORY, knewLeader(EPOCH, LEADER));
    assertThat(warningsOf(member)).singleElement().asString().contains("cannot vote");

    respond(member, emptyResponse(LEADER, EPOCH).withRecords(batchAt(0)));

    assertThat(warningsOf(member)).isEmpty();
  }

  @Test
  void only_the_first_response_of_a_voter_counts_in_an_election() {
    LoneMember member =
        LoneMember.restartedWith().advanceMs(1_000).handle(preVoteGrantedBy(2, /* epoch= */ 0));

    member.handle(voteRejectedBy(2, /* epoch= */ 1)).handle(voteGrantedBy(2, /* epoch= */ 1));

    assertEquals(NO_LEADER, member.core.leaderId());
  }

  @Test
  void a_voter_keeps_its_vote_when_it_follows_another_winner_of_that_epoch() {
    LoneMember member = LoneMember.restartedWith(votedFor(EPOCH, 2));

    member.handle(announcementBy(LEADER, EPOCH));

    assertEquals(
        new QuorumVote(EPOCH, LEADER, /* votedFor= */ 2, directory(2)), member.disk.state().vote());
  }

  @Test
  void a_late_resignation_from_an_earlier_epoch_of_the_same_leader_starts_no_election() {
    var lateResignation =
        new EndQuorumEpoch(
            EPOCH - 1, LEADER, directory(1), List.of(1), ResignationCause.LOST_MAJORITY);

    LoneMember member = follower().handle(new EndEpochReceived(lateResignation));

    assertThat(requestsVotes(member.advanceMs(1))).isFalse();
  }

  @Test
  void a_member_that_is_still_storing_a_newer_epoch_no_longer_names_its_previous_leader() {
    LoneMember member = follower();
    member.flushesAtOnce = false;

    member.handle(announcementBy(2, EPOCH + 1));

    assertEquals(2, member.core.leaderId());
  }
}
