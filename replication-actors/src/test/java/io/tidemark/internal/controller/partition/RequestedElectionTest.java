package io.tidemark.internal.controller.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests the controller's responses to an operator's request for a preferred or an unclean election.
 */
class RequestedElectionTest {
  private static final ControllerRequest PREFERRED =
      new ControllerRequest.ElectLeader("orders", /* partition= */ 0, /* unclean= */ false);
  private static final ControllerRequest UNCLEAN =
      new ControllerRequest.ElectLeader("orders", /* partition= */ 0, /* unclean= */ true);

  private final ControllerFixture controller = ControllerFixture.withBrokers(1, 2, 3);
  private final PartitionId orders =
      controller.createTopic("orders", /* replicationFactor= */ 3, Map.of());
  private final int first = controller.state(orders).replicas().get(0);
  private final int second = controller.state(orders).replicas().get(1);
  private final int third = controller.state(orders).replicas().get(2);

  @Test
  void an_election_for_a_partition_beyond_the_last_is_rejected() {
    var request =
        new ControllerRequest.ElectLeader("orders", /* partition= */ 1, /* unclean= */ false);

    assertThat(controller.errorOf(request)).isEqualTo(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  }

  @Test
  void a_preferred_election_returns_the_leadership_to_the_first_replica_once_it_is_in_sync() {
    crashAndCatchUp(first);
    assertThat(controller.state(orders).leader()).isEqualTo(second);

    assertThat(controller.errorOf(PREFERRED)).isEqualTo(ErrorCode.NONE);
    assertThat(controller.state(orders).leader()).isEqualTo(first);
  }

  @Test
  void a_preferred_election_fails_and_keeps_the_leader_while_the_first_replica_is_down() {
    controller.reportCrash(first);
    crashAndCatchUp(second);

    assertThat(controller.errorOf(PREFERRED)).isEqualTo(ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE);
    assertThat(controller.state(orders).leader()).isEqualTo(third);
  }

  @Test
  void neither_election_changes_a_partition_whose_first_replica_leads() {
    PartitionState before = controller.state(orders);

    assertThat(controller.errorOf(PREFERRED)).isEqualTo(ErrorCode.NONE);
    assertThat(controller.errorOf(UNCLEAN)).isEqualTo(ErrorCode.NONE);
    assertThat(controller.state(orders)).isEqualTo(before);
  }

  @Test
  void an_unclean_election_fails_without_a_live_replica_and_is_retriable_while_logs_are_compared() {
    List.of(first, second, third).forEach(controller::reportCrash);
    assertThat(controller.errorOf(UNCLEAN)).isEqualTo(ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE);

    controller.restartCleanly(first, /* incarnation= */ 2);

    assertThat(controller.errorOf(UNCLEAN)).isEqualTo(ErrorCode.LEADER_NOT_AVAILABLE);
  }

  private void crashAndCatchUp(int broker) {
    controller.reportCrash(broker);
    controller.restartCleanly(broker, /* incarnation= */ 2);
    controller.catchUp();
  }
}
