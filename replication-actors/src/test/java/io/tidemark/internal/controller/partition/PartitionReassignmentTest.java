package io.tidemark.internal.controller.partition;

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

/** Reassignments of partitions to other replicas (KIP-455). */
class PartitionReassignmentTest {
  private final ControllerFixture controller = ControllerFixture.withBrokers(0, 1, 2, 3, 4, 5);
  private PartitionId partition;

  private PartitionState state() {
    return controller.state(partition);
  }

  private ErrorCode reassign(Integer... replicas) {
    return controller.errorOf(new AlterPartitionReassignment("orders", 0, List.of(replicas)));
  }

  private ErrorCode cancel() {
    return controller.errorOf(new AlterPartitionReassignment("orders", 0, null));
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
  }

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
  void removing_replicas_completes_at_once_if_the_target_replicas_are_in_sync() {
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

    assertEquals(0, state().leader());
    assertEquals(epoch + 1, state().leaderEpoch());
    assertEquals(List.of(0), state().isr());
  }

  @Test
  void cancelling_is_rejected_when_only_added_replicas_have_all_records() {
    createPartitionOn(0, 1);
    reassign(3, 4);
    proposeIsr(List.of(0, 1, 3));
    controller.restartUncleanly(0, /* incarnation= */ 2);
    controller.restartUncleanly(1, /* incarnation= */ 2);
    assertEquals(List.of(3), state().isr());
    assertEquals(List.of(), state().elr());

    assertEquals(ErrorCode.INVALID_REPLICA_ASSIGNMENT, cancel());
    assertEquals(List.of(3), state().isr());
  }

  @Test
  void a_reassignment_that_would_drop_the_only_replica_with_all_records_is_rejected() {
    createPartitionOn(0, 1);
    reassign(3, 4);
    proposeIsr(List.of(0, 1, 3));
    controller.restartUncleanly(0, /* incarnation= */ 2);
    controller.restartUncleanly(1, /* incarnation= */ 2);
    PartitionState before = state();
    assertEquals(List.of(3), before.isr());

    assertEquals(ErrorCode.INVALID_REPLICA_ASSIGNMENT, reassign(4, 5));
    assertEquals(before, state());

    assertEquals(ErrorCode.NONE, reassign(3, 5));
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
  void cancelling_is_accepted_when_the_isr_is_already_empty_after_unclean_restarts() {
    createPartitionOn(0, 1);
    reassign(0, 1, 3);
    proposeIsr(List.of(0, 1, 3));
    reassign(0, 1, 3, 4);
    assertEquals(List.of(4), state().adding());
    List.of(0, 1, 3).forEach(id -> controller.restartUncleanly(id, /* incarnation= */ 2));
    assertEquals(List.of(), state().isr());

    assertEquals(ErrorCode.NONE, cancel(), "there is nothing left to lose");
    assertEquals(List.of(0, 1, 3), state().replicas());
  }
}
