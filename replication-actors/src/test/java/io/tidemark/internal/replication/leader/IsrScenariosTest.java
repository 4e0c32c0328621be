package io.tidemark.internal.replication.leader;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent.LogStartAdvanced;
import io.tidemark.internal.partition.ScenarioReplica;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaScenario.Proposal;
import io.tidemark.internal.replication.ReplicaSettings;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Scenarios 20 to 29, 36 and 37: who is in sync, and what the high watermark waits for. */
class IsrScenariosTest {
  private static final int A = 1;
  private static final int B = 2;
  private static final int C = 3;

  private final ReplicaScenario scenario = new ReplicaScenario(A, B, C);
  private final ScenarioReplica a = scenario.replica(A);

  @BeforeEach
  void theTestDecides() {
    scenario.pauseController();
  }

  /** Followers fetch only by the test's hand. */
  private void leadAlone(int epoch, Integer... isr) {
    scenario.elect(A, epoch, isr);
    scenario.crash(B);
    scenario.crash(C);
    scenario.runUntilIdle();
  }

  private void append(int records) {
    for (int i = 0; i < records; i++) {
      scenario.produce(A, Acks.LEADER, "more");
      scenario.runUntilIdle();
    }
  }

  /**
   * Scenario s20: a follower joins only after the start of the epoch. Reaching a new leader's high
   * watermark is not enough to join the ISR, because records above it may already be committed.
   */
  @Test
  void s20_a_follower_is_proposed_for_the_isr_only_after_reaching_the_start_of_the_leader_epoch() {
    a.inEpoch(0).withBatchUpTo(10).withHighWatermark(5);
    leadAlone(1, A, B);

    scenario.fetchAs(C, A, /* offset= */ 7, /* lastEpoch= */ 0);
    assertTrue(scenario.proposals.isEmpty());
    scenario.fetchAs(C, A, /* offset= */ 10, /* lastEpoch= */ 0);

    assertEquals(Set.of(A, B, C), Set.copyOf(scenario.proposals.peek().isr()));
  }

  @Test
  void s20_a_follower_on_an_ineligible_broker_is_not_proposed_for_the_isr() {
    scenario.replica(C).eligible = false;
    leadAlone(1, A, B);

    scenario.fetchAs(C, A, /* offset= */ 0, /* lastEpoch= */ -1);

    assertTrue(scenario.proposals.isEmpty());
  }

  @Test
  void a_follower_that_still_has_deleted_records_is_not_proposed() {
    a.inEpoch(1).withBatchUpTo(10).withHighWatermark(10).with(new LogStartAdvanced(10));
    leadAlone(2, A, B);

    scenario.fetchAs(C, A, /* offset= */ 10, /* lastEpoch= */ 0);

    assertTrue(scenario.proposals.isEmpty());
  }

  @Test
  void a_follower_with_a_waiting_fetch_is_proposed_for_the_isr_as_soon_as_its_broker_is_eligible() {
    scenario.replica(C).eligible = false;
    leadAlone(0, A, B);
    scenario.sendRequest(
        A,
        scenario.followerFetchRequest(
            C, /* offset= */ 0, /* lastEpoch= */ -1, /* maxWaitMs= */ 10_000));
    assertTrue(scenario.proposals.isEmpty());
    scenario.replica(C).eligible = true;

    scenario.sendViewTo(A);

    assertEquals(Set.of(A, B, C), Set.copyOf(scenario.proposals.peek().isr()));
  }

  /** After this error, the follower may empty its log. */
  @Test
  void an_out_of_range_fetch_invalidates_the_earlier_progress_of_a_follower_for_joining_the_isr() {
    scenario.replica(C).eligible = false;
    a.inEpoch(0).withBatchUpTo(10).withHighWatermark(10);
    leadAlone(1, A, B);
    scenario.fetchAs(C, A, /* offset= */ 10, /* lastEpoch= */ 0);
    assertEquals(
        ErrorCode.OFFSET_OUT_OF_RANGE,
        scenario.fetchAs(C, A, /* offset= */ 10, /* lastEpoch= */ -1).error());
    scenario.replica(C).eligible = true;

    scenario.sendViewTo(A);

    assertTrue(scenario.proposals.isEmpty());
    scenario.fetchAs(C, A, /* offset= */ 10, /* lastEpoch= */ 0);
    assertEquals(Set.of(A, B, C), Set.copyOf(scenario.proposals.peek().isr()));
  }

