package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.VOTERS;
import static io.tidemark.internal.quorum.LoneMember.fetchBy;
import static io.tidemark.internal.quorum.QuorumFixtures.TOKEN;
import static io.tidemark.internal.quorum.QuorumFixtures.activeLeader;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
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
    LoneMember leader = activeLeader();
    leader.core.handleProcessPause(SECONDS.toNanos(2));

    leader.advanceMs(2_000).handle(REMOVE_VOTER_3);

    assertEquals(VOTERS, leader.core.voters());
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, errorOf(leader));
  }
}
