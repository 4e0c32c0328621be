package io.tidemark.internal.controller.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests the limits on ISR proposals: the size of a batch, and the ISR during the recovery from an
 * unclean election.
 */
class IsrProposalLimitsTest {
  private static final int LEADER = 1;
  private static final int FOLLOWER = 2;

  private final ControllerFixture controller = ControllerFixture.withBrokers(LEADER, FOLLOWER);
  private final PartitionId orders =
      controller.createTopic("orders", /* replicationFactor= */ 2, Map.of());

  @Test
  void a_batch_with_the_maximum_number_of_proposals_is_accepted() {
    var proposal = controller.isrProposal(orders, List.of(LEADER, FOLLOWER));
    var batch =
        new ControllerRequest.AlterPartitions(
            Collections.nCopies(ControllerRequest.AlterPartitions.MAX_PROPOSALS, proposal));

    assertThat(controller.errorOf(batch)).isEqualTo(ErrorCode.NONE);
  }

  @Test
  void a_leader_that_is_still_recovering_may_propose_only_itself() {
    controller.decide(
        changes -> {
          changes.reelect(
              orders, (election, state) -> Optional.of(election.electUncleanly(state, LEADER)));
          return new ControllerResponse.Done(ErrorCode.NONE);
        });

    assertThat(proposeWhileRecovering(LEADER, FOLLOWER)).isEqualTo(ErrorCode.INVALID_REQUEST);
    assertThat(proposeWhileRecovering(LEADER)).isEqualTo(ErrorCode.NONE);
  }

  private ErrorCode proposeWhileRecovering(Integer... isr) {
    var proposal = controller.isrProposal(orders, List.of(isr));
    return controller.errorOf(
        new ControllerRequest.AlterPartition(
            orders,
            LEADER,
            proposal.brokerEpoch(),
            proposal.leaderEpoch(),
            proposal.partitionEpoch(),
            proposal.isr(),
            /* recovering= */ true));
  }
}
