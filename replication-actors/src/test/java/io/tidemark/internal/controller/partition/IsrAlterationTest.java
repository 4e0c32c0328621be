package io.tidemark.internal.controller.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartition;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartitions;
import io.tidemark.internal.protocol.controller.ControllerRequest.IsrMember;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.PartitionAltered;
import io.tidemark.internal.protocol.controller.ControllerResponse.PartitionsAltered;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class IsrAlterationTest {
  private final ControllerFixture controller = ControllerFixture.withBrokers(1, 2, 3, 4);
  private PartitionId partition;
  private AlterPartition good;
  private int leader;
  private int follower;
  private int outsider;

  @BeforeEach
  void aPartitionOfThreeReplicas() {
    partition = controller.createTopic("orders", 3, Map.of());
    PartitionState state = controller.state(partition);
    leader = state.leader();
    follower = state.replicas().get(1);
    outsider =
        List.of(1, 2, 3, 4).stream().filter(id -> !state.replicas().contains(id)).findFirst().get();
    good = controller.isrProposal(partition, List.of(leader, follower));
  }

  @Test
  void a_valid_proposal_is_written_and_answered_with_the_new_state() {
    int before = controller.state(partition).partitionEpoch();
    PartitionAltered response = (PartitionAltered) controller.request(good);
    assertEquals(controller.state(partition), response.state());
    assertEquals(List.of(leader, follower), response.state().isr());
    assertEquals(before + 1, response.state().partitionEpoch());
  }

  @Test
  void a_proposal_of_the_current_isr_fences_older_proposals() {
    PartitionState before = controller.state(partition);
    AlterPartition present = controller.isrProposal(partition, before.isr());

    assertEquals(ErrorCode.NONE, controller.errorOf(present));

    assertEquals(before.isr(), controller.state(partition).isr());
    assertEquals(ErrorCode.INVALID_UPDATE_VERSION, controller.errorOf(good));
  }

  @Test
  void an_unknown_partition_is_rejected() {
    PartitionId other = new PartitionId(new UUID(9, 8), 0);
    assertEquals(
        ErrorCode.UNKNOWN_TOPIC_ID,
        controller.errorOf(
            new AlterPartition(
                other,
                leader,
                good.brokerEpoch(),
                good.leaderEpoch(),
                good.partitionEpoch(),
                good.isr(),
                /* recovering= */ false)));
  }

  @Test
  void an_older_leader_epoch_is_fenced() {
    controller.reportCrash(leader);
    assertEquals(ErrorCode.FENCED_LEADER_EPOCH, controller.errorOf(good));
  }

  @Test
  void
      s26_a_proposal_with_newer_epochs_than_the_controller_knows_is_rejected_with_not_controller() {
    assertEquals(ErrorCode.NOT_CONTROLLER, controller.errorOf(withEpochs(1, 0)));
    assertEquals(ErrorCode.NOT_CONTROLLER, controller.errorOf(withEpochs(0, 1)));
    assertEquals(ErrorCode.NONE, controller.errorOf(good));
  }

  @Test
  void a_proposal_from_a_follower_is_rejected() {
    AlterPartition others =
        new AlterPartition(
            partition,
            follower,
            controller.brokerEpoch(follower),
            good.leaderEpoch(),
            good.partitionEpoch(),
            good.isr(),
            /* recovering= */ false);
    assertEquals(ErrorCode.INVALID_REQUEST, controller.errorOf(others));
  }

  @Test
  void a_proposal_from_another_incarnation_of_the_leader_is_rejected_as_stale() {
    AlterPartition stale =
        new AlterPartition(
            partition,
            leader,
            good.brokerEpoch() - 1,
            good.leaderEpoch(),
            good.partitionEpoch(),
            good.isr(),
            /* recovering= */ false);
    assertEquals(ErrorCode.STALE_BROKER_EPOCH, controller.errorOf(stale));
  }

  @Test
  void s25_a_retry_after_a_lost_response_is_rejected_as_outdated() {
    assertEquals(ErrorCode.NONE, controller.errorOf(good));
    PartitionState applied = controller.state(partition);
    assertEquals(ErrorCode.INVALID_UPDATE_VERSION, controller.errorOf(good));
    assertEquals(applied, controller.state(partition));
  }

  @Test
  void a_proposed_isr_must_be_a_set_of_replicas_that_contains_the_leader() {
    assertEquals(ErrorCode.INVALID_REQUEST, controller.proposeIsr(partition, List.of()));
    assertEquals(ErrorCode.INVALID_REQUEST, controller.proposeIsr(partition, List.of(follower)));
    assertEquals(
        ErrorCode.INVALID_REQUEST, controller.proposeIsr(partition, List.of(leader, leader)));
    assertEquals(
        ErrorCode.INVALID_REQUEST, controller.proposeIsr(partition, List.of(leader, outsider)));
  }

  @Test
  void a_fenced_broker_does_not_join_the_isr() {
    controller.reportCrash(follower);
    assertEquals(
        ErrorCode.INELIGIBLE_REPLICA, controller.proposeIsr(partition, List.of(leader, follower)));
  }

  @Test
  void s28_an_expansion_that_cites_an_older_incarnation_is_ineligible() {
    long seen = controller.brokerEpoch(follower);
    controller.restartCleanly(follower, /* incarnation= */ 2);
    AlterPartition now = controller.isrProposal(partition, List.of(leader, follower));
    AlterPartition citesOld =
        new AlterPartition(
            partition,
            leader,
            now.brokerEpoch(),
            now.leaderEpoch(),
            now.partitionEpoch(),
            List.of(new IsrMember(leader, now.brokerEpoch()), new IsrMember(follower, seen)),
            /* recovering= */ false);
    assertEquals(ErrorCode.INELIGIBLE_REPLICA, controller.errorOf(citesOld));
    assertEquals(ErrorCode.NONE, controller.errorOf(now));
  }

  @Test
  void a_cleanly_elected_leader_cannot_set_the_recovering_flag() {
    AlterPartition recovering =
        new AlterPartition(
            partition,
            leader,
            good.brokerEpoch(),
            good.leaderEpoch(),
            good.partitionEpoch(),
            List.of(new IsrMember(leader, good.brokerEpoch())),
            /* recovering= */ true);
    assertEquals(ErrorCode.INVALID_REQUEST, controller.errorOf(recovering));
  }

  @Test
  void each_proposal_of_a_batch_is_decided_independently_and_all_changes_are_appended_together() {
    PartitionId other = controller.createTopic("other", 3, Map.of());
    AlterPartition alone = controller.isrProposal(other, List.of(controller.state(other).leader()));
    controller.batches.clear();

    var response =
        (PartitionsAltered) controller.request(new AlterPartitions(List.of(good, good, alone)));

    assertEquals(
        List.of(ErrorCode.NONE, ErrorCode.INVALID_UPDATE_VERSION, ErrorCode.NONE),
        response.answers().stream().map(ControllerResponse::error).toList());
    assertEquals(List.of(2), controller.batches.stream().map(List::size).toList());
  }

  @Test
  void a_batch_with_too_many_proposals_changes_nothing() {
    var batch = new AlterPartitions(Collections.nCopies(AlterPartitions.MAX_PROPOSALS + 1, good));
    controller.batches.clear();

    assertEquals(ErrorCode.INVALID_REQUEST, controller.errorOf(batch));
    assertEquals(List.of(), controller.batches);
  }

  private AlterPartition withEpochs(int leaderEpochs, int partitionEpochs) {
    return new AlterPartition(
        partition,
        leader,
        good.brokerEpoch(),
        good.leaderEpoch() + leaderEpochs,
        good.partitionEpoch() + partitionEpochs,
        good.isr(),
        /* recovering= */ false);
  }
}