  /**
   * Scenario s21: a follower is joining. The high watermark waits for a follower as soon as it is
   * proposed for the ISR, because the controller may already have accepted it.
   */
  @Test
  void s21_while_a_follower_is_joining_the_high_watermark_waits_for_it() {
    leadAlone(0, A, B);
    scenario.fetchAs(B, A, /* offset= */ 0, /* lastEpoch= */ -1);
    scenario.fetchAs(C, A, /* offset= */ 0, /* lastEpoch= */ -1);
    assertEquals(1, scenario.proposals.size());
    append(10);

    scenario.fetchAs(B, A, /* offset= */ 10, /* lastEpoch= */ 0);

    assertEquals(0, a.highWatermark());
  }

  /** The follower had caught up before its restart, but may have lost its log since. */
  @Test
  void s21_the_high_watermark_ignores_the_progress_of_an_earlier_incarnation() {
    leadAlone(0, A, B);
    append(1);
    scenario.fetchAs(B, A, /* offset= */ 1, /* lastEpoch= */ 0);
    scenario.fetchAs(C, A, /* offset= */ 1, /* lastEpoch= */ 0);
    scenario.proposals.clear();
    scenario.replica(C).brokerEpoch++;
    scenario.elect(A, /* leaderEpoch= */ 0, A, B);

    scenario.fetchAs(C, A, /* offset= */ 0, /* lastEpoch= */ -1);
    append(9);
    scenario.fetchAs(B, A, /* offset= */ 10, /* lastEpoch= */ 0);

    assertEquals(10, a.highWatermark());
  }

  /**
   * Scenario s22: a follower is leaving. The high watermark keeps waiting for a lagging follower
   * until the controller has accepted its removal.
   */
  @Test
  void s22_an_isr_shrink_advances_the_high_watermark_only_after_the_controller_accepts_it() {
    leadAlone(0, A, B, C);
    append(10);
    scenario.fetchAs(B, A, /* offset= */ 10, /* lastEpoch= */ 0);
    scenario.advanceMs(ReplicaSettings.DEFAULT.lagTimeMaxMs() / 2 + 1);
    scenario.fetchAs(B, A, /* offset= */ 10, /* lastEpoch= */ 0);
    scenario.advanceMs(ReplicaSettings.DEFAULT.lagTimeMaxMs() / 2 + 1);
    Proposal shrink = scenario.proposals.poll();
    assertEquals(List.of(A, B), shrink.isr());
    assertEquals(0, a.highWatermark());

    scenario.accept(shrink);

    assertEquals(10, a.highWatermark());
  }

  /**
   * Scenario s23: below min ISR. Writes with {@code acks=all} are rejected before they are
   * appended, and nothing is committed until the controller has accepted a large enough ISR.
   */
  @Test
  void s23_below_min_isr_nothing_is_committed_until_the_controller_accepts_the_isr_expansion() {
    scenario.minInsync(3);
    leadAlone(0, A, B);
    append(4);
    scenario.fetchAs(B, A, /* offset= */ 4, /* lastEpoch= */ 0);
    scenario.fetchAs(C, A, /* offset= */ 4, /* lastEpoch= */ 0);
    Proposal expand = scenario.proposals.poll();
    assertEquals(0, a.highWatermark());

    scenario.accept(expand);

    assertEquals(4, a.highWatermark());
  }

  @Test
  void s23_below_min_isr_an_acks_all_write_is_rejected_before_it_is_appended() {
    scenario.minInsync(2);
    leadAlone(0, A);

    long rejected = scenario.produce(A, Acks.ALL, "m");

    assertEquals(ErrorCode.NOT_ENOUGH_REPLICAS, scenario.errorOf(rejected));
    scenario.runUntilIdle();
    assertEquals(0, a.endOffset());
  }

