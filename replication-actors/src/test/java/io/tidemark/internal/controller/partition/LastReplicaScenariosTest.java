package io.tidemark.internal.controller.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.ControllerSettings;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LastReplicaScenariosTest {
  private static final long TIMEOUT_NANOS = ControllerSettings.DEFAULT.sessionTimeout().toNanos();

  private final ControllerFixture controller = ControllerFixture.withBrokers(1, 2, 3);

  /**
   * Scenario s30: the last member of the ISR crashes. If that replica may have lost records in the
   * crash, a replica from the ELR becomes the leader instead.
   */
  @Test
  void s30_the_elr_member_is_elected_after_the_last_isr_member_restarts_uncleanly() {
    PartitionId partition = controller.createTopic("orders", 3, Map.of());
    int last = controller.state(partition).leader();
    int eligible = controller.state(partition).replicas().get(1);
    int behind = controller.state(partition).replicas().get(2);
    assertEquals(ErrorCode.NONE, controller.proposeIsr(partition, List.of(last, eligible)));
    controller.reportCrash(eligible);
    assertEquals(List.of(last), controller.state(partition).isr());
    assertEquals(List.of(eligible), controller.state(partition).elr());

    controller.restartUncleanly(last, /* incarnation= */ 2);
    assertEquals(PartitionState.NO_LEADER, controller.state(partition).leader());
    assertFalse(controller.state(partition).elr().contains(last));

    controller.restartCleanly(eligible, /* incarnation= */ 2);
    electWithEqualLogs(1, 2, 3);
    assertEquals(eligible, controller.state(partition).leader());
    assertEquals(List.of(eligible), controller.state(partition).isr());
    assertFalse(controller.state(partition).recovering());
    assertEquals(ErrorCode.NONE, controller.proposeIsr(partition, List.of(eligible, behind)));
    assertEquals(List.of(), controller.state(partition).elr());
  }

  @Test
  void a_broker_that_restarts_without_one_log_leaves_the_elr_of_only_that_partition() {
    PartitionId removed = controller.createTopic("removed", 3, Map.of());
    PartitionId kept = controller.createTopic("kept", 3, Map.of());
    List.of(1, 2, 3).forEach(controller::reportCrash);
    assertTrue(controller.state(removed).elr().contains(3));

    controller.restartWithoutLogs(3, /* incarnation= */ 2, List.of(removed));
    electWithEqualLogs(3);

    assertEquals(3, controller.state(kept).leader());
    assertEquals(PartitionState.NO_LEADER, controller.state(removed).leader());
    assertEquals(List.of(), controller.state(removed).isr());
    assertFalse(controller.state(removed).elr().contains(3));

    controller.restartCleanly(2, /* incarnation= */ 2);
    electWithEqualLogs(2, 3);
    assertEquals(2, controller.state(removed).leader());
  }

  /**
   * Scenario s31: all replicas may have lost records. The partition stays offline until all
   * replicas have returned with their logs, or unclean elections are allowed. The furthest log then
   * wins, and the possible loss is reported.
   */
  @Test
  void s31_a_partition_whose_replicas_all_restarted_uncleanly_has_no_eligible_replica() {
    PartitionId partition = controller.createTopic("orders", 3, Map.of());
    allRestartUncleanly();
    PartitionState state = controller.state(partition);
    assertEquals(PartitionState.NO_LEADER, state.leader());
    assertEquals(List.of(), state.isr());
    assertEquals(List.of(), state.elr());
  }

  private PartitionId lostByAll() {
    PartitionId partition =
        controller.createTopic("orders", 3, Map.of(TopicConfig.UNCLEAN_LEADER_ELECTION, "true"));
    List.of(1, 2, 3).forEach(controller::reportCrash);
    allRestartUncleanly();
    assertEquals(PartitionState.NO_LEADER, controller.state(partition).leader());
    return partition;
  }

  @Test
  void s31_an_unclean_election_picks_the_newest_last_epoch_and_then_the_longest_log() {
    PartitionId partition = lostByAll();
    int epoch = controller.state(partition).leaderEpoch();
    controller.setLogEnd(1, /* lastEpoch= */ 4, /* endOffset= */ 90);
    controller.setLogEnd(2, /* lastEpoch= */ 5, /* endOffset= */ 70);
    controller.setLogEnd(3, /* lastEpoch= */ 5, /* endOffset= */ 80);

    controller.tick();

    PartitionState state = controller.state(partition);
    assertEquals(3, state.leader());
    assertEquals(List.of(3), state.isr());
    assertEquals(List.of(), state.elr());
    assertEquals(epoch + 1, state.leaderEpoch());
    assertTrue(state.recovering());
  }

  @Test
  void s31_an_unclean_election_logs_a_warning_with_the_epochs_and_offsets_of_the_replicas() {
    lostByAll();
    controller.setLogEnd(1, /* lastEpoch= */ 4, /* endOffset= */ 90);
    controller.setLogEnd(2, /* lastEpoch= */ 5, /* endOffset= */ 70);
    controller.setLogEnd(3, /* lastEpoch= */ 5, /* endOffset= */ 80);

    controller.tick();

    assertEquals(1, controller.warnings.size());
    String warning = controller.warnings.get(0);
    assertTrue(warning.contains("partition 0 of topic 'orders'"), warning);
    assertTrue(warning.contains("broker 3 leads"), warning);
    assertTrue(warning.contains("1=epoch 4 offset 90, 2=epoch 5 offset 70"), warning);
  }

  @Test
  void s31_an_unclean_election_waits_for_a_silent_replica_until_a_timeout() {
    PartitionId partition = lostByAll();
    controller.setLogEnd(2, /* lastEpoch= */ 5, /* endOffset= */ 70);
    long requestedAt = controller.now;

    controller.tick();
    assertEquals(PartitionState.NO_LEADER, controller.state(partition).leader());
    controller.tickAt(requestedAt + TIMEOUT_NANOS - 1);
    assertEquals(PartitionState.NO_LEADER, controller.state(partition).leader());
    controller.tickAt(requestedAt + TIMEOUT_NANOS);

    assertEquals(2, controller.state(partition).leader());
    assertThat(controller.warnings.get(0)).contains("no response from: [1, 3]");
  }

  @Test
  void s31_a_late_log_end_report_from_before_the_previous_election_is_ignored() {
    PartitionId partition = lostByAll();
    controller.tick();
    controller.setLogEnd(1, /* lastEpoch= */ 5, /* endOffset= */ 90);
    var early = controller.logEndReport(partition, 1);
    List.of(1, 2, 3).forEach(id -> controller.setLogEnd(id, /* lastEpoch= */ 5, 70 + id));
    controller.tickAt(controller.now + LogEndPoll.RETRY_NANOS);
    controller.tick();
    assertEquals(3, controller.state(partition).leader());
    controller.reportCrash(3);
    controller.tick();

    controller.send(early);
    long requestedAt = controller.now;
    controller.tickAt(requestedAt + TIMEOUT_NANOS / 2);
    List.of(1, 2).forEach(controller::heartbeat);
    controller.tickAt(requestedAt + TIMEOUT_NANOS);

    assertEquals(2, controller.state(partition).leader());
  }

  @Test
  void s31_without_log_end_reports_the_partition_stays_offline_and_the_requests_are_retried() {
    PartitionId partition = lostByAll();
    controller.tick();
    assertEquals(3, controller.logEndRequests.size());

    for (int i = 0; i < 20; i++) {
      List.of(1, 2, 3).forEach(controller::heartbeat);
      controller.tickAt(controller.now + LogEndPoll.RETRY_NANOS);
    }

    assertEquals(PartitionState.NO_LEADER, controller.state(partition).leader());
    assertEquals(63, controller.logEndRequests.size());
  }

  @Test
  void s31_a_log_end_report_from_an_earlier_broker_incarnation_is_ignored() {
    PartitionId partition = lostByAll();
    controller.setLogEnd(1, /* lastEpoch= */ 4, /* endOffset= */ 90);
    controller.setLogEnd(2, /* lastEpoch= */ 5, /* endOffset= */ 70);
    controller.send(new ControllerInput.Tick());
    controller.restartUncleanly(2, /* incarnation= */ 3);
    controller.reportCrash(3);

    controller.tickAt(controller.now + TIMEOUT_NANOS);

    assertEquals(1, controller.state(partition).leader());
  }

  @Test
  void s31_an_elr_member_that_returns_during_an_unclean_election_is_elected_cleanly() {
    PartitionId partition =
        controller.createTopic(
            "orders",
            3,
            Map.of(
                TopicConfig.UNCLEAN_LEADER_ELECTION, "true", TopicConfig.MIN_INSYNC_REPLICAS, "1"));
    int last = controller.state(partition).leader();
    assertEquals(ErrorCode.NONE, controller.proposeIsr(partition, List.of(last)));
    controller.reportCrash(last);
    assertEquals(PartitionState.NO_LEADER, controller.state(partition).leader());
    controller.send(new ControllerInput.Tick());
    assertEquals(2, controller.logEndRequests.size());

    controller.restartCleanly(last, /* incarnation= */ 2);
    electWithEqualLogs(1, 2, 3);

    assertEquals(last, controller.state(partition).leader());
    assertFalse(controller.state(partition).recovering());
    assertEquals(List.of(), controller.warnings);
  }

  @Test
  void recovery_ends_when_the_leader_proposes_its_current_isr() {
    PartitionId partition = lostByAll();
    List.of(1, 2, 3)
        .forEach(id -> controller.setLogEnd(id, /* lastEpoch= */ 0, /* endOffset= */ 0));
    controller.tick();
    PartitionState state = controller.state(partition);
    assertTrue(state.recovering());

    assertEquals(ErrorCode.NONE, controller.proposeIsr(partition, List.of(state.leader())));

    assertFalse(controller.state(partition).recovering());
    assertEquals(state.leaderEpoch(), controller.state(partition).leaderEpoch());
  }

  /**
   * Scenario s29: a fenced follower. The controller removes a fenced follower from the ISR
   * immediately, and the high watermark no longer waits for it.
   */
  @Test
  void s29_a_fenced_follower_leaves_the_isr_at_once_without_a_new_leader_epoch() {
    PartitionId partition = controller.createTopic("orders", 3, Map.of());
    int follower = controller.state(partition).replicas().get(2);
    int leaderEpoch = controller.state(partition).leaderEpoch();
    controller.reportCrash(follower);
    assertFalse(controller.state(partition).isr().contains(follower));
    assertEquals(leaderEpoch, controller.state(partition).leaderEpoch());
  }

  @Test
  void s27_an_isr_proposal_from_a_deposed_leader_is_rejected_with_fenced_leader_epoch() {
    PartitionId partition = controller.createTopic("orders", 3, Map.of());
    var proposal = controller.isrProposal(partition, controller.state(partition).isr());
    controller.reportCrash(controller.state(partition).leader());
    assertEquals(ErrorCode.FENCED_LEADER_EPOCH, controller.errorOf(proposal));
  }

  @Test
  void after_unclean_restarts_no_election_begins_while_even_an_out_of_sync_replica_is_down() {
    PartitionId partition = controller.createTopic("orders", 3, Map.of());
    controller.reportCrash(3);
    controller.restartUncleanly(1, /* incarnation= */ 2);
    controller.restartUncleanly(2, /* incarnation= */ 2);
    assertThat(controller.state(partition).lastKnownElr()).isNotEmpty().doesNotContain(3);

    controller.tick();

    assertThat(controller.logEndRequests).isEmpty();
  }

  /** Runs the controller until no election can still be waiting for another broker than these. */
  private void electWithEqualLogs(int... running) {
    controller.compareEqualLogs(running);
    controller.run(LogComparisonElections.EXTENDED_WAIT_NANOS + TIMEOUT_NANOS, running);
  }

  private void allRestartUncleanly() {
    List.of(1, 2, 3)
        .forEach(id -> controller.register(id, /* incarnation= */ 2, /* clean= */ false));
    List.of(1, 2, 3).forEach(controller::heartbeat);
  }
}
