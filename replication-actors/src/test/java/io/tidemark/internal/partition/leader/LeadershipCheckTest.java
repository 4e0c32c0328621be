package io.tidemark.internal.partition.leader;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.replica.ConfirmEpochRequest;
import io.tidemark.internal.protocol.replica.ConfirmEpochResponse;
import io.tidemark.internal.protocol.replica.DescribeProducersResponse;
import io.tidemark.internal.protocol.replica.FetchProducersResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest.Position;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.WakeFollowerResponse;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaScenario.Packet;
import io.tidemark.internal.replication.ReplicaSettings;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A leader tells the latest offset only when nobody else can have committed more. */
class LeadershipCheckTest {
  private static final int A = 1;
  private static final int B = 2;
  private static final int C = 3;

  private final ReplicaScenario scenario = new ReplicaScenario(A, B, C);

  @BeforeEach
  void aLeadsWithOneRecord() {
    scenario.elect(A, /* leaderEpoch= */ 1, A, B, C);
    scenario.settle();
    scenario.produce(A, Acks.ALL, "m");
    scenario.settle();
  }

  private long requestLatestOffset() {
    return scenario.requestOffset(A, Position.LATEST, -1);
  }

  /** Also fences C, because the leader would otherwise propose it for the ISR again at once. */
  private void moveCToElr() {
    scenario.replica(C).eligible = false;
    scenario.moveToElr(C);
  }

  private List<Packet> confirmationRequests() {
    return scenario.network.stream()
        .filter(packet -> packet.isRequest(ConfirmEpochRequest.class))
        .toList();
  }

  @Test
  void the_latest_offset_is_returned_when_all_in_sync_replicas_confirm_the_leader() {
    long token = requestLatestOffset();
    assertNull(scenario.listOffsetsResponse(token));

    scenario.runUntilIdle();

    assertEquals(1, scenario.listOffsetsResponse(token).offset());
  }

  @Test
  void an_isolated_leader_does_not_return_a_stale_offset() {
    scenario.isolate(A);
    scenario.elect(B, /* leaderEpoch= */ 2, B, C);
    scenario.settle();
    scenario.produce(B, Acks.ALL, "newer");
    scenario.settle();

    long token = requestLatestOffset();
    scenario.settle();
    assertNull(scenario.listOffsetsResponse(token));
    scenario.advanceMs(ReplicaSettings.DEFAULT.requestTimeoutMs());

    assertEquals(ErrorCode.OFFSET_NOT_AVAILABLE, scenario.listOffsetsResponse(token).error());
  }