  /**
   * Scenario s24: an old answer to a proposal. The leader ignores the controller's answer if it has
   * already received newer metadata.
   */
  @Test
  void
      s24_a_controller_response_that_arrives_after_newer_metadata_neither_changes_the_isr_nor_delays_commits() {
    leadAlone(0, A, B);
    append(1);
    scenario.fetchAs(B, A, /* offset= */ 1, /* lastEpoch= */ 0);
    scenario.fetchAs(C, A, /* offset= */ 1, /* lastEpoch= */ 0);
    Proposal expand = scenario.proposals.poll();
    scenario.decide(A, /* leaderEpoch= */ 0, A, B, C);
    PartitionState expanded = scenario.state();
    scenario.replica(B).eligible = false;
    scenario.replica(C).eligible = false;
    scenario.decide(A, /* leaderEpoch= */ 0, A);
    scenario.sendViewTo(A);

    scenario.input(
        A,
        new ReplicaInput.IsrResponseReceived(
            expand.effect().requestId(), ErrorCode.NONE, expanded));
    append(1);

    assertEquals(2, a.highWatermark(), "the leader commits without B and C");
    scenario.advanceMs(ReplicaSettings.DEFAULT.requestTimeoutMs() + 1);
    assertTrue(scenario.proposals.isEmpty());

    // The leader's next proposal shows which ISR and partition epoch it considers current.
    scenario.replica(C).eligible = true;
    scenario.sendViewTo(A);
    scenario.fetchAs(C, A, /* offset= */ 2, /* lastEpoch= */ 0);
    Proposal next = scenario.proposals.remove();
    assertEquals(List.of(A, C), next.isr());
    assertEquals(scenario.state().partitionEpoch(), next.effect().request().partitionEpoch());
  }

  /**
   * Scenario s25: a lost answer to a proposal. The controller rejects the retry as outdated, and
   * the leader keeps the proposal pending until the metadata shows the outcome.
   */
  @Test
  void s25_a_proposal_with_a_lost_response_stays_pending_until_the_metadata_resolves_it() {
    leadAlone(0, A, B);
    append(1);
    scenario.fetchAs(B, A, /* offset= */ 1, /* lastEpoch= */ 0);
    scenario.fetchAs(C, A, /* offset= */ 1, /* lastEpoch= */ 0);
    scenario.proposals.poll();
    scenario.decide(A, /* leaderEpoch= */ 0, A, B, C);
    scenario.advanceMs(ReplicaSettings.DEFAULT.requestTimeoutMs() + 1);
    Proposal retry = scenario.proposals.poll();
    scenario.accept(retry);
    append(1);

    scenario.fetchAs(B, A, /* offset= */ 2, /* lastEpoch= */ 0);
    assertEquals(1, a.highWatermark());
    scenario.sendViewTo(A);
    scenario.fetchAs(C, A, /* offset= */ 2, /* lastEpoch= */ 0);

    assertEquals(2, a.highWatermark());
    assertTrue(scenario.proposals.isEmpty());
  }

  /**
   * Scenario s26: a controller that was replaced. A controller that sees newer epochs than its own
   * answers {@code NOT_CONTROLLER}, and the leader retries its proposal.
   */
  @Test
  void s26_a_proposal_is_retried_after_a_not_controller_error() {
    leadAlone(0, A, B);
    scenario.fetchAs(B, A, /* offset= */ 0, /* lastEpoch= */ -1);
    scenario.fetchAs(C, A, /* offset= */ 0, /* lastEpoch= */ -1);
    scenario.respondToProposal(scenario.proposals.poll(), ErrorCode.NOT_CONTROLLER);

    scenario.advanceMs(ReplicaSettings.DEFAULT.retryBackoffMs());

    assertEquals(Set.of(A, B, C), Set.copyOf(scenario.proposals.poll().isr()));
  }

  /**
   * Scenario s28: a follower restarts during a proposal. The controller refuses to add the follower
   * under its old broker epoch, because it may have lost records in the restart.
   */
  @Test
  void s28_commits_resume_after_an_isr_expansion_with_an_old_broker_epoch_is_rejected() {
    leadAlone(0, A, B);
    append(4);
    scenario.fetchAs(C, A, /* offset= */ 4, /* lastEpoch= */ 0);
    Proposal expand = scenario.proposals.poll();
    scenario.replica(C).brokerEpoch++;
    append(2);
    long waiting = scenario.produce(A, Acks.ALL, "m");
    scenario.runUntilIdle();
    scenario.sendViewTo(A);
    scenario.fetchAs(B, A, /* offset= */ 7, /* lastEpoch= */ 0);
    assertNull(scenario.produceResponse(waiting));

    scenario.accept(expand);
    scenario.advanceMs(ReplicaSettings.DEFAULT.retryBackoffMs());
    scenario.accept(scenario.proposals.poll());

    assertEquals(7, a.highWatermark());
    assertEquals(ErrorCode.NONE, scenario.errorOf(waiting));
  }

