package io.tidemark.internal.controller.decision;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.placement.ReassignmentPlan;
import io.tidemark.internal.controller.placement.ReassignmentPlanner;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ClockReading;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.HostState;
import io.tidemark.internal.protocol.metadata.DeclaredRetention;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Moves a state machine partition from node 1, which has loaded it, to node 2. */
class LoadedStandbysTest {
  private static final String TOPIC = TopicName.MACHINES + "cart";

  private final ControllerFixture cluster = ControllerFixture.withBrokers(1);
  private PartitionId partition;
  private boolean isNewReplicaLoaded;

  @BeforeEach
  void startReassignment() {
    host(1);
    partition = cluster.image.partitionsOf(TOPIC).get(0);
    reportLoaded(1);
    cluster.start(2);
    assertEquals(
        ErrorCode.NONE,
        cluster.errorOf(new ControllerRequest.AlterPartitionReassignment(TOPIC, 0, List.of(2))));
  }

  private void host(int node) {
    var host =
        new StateMachineHosts.Host(
            node, cluster.image.brokers().get(node).incarnation(), DeclaredRetention.NONE);
    cluster.request(
        new HostState(new CreateTopic(cluster.newTopicId(), TOPIC, 1, 1, Map.of()), host));
  }

  private void reportLoaded(int node) {
    cluster.request(
        new ControllerRequest.Heartbeat(
            node,
            cluster.brokerEpoch(node),
            cluster.image.nextOffset(),
            /* wantFence= */ false,
            /* wantShutdown= */ false,
            List.of(partition),
            ClockReading.NONE));
  }

  private List<Integer> replicasAfterCatchingUp() {
    if (!cluster.state(partition).isr().contains(2)) {
      cluster.proposeIsr(partition, List.of(1, 2));
    }
    if (isNewReplicaLoaded) {
      reportLoaded(2);
    } else {
      cluster.heartbeat(2);
    }
    cluster.tick();
    return cluster.state(partition).replicas();
  }

  @Test
  void the_old_replica_keeps_leading_until_the_standby_on_the_new_replica_has_loaded() {
    host(2);
    assertEquals(List.of(2, 1), replicasAfterCatchingUp());
    assertEquals(1, cluster.state(partition).leader());
    assertEquals(
        Map.of(ReassignmentPlan.Obstacle.LOADING, 1),
        ReassignmentPlanner.plan(cluster.image).waiting());

    isNewReplicaLoaded = true;

    assertEquals(List.of(2), replicasAfterCatchingUp());
  }

  @Test
  void
      a_new_controller_keeps_waiting_for_the_new_standby_before_the_old_replica_has_sent_a_heartbeat() {
    host(2);
    cluster.send(
        new ControllerInput.Activated(
            2, cluster.image, cluster.image.nextOffset(), /* wallClockMs= */ 0));

    assertEquals(List.of(2, 1), replicasAfterCatchingUp());
  }

  @Test
  void a_reassignment_does_not_wait_for_a_node_that_does_not_run_the_state_machine_type() {
    assertEquals(List.of(2), replicasAfterCatchingUp());
  }

  @Test
  void a_reassignment_completes_at_once_if_the_standby_on_the_old_replica_is_no_longer_loaded() {
    host(2);
    cluster.heartbeat(1);

    assertEquals(List.of(2), replicasAfterCatchingUp());
  }

  @Test
  void a_reassignment_completes_at_once_if_the_old_replica_has_crashed() {
    host(2);
    cluster.proposeIsr(partition, List.of(1, 2));
    cluster.reportCrash(1);

    assertEquals(List.of(2), replicasAfterCatchingUp());
  }
}