  @Test
  void a_leader_learns_from_a_follower_that_it_was_replaced() {
    scenario.decide(B, /* leaderEpoch= */ 2, B, C);
    scenario.sendViewTo(B);

    long token = requestLatestOffset();
    scenario.runUntilIdle();

    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, scenario.listOffsetsResponse(token).error());
  }

  @Test
  void an_elr_member_must_also_confirm_the_leadership() {
    scenario.isolate(C);
    moveCToElr();

    long token = requestLatestOffset();
    scenario.runUntilIdle();
    assertNull(scenario.listOffsetsResponse(token));
    scenario.heal(C);
    scenario.settle();
    scenario.advanceMs(ReplicaSettings.DEFAULT.requestTimeoutMs() / 2);
    scenario.runUntilIdle();

    assertEquals(1, scenario.listOffsetsResponse(token).offset());
  }

  @Test
  void requests_that_arrive_during_a_confirmation_round_share_the_next_round() {
    long first = requestLatestOffset();
    long second = requestLatestOffset();
    long third = requestLatestOffset();
    assertEquals(2, confirmationRequests().size());

    while (scenario.listOffsetsResponse(first) == null) {
      scenario.deliver(scenario.network.poll());
    }

    assertNull(scenario.listOffsetsResponse(second));
    assertEquals(2, confirmationRequests().size());
    scenario.runUntilIdle();
    assertEquals(1, scenario.listOffsetsResponse(second).offset());
    assertEquals(1, scenario.listOffsetsResponse(third).offset());
  }

  @Test
  void requests_of_the_running_and_of_the_next_confirmation_round_fail_when_the_leadership_ends() {
    long inRunningRound = requestLatestOffset();
    long inNextRound = requestLatestOffset();
    assertEquals(2, confirmationRequests().size(), "only one round has started");

    scenario.elect(B, /* leaderEpoch= */ 2, B, C);

    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, scenario.errorOf(inRunningRound));
    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, scenario.errorOf(inNextRound));
  }

  @Test
  void a_replica_that_left_the_isr_need_not_confirm() {
    scenario.isolate(C);
    long token = requestLatestOffset();
    scenario.runUntilIdle();
    assertNull(scenario.listOffsetsResponse(token));

    scenario.elect(A, /* leaderEpoch= */ 1, A, B);

    assertEquals(1, scenario.listOffsetsResponse(token).offset());
  }

  @Test
  void a_leader_that_is_the_only_isr_member_returns_the_latest_offset_without_confirmation() {
    scenario.replica(B).eligible = false;
    scenario.replica(C).eligible = false;
    scenario.elect(A, /* leaderEpoch= */ 1, A);

    assertEquals(1, scenario.listOffsetsResponse(requestLatestOffset()).offset());
  }

  /** A's log ends at offset 1, and A does not know that B leads and has committed more. */
  private void aIsReplacedUnnoticed() {
    scenario.elect(A, /* leaderEpoch= */ 2, A, B, C);
    scenario.settle();
    scenario.decide(B, /* leaderEpoch= */ 3, B, C);
    scenario.sendViewTo(B);
    scenario.sendViewTo(C);
  }

  private FetchResponse readBeyondTheEnd(int lastEpoch) {
    long token =
        scenario.sendRequest(
            A,
            FetchRequest.forConsumer(
                    ReplicaScenario.PARTITION,
                    /* leaderEpoch= */ -1,
                    /* offset= */ 2,
                    /* maxWaitMs= */ 0,
                    /* maxBytes= */ 1_024)
                .withLastFetchedEpoch(lastEpoch));
    scenario.runUntilIdle();
    return scenario.fetchResponse(token);
  }

  @Test
  void a_deposed_leader_does_not_report_a_truncation_to_a_reader() {
    aIsReplacedUnnoticed();

    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, readBeyondTheEnd(1).error());
  }

  @Test
  void a_deposed_leader_returns_not_leader_instead_of_offset_out_of_range() {
    aIsReplacedUnnoticed();

    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, readBeyondTheEnd(-1).error());
    long deletion = scenario.deleteBefore(A, 2);
    scenario.runUntilIdle();
    assertEquals(
        ErrorCode.NOT_LEADER_OR_FOLLOWER, scenario.deleteRecordsResponse(deletion).error());
  }

  @Test
  void a_confirmed_leader_reports_its_log_end_to_a_reader() {
    assertEquals(1, readBeyondTheEnd(1).diverging().endOffset());
    assertEquals(ErrorCode.OFFSET_OUT_OF_RANGE, readBeyondTheEnd(-1).error());
  }

  @Test
  void a_leader_throws_on_a_response_type_that_it_never_requests() {
    var unknown = new DescribeProducersResponse(ErrorCode.NONE, List.of());

    assertThrows(
        IllegalArgumentException.class,
        () -> scenario.replica(A).core.on(new ReplicaInput.ResponseReceived(1, unknown), 0));
  }

  /** Lets B confirm the leadership, and gives the leader this response in place of C's. */
  private ListOffsetsResponse latestOffsetIfCResponds(ReplicaResponse response) {
    long token = requestLatestOffset();
    scenario.deliver(
        scenario.intercept(it -> it.isRequest(ConfirmEpochRequest.class) && it.to() == C));
    long requestId =
        scenario.intercept(it -> it.isResponse(ConfirmEpochResponse.class)).requestId();
    scenario.runUntilIdle();
    scenario.input(A, new ReplicaInput.ResponseReceived(requestId, response));
    return scenario.listOffsetsResponse(token);
  }

  @Test
  void a_positive_response_from_the_asked_replica_confirms_the_leadership() {
    assertEquals(
        1, latestOffsetIfCResponds(new ConfirmEpochResponse(ErrorCode.NONE, C, 1)).offset());
  }

  @ParameterizedTest
  @EnumSource(value = ErrorCode.class, mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void a_response_with_any_error_code_does_not_confirm_the_leadership(ErrorCode error) {
    ListOffsetsResponse latest = latestOffsetIfCResponds(new ConfirmEpochResponse(error, C, 1));

    if (error == ErrorCode.FENCED_LEADER_EPOCH) {
      assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, latest.error());
    } else {
      assertNull(latest);
    }
  }

  @Test
  void the_rejection_by_a_stopped_replica_does_not_confirm_the_leadership() {
    assertNull(
        latestOffsetIfCResponds(ConfirmEpochResponse.failed(ErrorCode.NOT_LEADER_OR_FOLLOWER)));
  }

  @Test
  void a_response_from_another_replica_does_not_confirm_the_leadership() {
    assertNull(latestOffsetIfCResponds(new ConfirmEpochResponse(ErrorCode.NONE, B, 1)));
  }

  @Test
  void a_response_for_another_epoch_does_not_confirm_the_leadership() {
    assertNull(latestOffsetIfCResponds(new ConfirmEpochResponse(ErrorCode.NONE, C, 2)));
  }

  @Test
  void a_replica_does_not_confirm_an_epoch_that_it_does_not_know_yet() {
    long token = scenario.sendRequest(B, new ConfirmEpochRequest(ReplicaScenario.PARTITION, 2));

    assertEquals(ErrorCode.UNKNOWN_LEADER_EPOCH, scenario.errorOf(token));
  }

  @Test
  void a_replica_ignores_late_responses_to_the_requests_of_its_previous_role() {
    ErrorCode error = ErrorCode.FENCED_LEADER_EPOCH;
    for (ReplicaResponse late :
        List.of(
            ConfirmEpochResponse.failed(error),
            new WakeFollowerResponse(error),
            FetchProducersResponse.failed(error),
            OffsetsForLeaderEpochResponse.failed(error))) {
      for (int replica : List.of(A, B)) {
        assertEquals(
            List.of(),
            scenario
                .replica(replica)
                .core
                .on(new ReplicaInput.ResponseReceived(1, late), scenario.now()));
      }
    }
  }

  @Test
  void a_replica_that_moves_to_the_elr_during_a_confirmation_round_must_still_confirm() {
    scenario.isolate(C);
    long token = requestLatestOffset();
    scenario.runUntilIdle();

    moveCToElr();

    assertNull(scenario.listOffsetsResponse(token));
  }

  @Test
  void
      a_leader_that_was_replaced_by_a_follower_that_it_has_only_proposed_returns_no_stale_offset() {
    scenario.pauseController();
    scenario.replica(C).eligible = false;
    scenario.electAlone(A, /* leaderEpoch= */ 1);
    assertEquals(List.of(A, B), scenario.proposals.element().isr());
    scenario.isolate(A);
    scenario.electAlone(B, /* leaderEpoch= */ 2);
    scenario.produce(B, Acks.ALL, "newer");
    scenario.runUntilIdle();

    long token = requestLatestOffset();
    scenario.runUntilIdle();

    assertNull(scenario.listOffsetsResponse(token));
  }
}
