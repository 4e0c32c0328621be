package io.tidemark.internal.controller.decision;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests how a partition's leader changes with a new epoch, a reassignment or a shutdown, and when a
 * provisional election becomes final.
 */
class LeaderTransitionsTest {
  private static final List<Integer> REPLICAS = List.of(1, 2, 3);
  private static final int EPOCH = 5;

  private final ControllerFixture controller = ControllerFixture.withBrokers(1, 2, 3);

  @Test
  void
      bumping_the_epoch_of_a_leader_that_is_shutting_down_elects_its_successor_in_the_next_epoch() {
    controller.requestShutdown(1);

    PartitionState next = election().bumpLeaderEpoch(ledBy(1)).orElseThrow();

    assertThat(next.leader()).isEqualTo(2);
    assertThat(next.leaderEpoch()).isEqualTo(EPOCH + 1);
  }

  @Test
  void a_preferred_replica_without_state_to_load_can_lead_at_once() {
    assertThat(election().electPreferred(ledBy(2)).orElseThrow().leader()).isEqualTo(1);
  }

  @Test
  void a_reassignment_to_in_sync_replicas_without_state_to_load_can_remove_the_leader() {
    var withoutLeader = ReplicaAssignment.of(ledBy(1)).reassignTo(List.of(2, 3));

    PartitionState moving = election().reassign(ledBy(1), withoutLeader).orElseThrow();

    PartitionState next = election().removeUnneededReplicas(moving).orElseThrow();

    assertThat(next.replicas()).containsExactly(2, 3);
    assertThat(next.leader()).isEqualTo(2);
  }

  @Test
  void the_last_in_sync_replica_stays_in_the_isr_at_its_shutdown_and_no_replica_is_removed() {
    controller.requestShutdown(1);
    var shrinking =
        new PartitionState(
            REPLICAS,
            /* isr= */ List.of(1),
            /* elr= */ List.of(),
            /* leader= */ 1,
            EPOCH,
            EPOCH,
            /* recovering= */ false,
            /* adding= */ List.of(),
            /* removing= */ List.of(2, 3),
            /* offline= */ List.of(),
            /* uncleanEpoch= */ 0,
            /* pinned= */ false,
            /* lastKnownElr= */ List.of(),
            /* provisional= */ false);

    assertThat(election().handleControlledShutdown(shrinking, 1)).isEmpty();
  }

  @Test
  void a_leader_stays_provisional_until_the_last_other_eligible_replica_has_lost_its_log() {
    PartitionState provisional =
        new PartitionState(
                REPLICAS,
                /* isr= */ List.of(1),
                /* elr= */ List.of(2, 3),
                /* leader= */ 1,
                EPOCH,
                EPOCH,
                /* recovering= */ false)
            .asProvisional();

    PartitionState oneEligible = loseLog(provisional, 2);

    assertThat(oneEligible.provisional()).isTrue();
    assertThat(loseLog(oneEligible, 3).provisional()).isFalse();
  }

  private PartitionState loseLog(PartitionState state, int broker) {
    return election()
        .removeFromIsr(state, Set.of(broker), PartitionLeaderElection.Loss.WHOLE_LOG)
        .orElseThrow();
  }

  private static PartitionState ledBy(int leader) {
    return new PartitionState(
        REPLICAS,
        /* isr= */ REPLICAS,
        /* elr= */ List.of(),
        leader,
        EPOCH,
        EPOCH,
        /* recovering= */ false);
  }

  private PartitionLeaderElection election() {
    return new PartitionLeaderElection(
        controller.image.brokers(),
        TopicConfig.parse(Map.of(TopicConfig.MIN_INSYNC_REPLICAS, "2")));
  }
}
