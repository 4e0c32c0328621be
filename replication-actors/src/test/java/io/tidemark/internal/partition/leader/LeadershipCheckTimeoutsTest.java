package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.partition.leader.LeaderFixture.B;
import static io.tidemark.internal.partition.leader.LeaderFixture.C;
import static io.tidemark.internal.partition.leader.LeaderFixture.EPOCH;
import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.replica.ConfirmEpochResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import java.util.List;
import org.junit.jupiter.api.Test;

/** When a leader starts, repeats and abandons the rounds in which followers confirm its epoch. */
class LeadershipCheckTimeoutsTest {
  private static final ReplicaSettings SETTINGS = ReplicaSettings.DEFAULT;
  private static final long TIMEOUT_MS = SETTINGS.requestTimeoutMs();
  private static final long RETRY_MS = TIMEOUT_MS / 4;
  private static final long POLL_MS = SETTINGS.slowFollowerTimeMaxMs() / 4;
  private static final long ROUND_TRIP_MS = 50;
  private static final long ROUND_GAP_MS = 10;

  private final LeaderFixture fixture = new LeaderFixture(B, C);
  private final LeadershipCheck check =
      new LeadershipCheck(
          fixture.leader,
          fixture.isr,
          new SlowFollowerDetector(fixture.isr, SETTINGS),
          SETTINGS,
          fixture.requestIds,
          fixture.now());

  private long requestLatestOffset() {
    var request =
        new ListOffsetsRequest(
            PARTITION, EPOCH, ListOffsetsRequest.Position.LATEST, /* timestamp= */ -1);
    ReplicaInput.RequestReceived received = fixture.receive(request);
    check.confirm(
        received,
        step -> fixture.leader.handleListOffsets(received.token(), request, step),
        fixture.step());
    return received.token();
  }

  private List<ReplicaEffect.Send> sentRequests() {
    return fixture.drain(ReplicaEffect.Send.class);
  }

  private void confirm(ReplicaEffect.Send request) {
    check.handleResponse(
        request.requestId(),
        new ConfirmEpochResponse(ErrorCode.NONE, request.to(), EPOCH),
        fixture.step());
  }

  private void advanceMs(long millis) {
    for (long remainingMs = millis; remainingMs > 0; remainingMs -= POLL_MS) {
      fixture.advanceMs(Math.min(POLL_MS, remainingMs));
      check.handleTimePassed(fixture.step());
    }
  }

  /** Completes a round so slowly that later rounds may overlap. */
  private void measureSlowNetwork() {
    requestLatestOffset();
    advanceMs(ROUND_TRIP_MS);
    sentRequests().forEach(this::confirm);
  }

  @Test
  void a_request_is_rejected_while_too_many_requests_wait_for_confirmations() {
    for (int i = 1; i < LeadershipCheck.MAX_WAITING; i++) {
      requestLatestOffset();
    }

    assertNull(fixture.responseTo(requestLatestOffset()));
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, fixture.errorOf(requestLatestOffset()));
  }

  @Test
  void unanswered_requests_for_confirmation_are_repeated_every_quarter_of_the_timeout() {
    requestLatestOffset();

    for (int attempt = 0; attempt < 3; attempt++) {
      assertThat(sentRequests()).hasSize(2);
      advanceMs(RETRY_MS - 1);
      assertThat(sentRequests()).isEmpty();
      advanceMs(1);
    }
  }

  @Test
  void a_new_round_schedules_the_check_for_silent_followers() {
    requestLatestOffset();

    assertEquals(fixture.inMs(POLL_MS), check.nextDeadline());
  }

  @Test
  void the_first_fetch_of_an_overdue_follower_restarts_the_check_for_silent_followers() {
    requestLatestOffset();
    advanceMs(RETRY_MS);
    advanceMs(RETRY_MS);
    assertEquals(fixture.inMs(RETRY_MS), check.nextDeadline());

    check.handleFollowerFetch(C, fixture.step());

    assertEquals(fixture.inMs(POLL_MS), check.nextDeadline());
  }

  @Test
  void a_silent_follower_that_never_fetched_is_removed_one_request_timeout_after_the_epoch_began() {
    advanceMs(TIMEOUT_MS / 2);
    requestLatestOffset();
    sentRequests().stream().filter(it -> it.to() == B).forEach(this::confirm);

    advanceMs(TIMEOUT_MS / 2 - 1);
    assertFalse(fixture.isr.hasPendingProposal());
    advanceMs(1);

    assertTrue(fixture.isr.hasPendingProposal());
  }

  @Test
  void each_of_two_overlapping_rounds_expires_one_timeout_after_its_own_start() {
    measureSlowNetwork();
    long first = requestLatestOffset();
    long second = requestLatestOffset();
    advanceMs(ROUND_GAP_MS);

    advanceMs(TIMEOUT_MS - ROUND_GAP_MS);
    assertEquals(ErrorCode.OFFSET_NOT_AVAILABLE, fixture.errorOf(first));
    advanceMs(ROUND_GAP_MS - 1);
    assertNull(fixture.responseTo(second));
    advanceMs(1);

    assertEquals(ErrorCode.OFFSET_NOT_AVAILABLE, fixture.errorOf(second));
  }

  @Test
  void a_round_does_not_inherit_the_deadline_of_an_earlier_round_that_was_confirmed() {
    measureSlowNetwork();
    requestLatestOffset();
    List<ReplicaEffect.Send> firstRound = sentRequests();
    advanceMs(ROUND_GAP_MS);
    long second = requestLatestOffset();

    firstRound.forEach(this::confirm);
    advanceMs(TIMEOUT_MS - 1);

    assertNull(fixture.responseTo(second));
  }

  @Test
  void no_round_starts_for_requests_that_have_already_failed() {
    requestLatestOffset();
    requestLatestOffset();
    sentRequests();

    check.failAll(ErrorCode.NOT_LEADER_OR_FOLLOWER, fixture.step());
    advanceMs(1);

    assertThat(sentRequests()).isEmpty();
  }
}
