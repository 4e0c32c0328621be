package io.tidemark.internal.controller.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartitionReassignment;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reassignments of partitions to other replicas (KIP-455). */
class PartitionReassignmentTest {
  private final ControllerFixture controller = ControllerFixture.withBrokers(0, 1, 2, 3, 4, 5);
  private PartitionId partition;

  private PartitionState state() {
    return controller.state(partition);
  }

  private ErrorCode reassign(Integer... replicas) {
    return request(List.of(replicas));
  }

  private ErrorCode cancel() {
    return request(null);
  }

  /** Sends the request, after which all unfenced brokers confirm that they run. */
  private ErrorCode request(List<Integer> replicas) {
    ErrorCode error = controller.errorOf(new AlterPartitionReassignment("orders", 0, replicas));
    controller.confirmRemovals();
    return error;
  }

  /** Sends the request, after which only these brokers send heartbeats for half a session. */
  private void requestWhileRunning(List<Integer> replicas, int... running) {
    assertEquals(
        ErrorCode.NONE, controller.errorOf(new AlterPartitionReassignment("orders", 0, replicas)));
    controller.run(ControllerFixture.SECOND, running);
  }

  /** A partition on exactly these brokers, all of them in sync, the first one its leader. */
  private void createPartitionOn(Integer... replicas) {
    partition = controller.createTopic("orders", replicas.length, Map.of());
    reassign(replicas[0]);
    proposeIsr(state().replicas());
    reassign(replicas);
    proposeIsr(state().replicas());
    assertEquals(List.of(replicas), state().replicas());
    assertEquals(List.of(), state().adding());
    assertEquals(List.of(), state().removing());
  }

  private void proposeIsr(List<Integer> isr) {
    List<Integer> members = new ArrayList<>(isr);
    if (!members.contains(state().leader())) {
      members.add(state().leader());
    }
    assertEquals(ErrorCode.NONE, controller.proposeIsr(partition, members));
    controller.confirmRemovals();
  }

  /**
   * Scenario s43: a reassignment removes the leader. The old replicas stay until all target
   * replicas are in sync, and only then does the removed leader hand over.
   */
  @Test
  void
      s43_old_replicas_stay_until_all_target_replicas_are_in_sync_and_then_the_removed_leader_hands_over() {
    createPartitionOn(0, 1, 2, 3, 4);
    List.of(1, 2, 3, 4).forEach(controller::reportCrash);
    controller.restartCleanly(1, /* incarnation= */ 2);
    assertEquals(0, state().leader());
    int epoch = state().leaderEpoch();

    assertEquals(ErrorCode.NONE, reassign(2, 3, 4, 5));
    assertEquals(List.of(2, 3, 4, 5, 0, 1), state().replicas());
    assertEquals(List.of(5), state().adding());
    assertEquals(List.of(0, 1), state().removing());

    proposeIsr(List.of(0, 1, 5));
    assertEquals(List.of(2, 3, 4, 5, 0, 1), state().replicas(), "5 alone is no ISR to live on");
    assertEquals(0, state().leader());
    assertEquals(epoch, state().leaderEpoch());

    List.of(2, 3, 4).forEach(id -> controller.restartCleanly(id, /* incarnation= */ 2));
    proposeIsr(List.of(0, 1, 2, 3, 5));
    assertEquals(List.of(0, 1), state().removing());

    proposeIsr(List.of(0, 2, 3, 4, 5));
    assertEquals(List.of(2, 3, 4, 5), state().replicas());
    assertEquals(List.of(2, 3, 4, 5), state().isr());
    assertEquals(List.of(), state().adding());
    assertEquals(List.of(), state().removing());
    assertEquals(2, state().leader());
    assertEquals(epoch + 1, state().leaderEpoch());
  }

  @Test
  void a_cancelled_reassignment_keeps_the_new_leader_while_the_only_old_replica_shuts_down() {
    createPartitionOn(0);
    reassign(1, 2);
    controller.requestShutdown(0);
    proposeIsr(List.of(0, 1));
    assertEquals(1, state().leader());

    assertEquals(ErrorCode.NONE, cancel());
    assertThat(state().isr()).containsExactly(0, 1);
    assertEquals(1, state().leader());

    controller.reportCrash(0);
    controller.restartCleanly(0, /* incarnation= */ 2);
    proposeIsr(List.of(0, 1));
    assertEquals(List.of(0), state().replicas());
    assertEquals(0, state().leader());
  }

  @Test
  void a_leader_that_stays_keeps_its_epoch_until_a_replica_is_removed() {
    createPartitionOn(0, 1, 2);
    int epoch = state().leaderEpoch();

    reassign(1, 0, 3);
    assertEquals(epoch, state().leaderEpoch());
    proposeIsr(List.of(0, 1, 2, 3));

    assertEquals(List.of(1, 0, 3), state().replicas());
    assertEquals(0, state().leader());
    assertEquals(epoch + 1, state().leaderEpoch());
  }

