package io.tidemark.internal.quorum.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.ConfirmEpochRequest;
import io.tidemark.internal.protocol.replica.ConfirmEpochResponse;
import io.tidemark.internal.quorum.LoneMember;
import io.tidemark.internal.quorum.model.QuorumEffect.LeadershipChecked;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumInput.LeadershipCheckRequested;
import io.tidemark.internal.replication.ReplicaEffect;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Member 1 leads epoch 1, and the test plays the voters 2 and 3. */
class QuorumLeadershipCheckTest {
  private final LoneMember leader = LoneMember.leading();

  private LoneMember check(long token) {
    return leader.handle(new LeadershipCheckRequested(token, /* epoch= */ 1));
  }

  private List<LeadershipChecked> respond(long round, ConfirmEpochResponse response) {
    return leader
        .handle(new QuorumInput.ResponseReceived(round, response))
        .effects(LeadershipChecked.class);
  }

  private static ConfirmEpochResponse confirmationBy(int voter) {
    return new ConfirmEpochResponse(ErrorCode.NONE, voter, /* leaderEpoch= */ 1);
  }

  private List<Integer> askedVoters() {
    return leader.sentRequests(ConfirmEpochRequest.class).stream()
        .map(ReplicaEffect.Send::to)
        .toList();
  }

  @Test
  void a_check_asks_only_a_majority_and_succeeds_with_its_confirmation_without_a_write() {
    assertThat(check(7).effects(LeadershipChecked.class)).isEmpty();
    assertThat(askedVoters()).containsExactly(2);
    assertThat(leader.replicaEffects(ReplicaEffect.Persist.class)).isEmpty();

    assertThat(respond(1, confirmationBy(2))).containsExactly(new LeadershipChecked(7, true));
  }

  @Test
  void a_confirmation_does_not_count_for_a_check_that_began_after_its_round() {
    check(7);
    check(8);
    assertThat(askedVoters()).isEmpty();

    assertThat(respond(1, confirmationBy(2))).containsExactly(new LeadershipChecked(7, true));
    assertThat(askedVoters()).containsExactly(2);
    assertThat(respond(1, confirmationBy(2))).isEmpty();
    assertThat(respond(2, confirmationBy(2))).containsExactly(new LeadershipChecked(8, true));
  }

  @Test
  void a_silent_voter_delays_only_one_check_because_later_checks_ask_the_voter_that_responded() {
    check(7).advanceMs(49);
    assertThat(askedVoters()).isEmpty();
    assertThat(leader.core.nextDeadline(1_049_000_000)).isEqualTo(1_050_000_000);
    leader.advanceMs(1);
    assertThat(askedVoters()).containsExactly(2, 3);
    assertThat(respond(2, confirmationBy(3))).containsExactly(new LeadershipChecked(7, true));

    check(8);

    assertThat(askedVoters()).containsExactly(3);
  }

  @Test
  void errors_and_confirmations_of_other_epochs_unsent_rounds_or_non_voters_do_not_count() {
    check(7);

    assertThat(respond(1, ConfirmEpochResponse.failed(ErrorCode.FENCED_LEADER_EPOCH))).isEmpty();
    assertThat(respond(1, new ConfirmEpochResponse(ErrorCode.NONE, 2, 0))).isEmpty();
    assertThat(respond(2, confirmationBy(2))).isEmpty();
    assertThat(respond(1, confirmationBy(4))).isEmpty();
  }

  @Test
  void waiting_and_later_checks_fail_when_the_leader_resigns() {
    check(7).handle(new QuorumInput.ResignRequested());
    assertThat(leader.onlyEffect(LeadershipChecked.class))
        .isEqualTo(new LeadershipChecked(7, false));

    assertThat(check(8).onlyEffect(LeadershipChecked.class).isConfirmed()).isFalse();
  }

  @Test
  void a_check_of_an_earlier_epoch_fails_although_the_member_leads_again() {
    leader.handle(new LeadershipCheckRequested(7, /* epoch= */ 0));

    assertThat(leader.onlyEffect(LeadershipChecked.class).isConfirmed()).isFalse();
  }

  @Test
  void a_check_fails_at_once_if_too_many_are_waiting() {
    for (int token = 0; token < QuorumLeadershipCheck.MAX_WAITING; token++) {
      assertThat(check(token).effects(LeadershipChecked.class)).isEmpty();
    }

    assertThat(check(-1).onlyEffect(LeadershipChecked.class).isConfirmed()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"4, FENCED_LEADER_EPOCH", "5, NONE", "6, UNKNOWN_LEADER_EPOCH"})
  void a_follower_confirms_only_its_current_epoch(int epoch, ErrorCode expected) {
    LoneMember follower = LoneMember.restartedWith(LoneMember.knewLeader(5, 2));

    follower.handle(
        new QuorumInput.RequestReceived(7, new ConfirmEpochRequest(PartitionId.METADATA, epoch)));

    assertThat(follower.replicaEffects(ReplicaEffect.Respond.class))
        .extracting(it -> it.response().error())
        .containsExactly(expected);
  }
}
