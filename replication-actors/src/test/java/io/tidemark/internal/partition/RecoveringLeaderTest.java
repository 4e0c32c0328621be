package io.tidemark.internal.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaSettings;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What ends the recovery of a partition after an unclean election (KIP-704). */
class RecoveringLeaderTest {
  private static final int A = 1;
  private static final int B = 2;

  @Test
  void an_unclean_leader_clears_the_recovering_flag_once_its_epoch_is_flushed() {
    ReplicaScenario scenario = new ReplicaScenario(A, B);
    scenario.pauseDisks();
    scenario.electUncleanly(A, /* leaderEpoch= */ 3);
    scenario.runUntilIdle();
    assertTrue(scenario.state().recovering());
    assertTrue(scenario.proposals.isEmpty(), "not before");

    scenario.resumeDisks();
    scenario.runUntilIdle();

    assertFalse(scenario.state().recovering());
    assertEquals(A, scenario.state().leader());
  }

  @Test
  void a_partition_of_one_replica_recovers_without_any_follower() {
    ReplicaScenario scenario = new ReplicaScenario(A);

    scenario.electUncleanly(A, /* leaderEpoch= */ 3);
    scenario.runUntilIdle();

    assertFalse(scenario.state().recovering());
    assertEquals(List.of(A), scenario.state().isr());
  }

  @Test
  void a_leader_reports_its_recovery_again_after_a_not_controller_error() {
    ReplicaScenario scenario = new ReplicaScenario(A);
    scenario.pauseController();
    scenario.electUncleanly(A, /* leaderEpoch= */ 3);
    scenario.runUntilIdle();
    scenario.respondToProposal(scenario.proposals.poll(), ErrorCode.NOT_CONTROLLER);
    scenario.resumeController();

    scenario.advanceMs(ReplicaSettings.DEFAULT.retryBackoffMs() + 1);
    scenario.runUntilIdle();

    assertFalse(scenario.state().recovering());
  }

  @Test
  void a_cleanly_elected_leader_sends_no_isr_proposal() {
    ReplicaScenario scenario = new ReplicaScenario(A);

    scenario.elect(A, /* leaderEpoch= */ 3, A);
    scenario.runUntilIdle();

    assertEquals(1, scenario.state().partitionEpoch());
  }
}
