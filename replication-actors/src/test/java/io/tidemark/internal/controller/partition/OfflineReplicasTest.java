package io.tidemark.internal.controller.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.ReportReplicas;
import io.tidemark.internal.protocol.controller.ControllerRequest.StepAside;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class OfflineReplicasTest {
  private final ControllerFixture controller = ControllerFixture.withBrokers(1, 2, 3);

  private ErrorCode offline(int broker, PartitionId partition) {
    return controller.errorOf(
        new ReportReplicas(
            broker, controller.brokerEpoch(broker), List.of(partition), List.of(), List.of()));
  }

  private ErrorCode online(int broker, PartitionId partition) {
    return controller.errorOf(
        new ReportReplicas(
            broker, controller.brokerEpoch(broker), List.of(), List.of(), List.of(partition)));
  }

  @Test
  void a_leader_whose_log_failed_loses_only_that_partition_and_the_leader_epoch_increases() {
    PartitionId bad = controller.createTopic("bad", 3, Map.of());
    PartitionId good = controller.createTopic("good", 3, Map.of());
    PartitionState before = controller.state(bad);
    PartitionState others = controller.state(good);

    assertEquals(ErrorCode.NONE, offline(before.leader(), bad));

    PartitionState after = controller.state(bad);
    assertEquals(List.of(before.leader()), after.offline());
    assertFalse(after.isr().contains(before.leader()));
    assertTrue(after.isr().contains(after.leader()));
    assertEquals(before.leaderEpoch() + 1, after.leaderEpoch());
    assertEquals(others, controller.state(good));
    assertFalse(controller.image.brokers().get(before.leader()).fenced());
  }

  private void stepAside(int broker, boolean keepsMinInsync) {
    assertEquals(
        ErrorCode.NONE,
        controller.errorOf(new StepAside(broker, controller.brokerEpoch(broker), keepsMinInsync)));
  }

  @Test
  void leaders_with_hanging_disks_go_offline_until_only_one_isr_member_is_left() {
    PartitionId partition = controller.createTopic("orders", 3, Map.of("min-insync-replicas", "2"));

    for (int i = 0; i < 3; i++) {
      stepAside(controller.state(partition).leader(), false);
    }

    PartitionState after = controller.state(partition);
    assertEquals(List.of(after.leader()), after.isr());
    assertEquals(2, after.offline().size());
  }

  @Test
  void leaders_with_slow_or_full_disks_go_offline_only_down_to_min_isr() {
    PartitionId partition = controller.createTopic("orders", 3, Map.of("min-insync-replicas", "2"));
    int first = controller.state(partition).leader();

    for (int i = 0; i < 3; i++) {
      stepAside(controller.state(partition).leader(), true);
    }

    assertEquals(List.of(first), controller.state(partition).offline());
    assertEquals(2, controller.state(partition).isr().size());
  }

  @Test
  void a_single_offline_replica_is_reelected_in_a_newer_epoch_only_when_it_is_reported_online() {
    PartitionId partition = controller.createTopic("single", 1, Map.of());
    PartitionState before = controller.state(partition);
    int only = before.leader();

    offline(only, partition);
    assertEquals(PartitionState.NO_LEADER, controller.state(partition).leader());
    controller.restartCleanly(only, /* incarnation= */ 2);
    assertEquals(PartitionState.NO_LEADER, controller.state(partition).leader());
    online(only, partition);
    controller.compareEqualLogs(only);

    PartitionState after = controller.state(partition);
    assertEquals(only, after.leader());
    assertEquals(List.of(), after.offline());
    assertThat(after.leaderEpoch()).isGreaterThan(before.leaderEpoch());
  }

  @Test
  void a_follower_whose_log_failed_leaves_the_in_sync_replicas_at_once() {
    PartitionId partition = controller.createTopic("orders", 3, Map.of());
    PartitionState before = controller.state(partition);
    int follower = before.leader() % 3 + 1;

    offline(follower, partition);

    PartitionState after = controller.state(partition);
    assertEquals(2, after.isr().size());
    assertFalse(after.isr().contains(follower));
    assertEquals(before.leader(), after.leader());
    assertEquals(before.leaderEpoch(), after.leaderEpoch());
  }

  @Test
  void an_offline_replica_cannot_join_the_isr_until_it_is_reported_online() {
    PartitionId partition = controller.createTopic("orders", 3, Map.of());
    int leader = controller.state(partition).leader();
    int follower = leader % 3 + 1;
    offline(follower, partition);

    assertEquals(
        ErrorCode.INELIGIBLE_REPLICA, controller.proposeIsr(partition, List.of(leader, follower)));
    online(follower, partition);

    assertEquals(ErrorCode.NONE, controller.proposeIsr(partition, List.of(1, 2, 3)));
  }

  @Test
  void a_report_from_an_older_broker_incarnation_is_rejected_as_stale() {
    PartitionId partition = controller.createTopic("orders", 3, Map.of());
    ReportReplicas old =
        new ReportReplicas(1, controller.brokerEpoch(1), List.of(partition), List.of(), List.of());
    controller.restartCleanly(1, /* incarnation= */ 2);

    assertEquals(ErrorCode.STALE_BROKER_EPOCH, controller.errorOf(old));
    assertEquals(List.of(), controller.state(partition).offline());
  }

  private ErrorCode damaged(int broker, PartitionId partition) {
    return controller.errorOf(
        new ReportReplicas(
            broker, controller.brokerEpoch(broker), List.of(), List.of(partition), List.of()));
  }

  @Test
  void a_leader_with_a_damaged_log_hands_over_and_is_no_longer_eligible() {
    PartitionId partition = controller.createTopic("orders", 2, Map.of("min-insync-replicas", "2"));
    int leader = controller.state(partition).leader();

    damaged(leader, partition);

    PartitionState after = controller.state(partition);
    assertThat(after.leader()).isNotEqualTo(leader).isNotEqualTo(PartitionState.NO_LEADER);
    assertEquals(List.of(leader), after.offline());
    assertEquals(List.of(after.leader()), after.isr());
    assertEquals(List.of(), after.elr());
  }

  @Test
  void the_last_in_sync_replica_stays_in_the_isr_even_with_a_damaged_log() {
    PartitionId partition = controller.createTopic("orders", 2, Map.of());
    int leader = controller.state(partition).leader();
    controller.state(partition).replicas().stream()
        .filter(it -> it != leader)
        .forEach(controller::reportCrash);
    PartitionState before = controller.state(partition);

    damaged(leader, partition);

    assertEquals(before, controller.state(partition));
  }

  @Test
  void a_replica_that_comes_back_online_bumps_the_leader_epoch_to_fence_its_old_fetches() {
    PartitionId partition = controller.createTopic("orders", 3, Map.of());
    PartitionState before = controller.state(partition);
    int follower = before.leader() % 3 + 1;
    offline(follower, partition);
    assertEquals(before.leaderEpoch(), controller.state(partition).leaderEpoch());

    online(follower, partition);

    PartitionState after = controller.state(partition);
    assertEquals(before.leader(), after.leader());
    assertEquals(before.leaderEpoch() + 1, after.leaderEpoch());
  }
}