  /** Otherwise the ISR has a replica that lost its log since, and the controller may elect it. */
  @Test
  void s28_a_retried_isr_expansion_does_not_add_a_follower_that_has_restarted_since_it_caught_up() {
    leadAlone(0, A, B);
    append(4);
    scenario.fetchAs(C, A, /* offset= */ 4, /* lastEpoch= */ 0);
    scenario.proposals.poll();
    scenario.replica(C).brokerEpoch++;
    scenario.sendViewTo(A);
    scenario.fetchAs(C, A, /* offset= */ 0, /* lastEpoch= */ -1);

    scenario.advanceMs(ReplicaSettings.DEFAULT.requestTimeoutMs() + 1);
    scenario.accept(scenario.proposals.poll());

    assertEquals(List.of(A, B), scenario.state().isr());
  }

  @Test
  void s29_the_high_watermark_does_not_wait_for_a_fenced_follower() {
    scenario.replica(C).eligible = false;
    leadAlone(0, A, B);
    scenario.fetchAs(C, A, /* offset= */ 0, /* lastEpoch= */ -1);
    append(3);

    scenario.fetchAs(B, A, /* offset= */ 3, /* lastEpoch= */ 0);

    assertEquals(3, a.highWatermark());
  }

  /**
   * Scenario s36: lag time. A follower stays in sync if each fetch reaches the log end offset that
   * the leader had at the previous fetch, or if it is at the end of an idle log.
   */
  @Test
  void s36_a_follower_that_reaches_the_previous_log_end_was_caught_up_at_its_previous_fetch() {
    long ms = MILLISECONDS.toNanos(1);
    FollowerProgress follower = FollowerProgress.initial(0, false);

    follower.recordFetch(
        /* ackOffset= */ 5,
        /* fetchBrokerEpoch= */ 1,
        /* leaderEndOffset= */ 10,
        /* nowNanos= */ 5_000 * ms);
    follower.recordFetch(
        /* ackOffset= */ 10,
        /* fetchBrokerEpoch= */ 1,
        /* leaderEndOffset= */ 15,
        /* nowNanos= */ 10_000 * ms);

    assertTrue(
        follower.isCaughtUp(
            /* leaderEndOffset= */ 15,
            /* nowNanos= */ 35_000 * ms,
            /* lagTimeNanos= */ 30_000 * ms));
    assertTrue(
        !follower.isCaughtUp(
            /* leaderEndOffset= */ 15,
            /* nowNanos= */ 35_001 * ms,
            /* lagTimeNanos= */ 30_000 * ms));
  }

  @Test
  void s36_a_caught_up_follower_of_an_idle_partition_stays_in_the_isr_without_fetching() {
    leadAlone(0, A, B);
    scenario.fetchAs(B, A, /* offset= */ 0, /* lastEpoch= */ -1);

    for (int hour = 0; hour < 24; hour++) {
      scenario.advanceMs(3_600_000);
    }

    assertTrue(scenario.proposals.isEmpty());
  }

  /**
   * Scenario s37: a clock jumps. A forward jump removes only followers that really lack records,
   * and a backward jump does not count against a follower.
   */
  @Test
  void s37_a_clock_jump_evicts_only_lagging_followers() {
    leadAlone(0, A, B, C);
    append(1);
    scenario.fetchAs(B, A, /* offset= */ 1, /* lastEpoch= */ 0);
    scenario.fetchAs(C, A, /* offset= */ 0, /* lastEpoch= */ -1);

    scenario.advanceMs(60_000);

    assertEquals(List.of(A, B), scenario.proposals.poll().isr());
  }

  @Test
  void s37_a_backward_clock_jump_does_not_penalize_a_follower() {
    FollowerProgress follower = FollowerProgress.initial(0, true);
    follower.recordFetch(
        /* ackOffset= */ 5,
        /* fetchBrokerEpoch= */ 1,
        /* leaderEndOffset= */ 5,
        /* nowNanos= */ 100);

    follower.recordFetch(
        /* ackOffset= */ 5,
        /* fetchBrokerEpoch= */ 1,
        /* leaderEndOffset= */ 5,
        /* nowNanos= */ 50);

    assertTrue(
        follower.isCaughtUp(/* leaderEndOffset= */ 9, /* nowNanos= */ 110, /* lagTimeNanos= */ 10));
  }
}
