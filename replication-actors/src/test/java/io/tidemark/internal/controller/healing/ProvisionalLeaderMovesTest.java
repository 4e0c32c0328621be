package io.tidemark.internal.controller.healing;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.placement.ReassignmentPlan;
import io.tidemark.internal.controller.placement.ReassignmentPlan.Obstacle;
import io.tidemark.internal.controller.placement.ReassignmentPlanner;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartitionReassignment;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.DrainBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.HostState;
import io.tidemark.internal.protocol.metadata.DeclaredRetention;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests that the controller does not copy the log of a provisional leader of its own accord. The
 * copy would join the ISR, and the election could no longer be corrected.
 */
class ProvisionalLeaderMovesTest {
  private static final int LEADER = 1;
  private static final int MISSING = 2;
  private static final int SPARE = 3;

  private final ControllerFixture cluster = ControllerFixture.withBrokers(LEADER, MISSING, SPARE);

  @Test
  void a_provisional_leader_is_not_copied_to_a_node_that_runs_its_state_machine_type() {
    var topic = new CreateTopic(cluster.newTopicId(), "__machines.invoices", 1, 2, Map.of());
    var host =
        new StateMachineHosts.Host(
            SPARE, cluster.image.brokers().get(SPARE).incarnation(), DeclaredRetention.NONE);
    cluster.request(new HostState(topic, host));

    assertMoveWaits(planWithProvisionalLeaderOf("__machines.invoices"));
  }

  @Test
  void a_partition_with_a_provisional_leader_gets_no_additional_replica() {
    cluster.request(
        new CreateTopic(cluster.newTopicId(), "orders", 1, 2, Map.of()).withWantedReplicas(3));

    assertMoveWaits(planWithProvisionalLeaderOf("orders"));
  }

  @Test
  void a_lost_node_whose_log_was_never_compared_is_replaced_only_after_it_is_drained() {
    cluster.request(new CreateTopic(cluster.newTopicId(), "orders", 1, 2, Map.of()));
    planWithProvisionalLeaderOf("orders");
    cluster.decide(
        changes -> {
          changes.changeNode(MISSING, node -> node.withLost(true));
          return null;
        });

    assertMoveWaits(ReassignmentPlanner.plan(cluster.image));
    assertThat(planAfterDraining(MISSING).moves())
        .extracting(ReassignmentPlan.Move::target)
        .containsExactly(List.of(LEADER, SPARE));
  }

  @Test
  void draining_a_provisional_leader_does_not_give_up_the_missing_replica() {
    cluster.request(new CreateTopic(cluster.newTopicId(), "orders", 1, 2, Map.of()));
    planWithProvisionalLeaderOf("orders");

    assertMoveWaits(planAfterDraining(LEADER));
  }

  private ReassignmentPlan planAfterDraining(int node) {
    assertThat(cluster.errorOf(new DrainBroker(node))).isEqualTo(ErrorCode.NONE);
    return ReassignmentPlanner.plan(cluster.image);
  }

  private ReassignmentPlan planWithProvisionalLeaderOf(String topic) {
    PartitionId partition = cluster.image.partitionsOf(topic).get(0);
    cluster.request(new AlterPartitionReassignment(topic, 0, List.of(LEADER, MISSING)));
    cluster.catchUp();
    cluster.reportCrash(MISSING);
    PartitionState before = cluster.state(partition);
    var elected =
        new PartitionState(
            List.of(LEADER, MISSING),
            /* isr= */ List.of(LEADER),
            /* elr= */ List.of(MISSING),
            LEADER,
            before.leaderEpoch() + 1,
            before.partitionEpoch() + 1,
            /* recovering= */ false);
    cluster.decide(
        changes -> {
          changes.add(new PartitionChanged(partition, elected.asProvisional()));
          return null;
        });
    return ReassignmentPlanner.plan(cluster.image);
  }

  private static void assertMoveWaits(ReassignmentPlan plan) {
    assertThat(plan.moves()).isEmpty();
    assertThat(plan.waiting()).containsKey(Obstacle.PROVISIONAL_LEADER);
  }
}
