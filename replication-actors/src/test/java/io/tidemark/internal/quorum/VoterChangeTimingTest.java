package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.VOTERS;
import static io.tidemark.internal.quorum.LoneMember.directory;
import static io.tidemark.internal.quorum.LoneMember.fetchBy;
import static io.tidemark.internal.quorum.QuorumFixtures.TOKEN;
import static io.tidemark.internal.quorum.QuorumFixtures.acknowledgedBy;
import static io.tidemark.internal.quorum.QuorumFixtures.activeLeader;
import static io.tidemark.internal.quorum.QuorumFixtures.appendOneRecord;
import static io.tidemark.internal.quorum.QuorumFixtures.respond;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.protocol.replica.ConfirmEpochResponse;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumEffect.RespondToVoterChange;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumInput.RequestReceived;
import io.tidemark.internal.quorum.model.QuorumInput.ResignRequested;
import io.tidemark.internal.quorum.model.QuorumInput.VoterChangeRequested;
import io.tidemark.internal.quorum.model.VoterChange;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests at which times the quorum's leader may change the voters. */
class VoterChangeTimingTest {
  private static final QuorumInput REMOVE_VOTER_3 =
      new VoterChangeRequested(/* token= */ 0, new VoterChange.Remove(3));

  private static ErrorCode errorOf(LoneMember leader) {
    return leader.onlyEffect(RespondToVoterChange.class).error();
  }

  @Test
  void a_leader_changes_no_voters_until_it_has_committed_a_record_of_its_own_epoch() {
    LoneMember leader = LoneMember.leading();
    leader.handle(
        new RequestReceived(
            TOKEN, fetchBy(2, /* epoch= */ 1, /* offset= */ 0, /* lastEpoch= */ -1)));

    assertEquals(ErrorCode.REQUEST_TIMED_OUT, errorOf(leader.handle(REMOVE_VOTER_3)));
    assertEquals(VOTERS, leader.core.voters());
  }

  @Test
  void a_change_is_accepted_if_the_remaining_voter_has_fetched_within_half_a_fetch_timeout() {
    assertThat(activeLeader().advanceMs(500).handle(REMOVE_VOTER_3).core.voters()).hasSize(2);
  }

  @ParameterizedTest
  @CsvSource({"501, REQUEST_TIMED_OUT", "1000, REQUEST_TIMED_OUT", "1001, INVALID_REQUEST"})
  void a_change_that_needs_a_silent_voter_is_retriable_only_until_the_fetch_timeout(
      long silenceMs, ErrorCode expected) {
    assertEquals(expected, errorOf(activeLeader().advanceMs(silenceMs).handle(REMOVE_VOTER_3)));
  }

  @Test
  void an_uncommitted_change_gets_an_error_response_when_the_leader_resigns() {
    LoneMember leader = activeLeader().handle(REMOVE_VOTER_3);

    assertEquals(ErrorCode.NOT_CONTROLLER, errorOf(leader.handle(new ResignRequested())));
  }

  @Test
  void a_fetch_from_before_a_pause_of_the_leader_does_not_prove_that_a_voter_is_alive() {
    LoneMember leader = activeLeader().pauseMs(2_000).handle(REMOVE_VOTER_3);

    assertEquals(VOTERS, leader.core.voters());
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, errorOf(leader));
  }

  @Test
  void a_fetch_that_was_queued_during_a_pause_of_the_leader_does_not_prove_that_a_voter_is_alive() {
    LoneMember leader = activeLeader().pauseMs(2_000).handle(acknowledgedBy(2, /* offset= */ 1));

    leader.handle(REMOVE_VOTER_3);

    assertEquals(VOTERS, leader.core.voters());
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, errorOf(leader));

    leader.advanceMs(250).handle(acknowledgedBy(2, /* offset= */ 1)).handle(REMOVE_VOTER_3);

    assertThat(leader.core.voters()).hasSize(2);
  }

  @Test
  void a_short_pause_of_the_leader_does_not_delay_a_change_of_the_voters() {
    LoneMember leader =
        activeLeader().advanceMs(600).pauseMs(150).handle(acknowledgedBy(2, /* offset= */ 1));

    assertThat(leader.handle(REMOVE_VOTER_3).core.voters()).hasSize(2);
  }

  @Test
  void frequent_short_pauses_of_the_leader_do_not_prevent_a_change_of_the_voters() {
    LoneMember leader = activeLeader();
    for (int pause = 0; pause < 10; pause++) {
      leader.pauseMs(110).advanceMs(200);
      leader.handle(acknowledgedBy(2, /* offset= */ 1)).handle(acknowledgedBy(3, /* offset= */ 1));
    }

    assertThat(leader.handle(REMOVE_VOTER_3).core.voters()).hasSize(2);
  }

  @Test
  void an_observer_does_not_become_a_voter_because_of_a_fetch_that_was_queued_during_a_pause() {
    Voter observer = new Voter(4, directory(4), "host4:1");
    QuorumInput addObserver =
        new VoterChangeRequested(/* token= */ 0, new VoterChange.Add(observer));
    LoneMember leader = activeLeader().pauseMs(2_000).handle(acknowledgedBy(4, /* offset= */ 1));
    leader.advanceMs(250);
    leader.handle(acknowledgedBy(2, /* offset= */ 1)).handle(acknowledgedBy(3, /* offset= */ 1));

    assertEquals(VOTERS, leader.handle(addObserver).core.voters());

    leader.handle(acknowledgedBy(4, /* offset= */ 1)).handle(addObserver);

    assertThat(leader.core.voters()).contains(observer);
  }

  @Test
  void a_change_behind_an_unflushed_record_is_not_committed_together_with_that_record() {
    LoneMember leader = activeLeader();
    leader.flushesAtOnce = false;
    leader.handle(appendOneRecord()).handle(REMOVE_VOTER_3).flush().flush();

    assertThat(
            leader.handle(acknowledgedBy(2, /* offset= */ 2)).effects(RespondToVoterChange.class))
        .isEmpty();
    assertEquals(ErrorCode.NONE, errorOf(leader.handle(acknowledgedBy(2, /* offset= */ 3))));
  }

  @Test
  void a_voter_no_longer_confirms_the_leadership_once_its_removal_is_appended() {
    LoneMember leader = activeLeader().handle(REMOVE_VOTER_3);
    leader.handle(new QuorumInput.LeadershipCheckRequested(TOKEN, /* epoch= */ 1));

    respond(
        leader, new ConfirmEpochResponse(ErrorCode.NONE, /* replicaId= */ 3, /* leaderEpoch= */ 1));

    assertThat(leader.effects(QuorumEffect.LeadershipChecked.class)).isEmpty();
  }
}