  @Test
  void a_removed_replica_is_added_again_in_a_new_leader_epoch() {
    createPartitionOn(0, 1, 2);
    int epoch = state().leaderEpoch();

    reassign(0, 1);
    reassign(0, 1, 2);

    assertEquals(List.of(2), state().adding());
    assertEquals(0, state().leader());
    assertEquals(epoch + 1, state().leaderEpoch(), "what it fetched in the old epoch is no sign");
  }

  @Test
  void removing_replicas_needs_no_copying_if_the_target_replicas_are_in_sync() {
    createPartitionOn(0, 1, 2);

    reassign(2, 1);

    assertEquals(List.of(2, 1), state().replicas());
    assertEquals(List.of(2, 1), state().isr());
    assertEquals(2, state().leader());
  }

  @Test
  void moving_the_only_replica_keeps_the_effective_replication_factor_at_one() {
    createPartitionOn(0);

    reassign(1);

    assertEquals(List.of(1, 0), state().replicas());
    assertEquals(1, state().replicationFactor(), "one in-sync replica is still enough");
    assertEquals(List.of(0), state().isr());
    assertEquals(0, state().leader());
    proposeIsr(List.of(0, 1));
    assertEquals(List.of(1), state().replicas());
    assertEquals(1, state().leader());
  }

  @Test
  void cancelling_a_reassignment_restores_the_original_replicas() {
    createPartitionOn(0, 1, 2);
    reassign(3, 4, 5);
    proposeIsr(List.of(0, 1, 2, 3));

    assertEquals(ErrorCode.NONE, cancel());

    assertEquals(List.of(0, 1, 2), state().replicas());
    assertEquals(List.of(0, 1, 2), state().isr());
    assertEquals(List.of(), state().adding());
    assertEquals(0, state().leader());
  }

  @Test
  void a_cancelled_reassignment_takes_the_leadership_from_an_added_replica() {
    createPartitionOn(0, 1, 2);
    reassign(3, 4, 5);
    proposeIsr(List.of(0, 1, 3));
    controller.reportCrash(0);
    controller.reportCrash(1);
    assertEquals(3, state().leader());
    controller.restartCleanly(0, /* incarnation= */ 2);
    proposeIsr(List.of(0, 3));
    int epoch = state().leaderEpoch();

    assertEquals(ErrorCode.NONE, cancel());

    assertEquals(3, state().leader(), "until all original replicas are in sync");
    controller.restartCleanly(1, /* incarnation= */ 2);
    proposeIsr(List.of(0, 1, 2, 3));
    assertEquals(0, state().leader());
    assertThat(state().leaderEpoch()).isGreaterThan(epoch);
    assertEquals(List.of(0, 1, 2), state().replicas());
  }

