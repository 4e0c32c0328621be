package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.directory;
import static io.tidemark.internal.quorum.LoneMember.fetchBy;
import static io.tidemark.internal.quorum.LoneMember.knewLeader;
import static io.tidemark.internal.quorum.LoneMember.preVoteGrantedBy;
import static io.tidemark.internal.quorum.LoneMember.records;
import static io.tidemark.internal.quorum.LoneMember.voteGrantedBy;
import static io.tidemark.internal.quorum.LoneMember.voteRejectedBy;
import static io.tidemark.internal.quorum.LoneMember.votedFor;
import static io.tidemark.internal.quorum.VoteRequestBuilder.candidate;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.protocol.controller.QuorumMessage.BeginQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.EndQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloRequest;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloResponse;
import io.tidemark.internal.protocol.controller.QuorumMessage.ResignationCause;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteRequest;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumInput;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class VotingTest {

  @Test
  void a_vote_response_is_sent_only_after_the_vote_is_flushed() {
    LoneMember member = LoneMember.restartedWith();
    member.flushesAtOnce = false;
    member.handle(new QuorumInput.VoteRequestReceived(1, candidate(2).inEpoch(3).voteRequest()));
    assertEquals(List.of(), member.effects(QuorumEffect.RespondToVote.class));
    member.handle(new QuorumInput.VoteRequestReceived(2, candidate(3).inEpoch(3).voteRequest()));
    assertEquals(List.of(), member.effects(QuorumEffect.RespondToVote.class));
    member.flush();
    List<QuorumEffect.RespondToVote> responses = member.effects(QuorumEffect.RespondToVote.class);
    assertEquals(2, responses.size());
    assertTrue(responses.get(0).response().granted());
    assertFalse(responses.get(1).response().granted());
    assertEquals(2, member.disk.state().vote().votedFor());
    assertEquals(directory(2), member.disk.state().vote().votedDirectory());
  }

  @Test
  void the_election_timeout_of_a_voter_begins_when_its_vote_is_durable() {
    LoneMember member = LoneMember.restartedWith();
    member.flushesAtOnce = false;
    member.handle(new QuorumInput.VoteRequestReceived(1, candidate(2).inEpoch(3).voteRequest()));
    member.advanceMs(2_000).flush();

    assertEquals(List.of(), member.advanceMs(499).effects(QuorumEffect.SendVoteRequest.class));
    assertEquals(2, member.advanceMs(501).effects(QuorumEffect.SendVoteRequest.class).size());
  }

  @Test
  void a_candidate_wins_and_keeps_leading_although_a_voter_takes_3_seconds_for_each_vote() {
    LoneMember member = LoneMember.restartedWith().advanceMs(1_000);
    for (int epoch = 1; epoch <= 5 && member.core.leaderId() != 1; epoch++) {
      member.handle(preVoteGrantedBy(2, epoch - 1));
      member.advanceMs(3_000).handle(voteGrantedBy(2, epoch));
    }
    assertEquals(1, member.core.leaderId());

    assertEquals(1, member.advanceMs(3_000).core.leaderId());
  }

  @Test
  void a_follower_keeps_a_leader_whose_responses_arrive_after_the_fetch_was_retried() {
    LoneMember member = LoneMember.restartedWith(knewLeader(5, 3));
    for (int round = 0; round < 5; round++) {
      long id = member.sentRequests(FetchRequest.class).get(0).requestId();
      assertEquals(1, member.advanceMs(800).sentRequests(FetchRequest.class).size());
      member.handle(
          new QuorumInput.ResponseReceived(
              id,
              FetchResponse.of(
                  /* highWatermark= */ 0,
                  /* logStartOffset= */ 0,
                  /* leaderId= */ 3,
                  /* leaderEpoch= */ 5)));
    }

    assertFalse(
        member
            .requestVote(candidate(2).inEpoch(5).lastEpoch(9).endOffset(9).preVoteRequest())
            .granted());
  }

  @Test
  void after_a_restart_a_voter_grants_its_vote_again_only_to_the_same_candidate() {
    LoneMember member = LoneMember.restartedWith(votedFor(3, 2));
    assertTrue(member.requestVote(candidate(2).inEpoch(3).voteRequest()).granted());
    assertFalse(member.requestVote(candidate(3).inEpoch(3).voteRequest()).granted());
  }

  @Test
  void a_vote_request_with_an_older_epoch_is_rejected_with_the_current_epoch_and_leader() {
    LoneMember member = LoneMember.restartedWith(knewLeader(5, 3));
    VoteResponse response = member.requestVote(candidate(2).inEpoch(4).voteRequest());
    assertEquals(
        new VoteResponse(
            ErrorCode.FENCED_LEADER_EPOCH,
            /* voter= */ 1,
            /* epoch= */ 5,
            /* leaderId= */ 3,
            /* granted= */ false,
            /* preVote= */ false),
        response);
  }

  @Test
  void a_candidate_with_a_shorter_log_is_rejected_but_its_epoch_is_adopted() {
    LoneMember member =
        LoneMember.restartedWith(
            votedFor(2, 2),
            records(/* epoch= */ 2, /* from= */ 0, /* count= */ 5, /* highWatermark= */ 0));
    assertFalse(
        member
            .requestVote(candidate(3).inEpoch(3).lastEpoch(2).endOffset(4).voteRequest())
            .granted());
    assertEquals(3, member.core.epoch());
    assertFalse(
        member
            .requestVote(candidate(3).inEpoch(4).lastEpoch(1).endOffset(9).voteRequest())
            .granted());
    assertTrue(
        member
            .requestVote(candidate(3).inEpoch(5).lastEpoch(2).endOffset(5).voteRequest())
            .granted());
  }

  @Test
  void a_vote_request_addressed_to_another_directory_id_is_rejected() {
    LoneMember member = LoneMember.restartedWith();
    VoteRequest request = candidate(2).inEpoch(3).toDirectory(new UUID(9, 9)).voteRequest();
    assertEquals(ErrorCode.INCONSISTENT_VOTER_SET, member.requestVote(request).error());
    assertEquals(0, member.core.epoch());
  }

  @Test
  void no_vote_is_granted_in_an_epoch_with_a_known_leader() {
    LoneMember member = LoneMember.restartedWith(knewLeader(5, 3));
    assertFalse(
        member
            .requestVote(candidate(2).inEpoch(5).lastEpoch(9).endOffset(9).voteRequest())
            .granted());
    assertEquals(3, member.core.leaderId());
  }

  @Test
  void granting_a_pre_vote_neither_changes_the_epoch_nor_writes_to_disk() {
    LoneMember member = LoneMember.restartedWith(votedFor(2, 2));
    long before = member.disk.state().sequenceNr();
    assertTrue(member.requestVote(candidate(3).inEpoch(2).preVoteRequest()).granted());
    assertTrue(member.requestVote(candidate(3).inEpoch(9).preVoteRequest()).granted());
    assertEquals(2, member.core.epoch());
    assertEquals(before, member.disk.state().sequenceNr());
  }

  @Test
  void
      a_follower_rejects_pre_votes_after_a_fetch_response_until_it_suspects_that_the_leader_crashed() {
    LoneMember member = LoneMember.restartedWith(knewLeader(5, 3));
    assertTrue(member.requestVote(candidate(2).inEpoch(5).preVoteRequest()).granted());
    member.handle(
        new QuorumInput.ResponseReceived(
            1,
            FetchResponse.of(
                /* highWatermark= */ 0,
                /* logStartOffset= */ 0,
                /* leaderId= */ 3,
                /* leaderEpoch= */ 5)));
    assertFalse(member.requestVote(candidate(2).inEpoch(5).preVoteRequest()).granted());
    member.handle(new QuorumInput.VoterSuspected(3));
    assertTrue(member.requestVote(candidate(2).inEpoch(5).preVoteRequest()).granted());
  }

  @Test
  void a_suspected_leader_makes_a_follower_ask_for_pre_votes_soon() {
    LoneMember member = LoneMember.restartedWith(knewLeader(5, 3));
    member.handle(new QuorumInput.VoterSuspected(2)).advanceMs(100);
    assertEquals(List.of(), member.effects(QuorumEffect.SendVoteRequest.class));
    member.handle(new QuorumInput.VoterSuspected(3)).advanceMs(100);
    assertEquals(2, member.effects(QuorumEffect.SendVoteRequest.class).size());
    assertEquals(5, member.core.epoch());
  }

  @Test
  void a_candidate_ignores_the_leader_that_a_non_voter_reports() {
    LoneMember member = LoneMember.restartedWith(knewLeader(5, 3));
    member.handle(new QuorumInput.VoterSuspected(3)).advanceMs(100);

    member.handle(
        new QuorumInput.VoteResponseReceived(
            new VoteResponse(
                ErrorCode.INCONSISTENT_VOTER_SET,
                /* voter= */ 2,
                /* epoch= */ 5,
                /* leaderId= */ 3,
                /* granted= */ false,
                /* preVote= */ true)));
    assertEquals(-1, member.core.leaderId());

    member.handle(preVoteGrantedBy(2, /* epoch= */ 5));
    assertEquals(6, member.core.epoch());
  }

  @Test
  void the_first_successor_starts_an_election_at_once_when_its_leader_resigns() {
    LoneMember member = LoneMember.restartedWith(knewLeader(5, 3));
    member
        .handle(
            new QuorumInput.EndEpochReceived(
                new EndQuorumEpoch(5, 3, directory(1), List.of(1, 2), ResignationCause.SHUTDOWN)))
        .advanceMs(0);
    assertEquals(2, member.effects(QuorumEffect.SendVoteRequest.class).size());
  }

  @Test
  void begin_and_end_quorum_epoch_addressed_to_another_directory_id_are_ignored() {
    LoneMember member = LoneMember.restartedWith(knewLeader(5, 3));

    member.handle(new QuorumInput.BeginEpochReceived(new BeginQuorumEpoch(8, 2, new UUID(9, 9))));
    member.handle(
        new QuorumInput.EndEpochReceived(
            new EndQuorumEpoch(8, 2, new UUID(9, 9), List.of(1), ResignationCause.SHUTDOWN)));

    assertEquals(5, member.core.epoch());
    assertEquals(3, member.core.leaderId());
  }

  @Test
  void a_member_asks_its_peers_for_the_address_of_a_leader_outside_its_voter_set() {
    LoneMember member = LoneMember.restartedWith(knewLeader(5, 3));

    member.handle(new QuorumInput.BeginEpochReceived(new BeginQuorumEpoch(6, 4, directory(1))));
    assertEquals(2, member.effects(QuorumEffect.SendHello.class).size());
    List<Voter> voters = List.of(LoneMember.VOTERS.get(0), new Voter(4, directory(4), "host4:1"));
    member.handle(
        new QuorumInput.HelloResponseReceived(
            new HelloResponse(
                /* id= */ 2,
                directory(2),
                "host2:1",
                /* blank= */ false,
                voters,
                /* leaderId= */ 4,
                /* epoch= */ 6)));

    assertEquals("host4:1", member.core.addressOf(4));
    assertEquals(4, member.onlyEffect(QuorumEffect.LeaderChanged.class).leaderId());
  }

  @Test
  void begin_quorum_epoch_does_not_count_as_leader_liveness_for_a_follower() {
    LoneMember member = LoneMember.restartedWith(knewLeader(5, 3));
    member
        .advanceMs(990)
        .handle(new QuorumInput.BeginEpochReceived(new BeginQuorumEpoch(5, 3, directory(1))))
        .advanceMs(260);
    assertEquals(2, member.effects(QuorumEffect.SendVoteRequest.class).size());
  }

  @Test
  void a_losing_candidate_waits_for_its_election_timeout() {
    LoneMember member = LoneMember.restartedWith();
    member.advanceMs(1_000).handle(preVoteGrantedBy(2, /* epoch= */ 0));
    assertEquals(1, member.core.epoch());
    member.handle(voteRejectedBy(2, /* epoch= */ 1));
    member.handle(voteRejectedBy(3, /* epoch= */ 1));
    member.advanceMs(499);
    assertEquals(List.of(), member.effects(QuorumEffect.SendVoteRequest.class));
    member.advanceMs(501);
    assertTrue(member.effects(QuorumEffect.SendVoteRequest.class).get(0).request().preVote());
    assertEquals(1, member.core.epoch());
  }

  @Test
  void a_member_with_a_higher_epoch_than_the_live_leader_starts_a_real_election() {
    LoneMember member = LoneMember.restartedWith(votedFor(6, 1));
    member.advanceMs(1_000);
    VoteResponse rejection =
        new VoteResponse(
            ErrorCode.NONE,
            /* voter= */ 2,
            /* epoch= */ 5,
            /* leaderId= */ 3,
            /* granted= */ false,
            /* preVote= */ true);
    member.handle(new QuorumInput.VoteResponseReceived(rejection));
    assertEquals(7, member.core.epoch());
    assertFalse(member.effects(QuorumEffect.SendVoteRequest.class).get(0).request().preVote());
  }

  @Test
  void a_stored_epoch_below_the_epoch_of_the_log_is_raised_to_it() {
    LoneMember member =
        LoneMember.restartedWith(
            knewLeader(2, 3),
            records(/* epoch= */ 4, /* from= */ 0, /* count= */ 1, /* highWatermark= */ 0));
    assertEquals(4, member.core.epoch());
    assertEquals(-1, member.core.leaderId());
    assertEquals(4, member.disk.state().vote().epoch());
  }

  @Test
  void a_fetch_response_with_a_newer_epoch_makes_a_follower_switch_to_the_new_leader() {
    LoneMember member = LoneMember.restartedWith(knewLeader(5, 3));
    member.handle(
        new QuorumInput.ResponseReceived(
            1, FetchResponse.failed(ErrorCode.FENCED_LEADER_EPOCH, 2, 6)));
    assertEquals(2, member.core.leaderId());
    assertEquals(2, member.sentRequests(FetchRequest.class).get(0).to());
    assertEquals(6, member.disk.state().vote().epoch());
  }

  @Test
  void a_wiped_voter_neither_grants_nor_requests_votes() {
    LoneMember member = LoneMember.restarted(new UUID(8, 8));
    assertEquals(
        ErrorCode.INCONSISTENT_VOTER_SET,
        member.requestVote(candidate(2).inEpoch(3).voteRequest()).error());
    member.advanceMs(5_000);
    assertEquals(List.of(), member.effects(QuorumEffect.SendVoteRequest.class));
    assertEquals(2, member.effects(QuorumEffect.SendHello.class).size());
  }

  @Test
  void a_non_leader_includes_the_current_leader_in_its_rejection() {
    LoneMember member = LoneMember.restartedWith(knewLeader(5, 3));
    member.handle(
        new QuorumInput.RequestReceived(
            1, fetchBy(2, /* epoch= */ 5, /* offset= */ 0, /* lastEpoch= */ -1)));
    FetchResponse response = member.responses(FetchResponse.class).get(0);
    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, response.error());
    assertEquals(new FetchResponse.CurrentLeader(3, 5), response.currentLeader());
    member.handle(
        new QuorumInput.RequestReceived(
            1, fetchBy(2, /* epoch= */ 4, /* offset= */ 0, /* lastEpoch= */ -1)));
    assertEquals(
        ErrorCode.FENCED_LEADER_EPOCH, member.responses(FetchResponse.class).get(0).error());
  }

  @Test
  void an_observer_adopts_a_new_epoch_only_together_with_its_leader() {
    LoneMember member = LoneMember.restarted(new UUID(8, 8), knewLeader(5, 3));
    member.handle(
        new QuorumInput.ResponseReceived(
            1, FetchResponse.failed(ErrorCode.FENCED_LEADER_EPOCH, -1, 9)));
    assertEquals(5, member.core.epoch());
    member.advanceMs(2_000);
    member.handle(
        new QuorumInput.HelloResponseReceived(
            new HelloResponse(
                /* id= */ 2,
                directory(2),
                "host2:1",
                /* blank= */ false,
                LoneMember.VOTERS,
                /* leaderId= */ 2,
                /* epoch= */ 6)));
    assertEquals(6, member.core.epoch());
    assertEquals(2, member.sentRequests(FetchRequest.class).get(0).to());
  }

  @Test
  void an_observer_searches_for_the_new_leader_as_soon_as_the_old_one_rejects_its_epoch() {
    LoneMember member = LoneMember.restarted(new UUID(8, 8), knewLeader(5, 3));
    assertEquals(List.of(), member.advanceMs(1).effects(QuorumEffect.SendHello.class));

    member.handle(
        new QuorumInput.ResponseReceived(
            1, FetchResponse.failed(ErrorCode.FENCED_LEADER_EPOCH, -1, 6)));

    assertEquals(2, member.advanceMs(1).effects(QuorumEffect.SendHello.class).size());
    assertEquals(List.of(), member.advanceMs(1).effects(QuorumEffect.SendHello.class));
    assertEquals(2, member.advanceMs(200).effects(QuorumEffect.SendHello.class).size());
  }

  @Test
  void an_observer_with_a_higher_epoch_than_the_live_leader_sends_end_quorum_epoch() {
    LoneMember member = LoneMember.restarted(new UUID(8, 8), votedFor(6, 1));
    member.advanceMs(2_000);
    member.handle(
        new QuorumInput.HelloResponseReceived(
            new HelloResponse(
                /* id= */ 2,
                directory(2),
                "host2:1",
                /* blank= */ false,
                LoneMember.VOTERS,
                /* leaderId= */ 3,
                /* epoch= */ 5)));
    assertEquals(
        List.of(
            new QuorumEffect.SendEndEpoch(
                3,
                new EndQuorumEpoch(
                    6, -1, directory(3), List.of(3), ResignationCause.OUTDATED_EPOCH))),
        member.effects(QuorumEffect.SendEndEpoch.class));
  }

  @Test
  void the_high_watermark_of_a_write_in_flight_is_applied_even_after_the_voter_stops_following() {
    LoneMember member = LoneMember.restartedWith(knewLeader(5, 3));
    member.flushesAtOnce = false;
    var written =
        (LogEvent.BatchesAppended)
            records(/* epoch= */ 5, /* from= */ 0, /* count= */ 3, /* highWatermark= */ 3);
    member.handle(
        new QuorumInput.ResponseReceived(
            1,
            FetchResponse.of(
                    /* highWatermark= */ 3,
                    /* logStartOffset= */ 0,
                    /* leaderId= */ 3,
                    /* leaderEpoch= */ 5)
                .withRecords(written.batches())));

    member
        .handle(new QuorumInput.VoteRequestReceived(1, candidate(2).inEpoch(6).voteRequest()))
        .flush()
        .flush();

    assertEquals(3, member.disk.state().highWatermark());
    assertEquals(3, member.onlyEffect(QuorumEffect.HighWatermarkMoved.class).highWatermark());
  }

  @Test
  void a_new_voter_that_still_acts_as_an_observer_grants_a_pre_vote_once_the_leader_times_out() {
    UUID added = new UUID(8, 8);
    LoneMember member = LoneMember.restarted(added, knewLeader(5, 3));
    member.handle(
        new QuorumInput.ResponseReceived(
            1,
            FetchResponse.of(
                /* highWatermark= */ 0,
                /* logStartOffset= */ 0,
                /* leaderId= */ 3,
                /* leaderEpoch= */ 5)));
    VoteRequest preVote =
        candidate(2).inEpoch(5).lastEpoch(5).endOffset(9).toDirectory(added).preVoteRequest();

    assertFalse(member.requestVote(preVote).granted());
    assertTrue(member.advanceMs(2_000).requestVote(preVote).granted());
  }

  @Test
  void illegal_transitions_throw() {
    assertThrows(
        IllegalStateException.class, () -> QuorumState.RESIGNED.transitionTo(QuorumState.LEADER));
    assertThrows(
        IllegalStateException.class,
        () -> QuorumState.FOLLOWER.transitionTo(QuorumState.CANDIDATE));
    assertThrows(
        IllegalStateException.class,
        () -> QuorumState.STOPPED.transitionTo(QuorumState.UNATTACHED));
  }

  @Test
  void a_member_takes_the_addresses_of_voters_from_the_voter_set() {
    LoneMember member = LoneMember.restartedWith();
    assertEquals("host2:1", member.core.addressOf(2));
    assertNull(member.core.addressOf(4));
  }

  @Test
  void hello_updates_the_address_of_an_observer_or_a_moved_voter_but_not_of_an_impostor() {
    LoneMember member = LoneMember.restartedWith();
    hello(member, 4, directory(4), "host4:1");
    hello(member, 2, directory(2), "host2:9");
    hello(member, 3, new UUID(8, 8), "host3:9");
    assertEquals("host4:1", member.core.addressOf(4));
    assertEquals("host2:9", member.core.addressOf(2));
    assertEquals("host3:1", member.core.addressOf(3));
  }

  private static void hello(LoneMember member, int id, UUID directory, String address) {
    member.handle(
        new QuorumInput.HelloRequestReceived(1, new HelloRequest(id, directory, address, false)));
  }

  @Test
  void a_newly_elected_leader_gets_three_fetch_timeouts_to_become_the_active_controller() {
    LoneMember member = LoneMember.restartedWith(votedFor(5, 3));
    member.handle(new QuorumInput.BeginEpochReceived(new BeginQuorumEpoch(5, 3, directory(1))));
    member.handle(
        new QuorumInput.ResponseReceived(
            1,
            FetchResponse.of(
                /* highWatermark= */ 0,
                /* logStartOffset= */ 0,
                /* leaderId= */ 3,
                /* leaderEpoch= */ 5)));

    assertEquals(List.of(), member.advanceMs(2_900).effects(QuorumEffect.SendVoteRequest.class));
    assertEquals(2, member.advanceMs(400).effects(QuorumEffect.SendVoteRequest.class).size());
  }

  @Test
  void a_newly_elected_leader_that_crashes_is_replaced_without_delay() {
    LoneMember member = LoneMember.restartedWith(votedFor(5, 3));
    member.handle(new QuorumInput.BeginEpochReceived(new BeginQuorumEpoch(5, 3, directory(1))));

    member.handle(new QuorumInput.VoterSuspected(3)).advanceMs(100);

    assertEquals(2, member.effects(QuorumEffect.SendVoteRequest.class).size());
  }
}
