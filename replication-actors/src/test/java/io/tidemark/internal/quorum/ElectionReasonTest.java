package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.directory;
import static io.tidemark.internal.quorum.LoneMember.fetchBy;
import static io.tidemark.internal.quorum.LoneMember.knewLeader;
import static io.tidemark.internal.quorum.LoneMember.preVoteGrantedBy;
import static io.tidemark.internal.quorum.LoneMember.voteGrantedBy;
import static io.tidemark.internal.quorum.VoteRequestBuilder.candidate;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.controller.QuorumMessage.EndQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.ResignationCause;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.quorum.model.ElectionReason;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.replication.ReplicaEffect;
import java.util.List;
import org.junit.jupiter.api.Test;

class ElectionReasonTest {
  /** Returns member 1, which has just fetched from member 3, the leader of epoch 5. */
  private static LoneMember follower() {
    return respondToFetch(LoneMember.restartedWith(knewLeader(5, 3)));
  }

  private static LoneMember respondToFetch(LoneMember member) {
    long id = member.sentRequests(FetchRequest.class).get(0).requestId();
    return member.handle(
        new QuorumInput.ResponseReceived(
            id,
            FetchResponse.of(
                /* highWatermark= */ 0,
                /* logStartOffset= */ 0,
                /* leaderId= */ 3,
                /* leaderEpoch= */ 5)));
  }

  /** Lets member 2 elect a member that has asked for pre-votes, and follow it. */
  private static ElectionReason win(LoneMember member) {
    int epoch = member.core.epoch() + 1;
    member.handle(preVoteGrantedBy(2, epoch - 1));
    member.handle(voteGrantedBy(2, epoch));
    long end = member.core.log().endOffset();
    member.handle(new QuorumInput.RequestReceived(9, fetchBy(2, epoch, end, epoch)));
    return member.onlyEffect(QuorumEffect.BecameLeader.class).reason();
  }

  private static List<ResignationCause> announcedCauses(LoneMember leader) {
    return leader.effects(QuorumEffect.SendEndEpoch.class).stream()
        .map(it -> it.message().cause())
        .distinct()
        .toList();
  }

  @Test
  void a_fetch_timeout_is_reported_with_the_measured_silence_even_after_a_second_round() {
    ElectionReason reason = win(follower().advanceMs(1_300).advanceMs(1_100));

    assertEquals(
        "the controller on broker 3 did not answer for 1300 ms (tidemark.controller.fetch-timeout is 1000 ms)",
        reason.describe());
  }

  @Test
  void a_refused_connection_is_not_reported_as_a_timeout() {
    LoneMember member = follower().handle(new QuorumInput.VoterSuspected(3)).advanceMs(100);

    assertEquals(new ElectionReason.ConnectionRefused(3), win(member));
  }

  @Test
  void a_resignation_is_reported_with_its_cause_although_the_leader_then_exits() {
    var end = new EndQuorumEpoch(5, 3, directory(1), List.of(1, 2), ResignationCause.SHUTDOWN);
    LoneMember member = follower().handle(new QuorumInput.EndEpochReceived(end));
    member.handle(new QuorumInput.VoterSuspected(3)).advanceMs(0);

    assertEquals("the controller on broker 3 resigned to shut down", win(member).describe());
  }

  @Test
  void a_refused_connection_is_dropped_as_the_election_reason_when_the_leader_responds_again() {
    LoneMember member = follower().handle(new QuorumInput.VoterSuspected(3)).advanceMs(100);
    member.handle(
        new QuorumInput.VoteResponseReceived(
            new VoteResponse(
                ErrorCode.NONE,
                /* voter= */ 3,
                /* epoch= */ 5,
                /* leaderId= */ 3,
                /* granted= */ false,
                /* preVote= */ true)));

    respondToFetch(member).advanceMs(1_400);

    assertEquals(
        new ElectionReason.LeaderSilent(
            /* leaderId= */ 3, /* silenceMs= */ 1_400, /* fetchTimeoutMs= */ 1_000),
        win(member));
  }

  @Test
  void a_failed_election_of_another_voter_is_reported_as_a_newer_epoch() {
    LoneMember member = follower();
    member.requestVote(candidate(2).inEpoch(6).lastEpoch(5).endOffset(0).voteRequest());

    assertEquals(new ElectionReason.NewerEpoch(), win(member.advanceMs(1_100)));
  }

  @Test
  void a_restarted_voter_reports_startup_as_the_reason_instead_of_a_fetch_timeout() {
    LoneMember member = LoneMember.restartedWith(knewLeader(5, 3)).advanceMs(1_300);

    assertEquals(new ElectionReason.Startup(), win(member));
  }

  @Test
  void a_leader_that_loses_its_majority_logs_the_silence_and_tells_the_voters() {
    LoneMember leader = LoneMember.leading().advanceMs(1_600);

    assertThat(leader.replicaEffects(ReplicaEffect.Report.class))
        .anyMatch(
            it ->
                it.message().contains("no majority of the voters has fetched from it for 1600 ms"))
        .as("the last voter of a cluster that shuts down gracefully must not log a warning")
        .noneMatch(ReplicaEffect.Report::warning);
    assertEquals(List.of(ResignationCause.LOST_MAJORITY), announcedCauses(leader));
    assertEquals(
        new ElectionReason.LeaderResigned(1, ResignationCause.LOST_MAJORITY),
        win(leader.advanceMs(1_100).advanceMs(1_100)));
  }

  @Test
  void a_leader_tells_the_voters_that_it_shuts_down_or_that_its_log_failed() {
    assertEquals(
        List.of(ResignationCause.SHUTDOWN),
        announcedCauses(LoneMember.leading().handle(new QuorumInput.ResignRequested())));
    assertEquals(
        List.of(ResignationCause.FAILED_LOG),
        announcedCauses(LoneMember.leading().handle(new QuorumInput.LogFailed())));
  }
}
