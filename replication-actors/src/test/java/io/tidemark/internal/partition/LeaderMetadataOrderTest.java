package io.tidemark.internal.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.partition.leader.InSyncReplicas;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.replication.ReplicaScenario;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A leader learns its ISR both from the metadata log and from the responses to its proposals, and
 * either can overtake the other. These tests begin when the leader has proposed adding its
 * follower.
 */
class LeaderMetadataOrderTest {
  private static final int LEADER = 1;
  private static final int FOLLOWER = 2;
  private static final int EPOCH = 1;

  private final ReplicaScenario scenario = new ReplicaScenario(LEADER, FOLLOWER);

  @BeforeEach
  void proposeTheFollower() {
    scenario.pauseController();
    scenario.electAlone(LEADER, EPOCH);
    scenario.settle();
  }

  @Test
  void metadata_from_before_an_accepted_proposal_does_not_replace_the_newer_partition_state() {
    var olderMetadata = new ReplicaInput.ViewChanged(scenario.view(LEADER));
    scenario.accept(scenario.proposals.remove());

    scenario.input(LEADER, olderMetadata);

    assertThat(isr().view().state().partitionEpoch()).isEqualTo(scenario.state().partitionEpoch());
  }

  @Test
  void an_isr_that_was_accepted_together_with_a_new_leader_epoch_does_not_apply_to_the_old_epoch() {
    scenario.decide(LEADER, EPOCH + 1, LEADER, FOLLOWER);

    scenario.respondToProposal(scenario.proposals.remove(), ErrorCode.NONE);

    assertThat(isr().contains(FOLLOWER)).isFalse();
  }

  private InSyncReplicas isr() {
    return scenario.replica(LEADER).core.leaderRole().inSyncReplicas();
  }
}