  /** Starts a move from [0, 1] to [3, 1] that hangs, because broker 1 is down. */
  private void startHangingMove() {
    createPartitionOn(0, 1);
    controller.reportCrash(1);
    reassign(3, 1);
    proposeIsr(List.of(0, 3));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void cancelling_keeps_an_added_replica_that_is_the_last_running_copy(boolean isCrashNoticed) {
    startHangingMove();
    if (isCrashNoticed) {
      controller.reportCrash(0);
    }

    requestWhileRunning(null, 3);

    assertEquals(List.of(1, 0, 3), state().replicas());
    assertEquals(List.of(3), state().removing());
    assertEquals(2, state().replicationFactor());
  }

  @Test
  void replacing_a_move_keeps_the_last_running_copy_until_the_new_target_is_in_sync() {
    startHangingMove();
    controller.reportCrash(0);

    reassign(4, 5);
    assertEquals(3, state().leader());
    proposeIsr(List.of(3, 4, 5));

    assertEquals(List.of(4, 5), state().replicas());
  }

  @Test
  void cancelling_a_replaced_move_returns_to_the_replicas_before_the_first_move() {
    startHangingMove();
    reassign(4, 5);

    cancel();
    controller.restartCleanly(1, /* incarnation= */ 2);
    proposeIsr(List.of(0, 1, 3));

    assertThat(state().replicas()).containsExactlyInAnyOrder(0, 1);
  }

  @Test
  void a_move_to_a_broker_that_has_just_died_removes_no_replica_and_can_be_cancelled() {
    createPartitionOn(0, 1, 2);
    controller.heartbeat(2);

    requestWhileRunning(List.of(2), 0, 1);
    assertEquals(List.of(2, 0, 1), state().isr(), "the controller has not noticed the death");
    controller.reportCrash(2);

    assertEquals(ErrorCode.NONE, cancel());
    assertEquals(List.of(0, 1), state().isr());
    assertEquals(List.of(), state().removing());
  }

  @Test
  void a_move_does_not_complete_if_the_new_replica_dies_while_it_joins_the_isr() {
    createPartitionOn(0);
    requestWhileRunning(List.of(1), 0, 1);

    controller.proposeIsr(partition, List.of(0, 1));
    controller.run(ControllerFixture.SECOND, 0);

    assertEquals(List.of(1, 0), state().replicas());
  }

  @Test
  void a_new_controller_completes_a_move_only_after_a_heartbeat_from_the_target() {
    createPartitionOn(0, 1);
    requestWhileRunning(List.of(1), 0);

    controller.failOver();
    controller.run(ControllerFixture.SECOND, 0);
    assertEquals(List.of(1, 0), state().replicas());
    controller.run(ControllerFixture.SECOND, 0, 1);

    assertEquals(List.of(1), state().replicas());
  }

  @Test
  void cancelling_drops_an_unfinished_copy_only_if_the_in_sync_replicas_run() {
    createPartitionOn(0, 1);
    controller.reportCrash(1);
    reassign(3, 1);

    requestWhileRunning(null, 3);
    assertEquals(List.of(1, 0, 3), state().replicas());
    controller.run(ControllerFixture.SECOND, 0, 3);

    assertEquals(List.of(1, 0), state().replicas(), "without waiting for broker 1");
    assertEquals(List.of(), state().removing());
  }

  @Test
  void cancelling_fails_when_no_reassignment_is_in_progress() {
    createPartitionOn(0, 1);
    assertEquals(ErrorCode.NO_REASSIGNMENT_IN_PROGRESS, cancel());
  }

  @Test
  void a_new_reassignment_replaces_the_one_in_progress() {
    createPartitionOn(0, 1, 2);
    reassign(0, 1, 3);
    proposeIsr(List.of(0, 1, 2, 3));
    assertEquals(List.of(0, 1, 3), state().replicas(), "done");
    reassign(0, 1, 4);

    assertEquals(ErrorCode.NONE, reassign(0, 1, 5));

    assertEquals(List.of(0, 1, 5, 3), state().replicas());
    assertEquals(List.of(5), state().adding());
    assertEquals(List.of(3), state().removing());
  }

  @Test
  void a_repeated_request_changes_nothing() {
    createPartitionOn(0, 1, 2);
    reassign(3, 4, 5);
    int partitionEpoch = state().partitionEpoch();

    assertEquals(ErrorCode.NONE, reassign(3, 4, 5));

    assertEquals(partitionEpoch, state().partitionEpoch());
  }

  @Test
  void a_reassignment_that_only_reorders_the_replicas_keeps_the_current_leader() {
    createPartitionOn(0, 1, 2);

    reassign(2, 1, 0);

    assertEquals(List.of(2, 1, 0), state().replicas());
    assertEquals(0, state().leader(), "until leaders are balanced");
    assertNotEquals(0, state().partitionEpoch());
  }

  @Test
  void unknown_duplicate_and_empty_broker_lists_are_rejected() {
    createPartitionOn(0, 1, 2);
    assertEquals(ErrorCode.INVALID_REPLICA_ASSIGNMENT, reassign(0, 9));
    assertEquals(ErrorCode.INVALID_REPLICA_ASSIGNMENT, reassign(0, 0));
    assertEquals(ErrorCode.INVALID_REPLICA_ASSIGNMENT, reassign());
    AlterPartitionReassignment noReplicas =
        new AlterPartitionReassignment("orders", 0, Arrays.asList(1, null));
    assertEquals(ErrorCode.INVALID_REPLICA_ASSIGNMENT, controller.errorOf(noReplicas));
  }

  @Test
  void reassigning_an_unknown_partition_is_rejected() {
    createPartitionOn(0, 1, 2);
    assertRejectedAsUnknown(
        "partition 1 does not exist; the topic has partitions 0 to 0", "orders", 1);
    assertRejectedAsUnknown(
        "partition -1 does not exist; the topic has partitions 0 to 0", "orders", -1);
    assertRejectedAsUnknown("this topic does not exist", "others", 0);
    assertRejectedAsUnknown("this topic does not exist", null, 0);
  }

  private void assertRejectedAsUnknown(String reason, String topic, int number) {
    AlterPartitionReassignment request = new AlterPartitionReassignment(topic, number, List.of(1));
    assertEquals(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, controller.errorOf(request));
    assertEquals(reason, controller.errorMessageOf(request));
  }

  @Test
  void a_partition_without_a_leader_keeps_all_replicas_when_its_move_is_cancelled() {
    createPartitionOn(0, 1);
    reassign(0, 1, 3);
    proposeIsr(List.of(0, 1, 3));
    reassign(0, 1, 3, 4);
    assertEquals(List.of(4), state().adding());
    List.of(0, 1, 3).forEach(id -> controller.restartUncleanly(id, /* incarnation= */ 2));
    assertEquals(List.of(), state().isr());

    assertEquals(ErrorCode.NONE, cancel());
    assertEquals(List.of(0, 1, 3, 4), state().replicas(), "broker 4 may have the longest log");
  }
}
