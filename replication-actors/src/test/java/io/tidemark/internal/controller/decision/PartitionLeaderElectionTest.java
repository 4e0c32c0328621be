package io.tidemark.internal.controller.decision;

import static io.tidemark.internal.metadata.PartitionStateBuilder.partitionOn;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.controller.decision.PartitionLeaderElection.Loss;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.metadata.TimestampRules;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PartitionLeaderElectionTest {
  private static final TopicConfig SAFE =
      new TopicConfig(
          /* minInsyncReplicas= */ 2,
          /* uncleanLeaderElection= */ false,
          /* maxMessageBytes= */ 1 << 20,
          /* retentionBytes= */ -1,
          /* retentionMs= */ -1,
          TimestampRules.withFutureLimit(-1),
          /* compaction= */ null);
  private static final TopicConfig UNCLEAN =
      new TopicConfig(
          /* minInsyncReplicas= */ 2,
          /* uncleanLeaderElection= */ true,
          /* maxMessageBytes= */ 1 << 20,
          /* retentionBytes= */ -1,
          /* retentionMs= */ -1,
          TimestampRules.withFutureLimit(-1),
          /* compaction= */ null);

  @Test
  void the_first_live_member_of_the_isr_in_assignment_order_leads() {
    PartitionState before = state(List.of(1, 2, 3), List.of(1, 2, 3), List.of(), 1);
    PartitionState after =
        election(SAFE, 2, 3).removeFromIsr(before, Set.of(1), Loss.NOTHING).orElseThrow();
    assertEquals(2, after.leader());
    assertEquals(List.of(2, 3), after.isr());
    assertEquals(List.of(), after.elr());
    assertEquals(6, after.leaderEpoch());
    assertEquals(9, after.partitionEpoch());
  }

  @Test
  void a_replica_that_leaves_an_isr_below_min_isr_stays_eligible() {
    PartitionState before = state(List.of(1, 2, 3), List.of(1, 2), List.of(), 1);
    PartitionState after =
        election(SAFE, 1, 3).removeFromIsr(before, Set.of(2), Loss.NOTHING).orElseThrow();
    assertEquals(List.of(1), after.isr());
    assertEquals(List.of(2), after.elr());
    assertEquals(5, after.leaderEpoch(), "the leader stays, so does its epoch");
  }

  @Test
  void the_last_member_of_the_isr_becomes_eligible_and_the_partition_leaderless() {
    PartitionState before = state(List.of(1, 2, 3), List.of(1), List.of(2), 1);
    PartitionState after =
        election(SAFE, 3).removeFromIsr(before, Set.of(1), Loss.NOTHING).orElseThrow();
    assertEquals(List.of(), after.isr());
    assertEquals(List.of(1, 2), after.elr());
    assertEquals(PartitionState.NO_LEADER, after.leader());
    assertEquals(6, after.leaderEpoch());
  }

  @Test
  void an_eligible_replica_leads_only_after_a_clean_election_has_chosen_it() {
    PartitionState before = state(List.of(1, 2, 3), List.of(), List.of(1, 2), -1);
    assertEquals(Optional.empty(), election(SAFE, 2, 3).elect(before));
    PartitionState after = election(SAFE, 2, 3).electCleanly(before, 2).orElseThrow();
    assertEquals(2, after.leader());
    assertEquals(List.of(2), after.isr());
    assertEquals(List.of(1), after.elr());
  }

  @Test
  void a_min_isr_of_one_empties_the_elr_as_soon_as_a_leader_is_elected() {
    PartitionState before = state(List.of(1, 2), List.of(), List.of(1, 2), -1);
    PartitionState after =
        election(
                new TopicConfig(
                    /* minInsyncReplicas= */ 1,
                    /* uncleanLeaderElection= */ false,
                    /* maxMessageBytes= */ 1 << 20,
                    /* retentionBytes= */ -1,
                    /* retentionMs= */ -1,
                    TimestampRules.withFutureLimit(-1),
                    /* compaction= */ null),
                2)
            .electCleanly(before, 2)
            .orElseThrow();
    assertEquals(List.of(2), after.isr());
    assertEquals(List.of(), after.elr());
  }

  @Test
  void the_elr_is_emptied_when_the_isr_has_min_isr_members_again() {
    PartitionState before = state(List.of(1, 2, 3), List.of(1), List.of(2), 1);
    PartitionState after = election(SAFE, 1, 3).alterIsr(before, Set.of(1, 3), false);
    assertEquals(List.of(1, 3), after.isr());
    assertEquals(List.of(), after.elr());
  }

  @Test
  void no_leader_is_elected_without_a_live_member_of_the_isr_or_elr() {
    PartitionState before = state(List.of(1, 2, 3), List.of(), List.of(1), -1);
    assertEquals(Optional.empty(), election(SAFE, 2, 3).elect(before));
  }

  @Test
  void an_unclean_election_clears_the_elr_and_marks_the_partition_as_recovering() {
    PartitionState before = state(List.of(1, 2, 3), List.of(), List.of(1), -1);
    assertEquals(Optional.empty(), election(UNCLEAN, 2, 3).elect(before), "not without asking");
    PartitionState after = election(UNCLEAN, 2, 3).electUncleanly(before, 2);
    assertEquals(2, after.leader());
    assertEquals(List.of(2), after.isr());
    assertEquals(List.of(), after.elr());
    assertEquals(true, after.recovering());
  }

  @Test
  void a_replica_leaves_isr_and_elr_after_an_unclean_restart() {
    PartitionState before = state(List.of(1, 2, 3), List.of(1), List.of(2), 1);
    PartitionState leader =
        election(SAFE, 3).removeFromIsr(before, Set.of(1), Loss.UNFLUSHED_WRITES).orElseThrow();
    assertEquals(List.of(), leader.isr());
    assertEquals(List.of(2), leader.elr());
    PartitionState both =
        election(SAFE, 3).removeFromIsr(leader, Set.of(2), Loss.UNFLUSHED_WRITES).orElseThrow();
    assertEquals(List.of(), both.elr());
    assertEquals(leader.leaderEpoch(), both.leaderEpoch(), "it was leaderless before");
  }

  @Test
  void the_last_isr_member_keeps_leading_while_it_shuts_down() {
    PartitionState before = state(List.of(1, 2), List.of(1), List.of(), 1);
    Map<Integer, RegisteredBroker> brokers = brokers(2);
    brokers.put(1, broker(1, false).withShuttingDown());
    assertEquals(
        Optional.empty(),
        new PartitionLeaderElection(brokers, UNCLEAN).handleControlledShutdown(before, 1));
  }

  @Test
  void the_last_isr_member_does_not_hand_over_to_an_elr_member_when_it_shuts_down() {
    PartitionState before = state(List.of(1, 2), List.of(1), List.of(2), 1);
    Map<Integer, RegisteredBroker> brokers = brokers(2);
    brokers.put(1, broker(1, false).withShuttingDown());
    assertEquals(
        Optional.empty(),
        new PartitionLeaderElection(brokers, SAFE).handleControlledShutdown(before, 1));
  }

  @Test
  void the_replication_factor_caps_min_isr() {
    PartitionState before = state(List.of(1), List.of(1), List.of(), 1);
    PartitionState after =
        election(SAFE).removeFromIsr(before, Set.of(1), Loss.NOTHING).orElseThrow();
    assertEquals(List.of(1), after.elr());
    PartitionState back = election(SAFE, 1).electCleanly(after, 1).orElseThrow();
    assertEquals(List.of(1), back.isr());
    assertEquals(List.of(), back.elr());
  }

  @Test
  void the_epoch_of_an_unclean_election_is_recorded_and_outlasts_later_leader_epochs() {
    PartitionLeaderElection election = election(UNCLEAN, 2, 3);

    PartitionState elected =
        election.electUncleanly(state(List.of(1, 2, 3), List.of(), List.of(1), -1), 2);
    PartitionState later =
        election.bumpLeaderEpoch(election.bumpLeaderEpoch(elected).orElseThrow()).orElseThrow();

    assertEquals(elected.leaderEpoch(), elected.uncleanEpoch());
    assertEquals(elected.leaderEpoch(), later.uncleanEpoch());
  }

  @Test
  void a_new_replica_that_leaves_the_isr_is_not_eligible_if_the_old_replica_can_commit_alone() {
    PartitionState single = state(List.of(1), List.of(1), List.of(), 1);
    PartitionLeaderElection election = election(SAFE, 1, 2, 3);
    PartitionState growing =
        election
            .reassign(single, ReplicaAssignment.of(single).reassignTo(List.of(1, 2, 3)))
            .orElseThrow();
    PartitionState joined = election.alterIsr(growing, Set.of(1, 2), false);

    PartitionState after =
        election(SAFE, 1, 3).removeFromIsr(joined, Set.of(2), Loss.NOTHING).orElseThrow();

    assertEquals(List.of(), after.elr());
  }

  private static PartitionState state(
      List<Integer> replicas, List<Integer> isr, List<Integer> elr, int leader) {
    return partitionOn(replicas)
        .isr(isr)
        .elr(elr)
        .leader(leader)
        .leaderEpoch(5)
        .partitionEpoch(8)
        .build();
  }

  private static PartitionLeaderElection election(TopicConfig config, int... live) {
    return new PartitionLeaderElection(brokers(live), config);
  }

  private static Map<Integer, RegisteredBroker> brokers(int... live) {
    Map<Integer, RegisteredBroker> brokers = new HashMap<>();
    for (int id = 1; id <= 3; id++) {
      brokers.put(id, broker(id, true));
    }
    for (int id : live) {
      brokers.put(id, broker(id, false));
    }
    return brokers;
  }

  private static RegisteredBroker broker(int id, boolean fenced) {
    return BrokerFixtures.brokerInRack(id, /* rack= */ "", fenced);
  }
}
