package io.tidemark.internal.controller.healing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.management.ThreadMXBean;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.ControllerSettings;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.controller.node.NodeChanges;
import io.tidemark.internal.controller.placement.ReassignmentPlan;
import io.tidemark.internal.controller.placement.ReassignmentPlan.Obstacle;
import io.tidemark.internal.controller.placement.ReassignmentPlanner;
import io.tidemark.internal.controller.recovery.ForcedQuorumRecovery;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.MetadataSnapshotCodec;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterSettings;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.DrainBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.ReportDisk;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.jvm.Seeds;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SelfHealingTest {
  private static final Duration REPLACE_DOWN_NODE_AFTER =
      HealingSettings.DEFAULT.replaceDownNodeAfter();
  private static final Duration REBALANCE_DELAY = HealingSettings.DEFAULT.rebalanceDelay();

  private final ControllerFixture cluster = ControllerFixture.withBrokers(1, 2, 3);

  private void succeeds(ControllerRequest request) {
    assertEquals(ErrorCode.NONE, cluster.errorOf(request));
  }

  private void create(String name, int partitions, int replicas) {
    succeeds(new CreateTopic(cluster.newTopicId(), name, partitions, replicas, Map.of()));
  }

  private void replaceDownNodeAfter(Duration time) {
    cluster.heal();
    cluster.now += time.toNanos();
    cluster.heal();
  }

  /** Fails if the moves never end. */
  private void settle() {
    for (int round = 0; round < 100; round++) {
      cluster.catchUp();
      replaceDownNodeAfter(REBALANCE_DELAY);
      ReassignmentPlan plan = plan();
      if (round > 3 && plan.moves().isEmpty() && plan.running() == 0) {
        return;
      }
    }
    throw new AssertionError("not at rest: " + plan());
  }

  private List<Integer> replicasOn(int... nodes) {
    return IntStream.of(nodes).mapToObj(it -> cluster.image.partitionsOn(it).size()).toList();
  }

  private List<Integer> voters() {
    return cluster.voters.stream().map(Voter::id).sorted().toList();
  }

  private ReassignmentPlan plan() {
    return ReassignmentPlanner.plan(cluster.image);
  }

  private Map<Obstacle, Integer> waiting() {
    return plan().waiting();
  }

  private void startInRack(int id, String rack) {
    cluster.register(
        BrokerFixtures.registration(
            id,
            new UUID(id, 7),
            new UUID(id, 0),
            /* clusterId= */ null,
            "host" + id + ":1",
            /* livenessPort= */ 0,
            rack,
            /* maxMessageBytes= */ 1 << 20,
            /* clean= */ true,
            /* lost= */ List.of()));
    cluster.heartbeat(id);
  }

  @Test
  void after_nodes_are_added_replica_and_preferred_leader_counts_differ_by_at_most_one() {
    long seed = Seeds.fromProperty("tidemark.healing.seed");
    Random random = new Random(seed);
    for (int topic = 1 + random.nextInt(6); topic > 0; topic--) {
      create("t" + topic, 1 + random.nextInt(40), 3);
    }
    IntStream.rangeClosed(4, 4 + random.nextInt(3)).forEach(cluster::start);

    settle();

    Set<Integer> nodes = cluster.image.brokers().keySet();
    var replicas =
        nodes.stream().mapToInt(it -> cluster.image.partitionsOn(it).size()).summaryStatistics();
    var leaders =
        nodes.stream()
            .mapToLong(
                node ->
                    cluster.image.partitions().values().stream()
                        .filter(it -> it.replicas().get(0).equals(node))
                        .count())
            .summaryStatistics();
    assertThat(replicas.getMax() - replicas.getMin())
        .as(replicas + ", seed " + seed)
        .isLessThanOrEqualTo(1);
    assertThat(leaders.getMax() - leaders.getMin())
        .as(leaders + ", seed " + seed)
        .isLessThanOrEqualTo(1);
  }

  @Test
  void leaders_are_balanced_within_each_topic_although_the_totals_are_even() {
    for (int node = 1; node <= 3; node++) {
      List<Integer> replicas = List.of(node, node % 3 + 1, (node + 1) % 3 + 1);
      succeeds(
          new CreateTopic(
              cluster.newTopicId(),
              "t" + node,
              /* partitions= */ 6,
              /* replicationFactor= */ 3,
              Map.of(),
              Collections.nCopies(6, replicas),
              /* validateOnly= */ false,
              /* wantedReplicas= */ 0));
      succeeds(new ControllerRequest.UnpinTopic("t" + node));
    }

    settle();

    for (String topic : List.of("t1", "t2", "t3")) {
      assertThat(cluster.image.partitionsOf(topic))
          .map(id -> cluster.state(id).leader())
          .containsExactlyInAnyOrder(1, 1, 2, 2, 3, 3);
    }
  }

  private void growFromOneRackToThree() {
    List<String> racks = List.of("a", "a", "a", "b", "b", "c", "c");
    IntStream.rangeClosed(1, 7).forEach(id -> startInRack(id, racks.get(id - 1)));
    cluster.addVoters(1, 2, 3);
  }

  @Test
  void voters_spread_over_new_racks_and_the_controller_keeps_its_vote() {
    growFromOneRackToThree();

    settle();
    settle();

    assertEquals(List.of(1, 4, 6), voters());
  }

  private List<Integer> successors() {
    return cluster.image.brokers().keySet().stream()
        .filter(id -> cluster.image.nodes().stateOf(id).takesVoteOf() != NodeState.NOBODY)
        .toList();
  }

  @Test
  void voters_move_to_new_racks_after_the_rebalance_delay_and_one_at_a_time() {
    growFromOneRackToThree();
    replaceDownNodeAfter(REBALANCE_DELAY.minusSeconds(1));
    assertThat(successors()).isEmpty();

    for (int round = 0; round < 4; round++) {
      cluster.now += REBALANCE_DELAY.toNanos();
      cluster.heal();
      // The quorum has not made the change yet.
      cluster.voters.removeIf(voter -> voter.id() > 3);
    }

    assertThat(successors()).containsExactly(4);
  }

  @Test
  void no_voter_moves_if_that_would_only_swap_the_voter_counts_of_two_racks() {
    IntStream.rangeClosed(1, 4).forEach(id -> startInRack(id, id <= 2 ? "a" : "b"));
    cluster.addVoters(1, 2, 3);

    replaceDownNodeAfter(REBALANCE_DELAY);

    assertThat(successors()).isEmpty();
  }

  @Test
  void a_node_in_a_crash_loop_is_not_chosen_as_a_new_voter() {
    IntStream.rangeClosed(1, 3).forEach(id -> startInRack(id, "a"));
    cluster.addVoters(1, 2, 3);
    cluster.start(4);
    for (int start = 2; start < 8; start++) {
      cluster.reportCrash(4);
      replaceDownNodeAfter(Duration.ofMinutes(5));
      cluster.restartCleanly(4, start);
      cluster.heal();
    }

    replaceDownNodeAfter(REBALANCE_DELAY);

    assertThat(successors()).isEmpty();
  }

  @Test
  void voters_do_not_move_to_another_rack_while_reassignments_are_paused_or_a_voter_is_down() {
    growFromOneRackToThree();
    succeeds(AlterSettings.pauseMoves(true));
    settle();
    cluster.reportCrash(3);
    succeeds(AlterSettings.pauseMoves(false));
    settle();

    assertEquals(List.of(1, 2, 3), voters());
  }

  @Test
  void spreading_voters_over_racks_skips_a_manually_removed_voter_and_a_crashed_successor() {
    growFromOneRackToThree();
    cluster.decide(NodeChanges.recordVoterIntent(6, true));
    replaceDownNodeAfter(REBALANCE_DELAY);
    assertEquals(2, cluster.image.nodes().stateOf(4).takesVoteOf());
    cluster.reportCrash(4);

    settle();
    settle();

    assertEquals(List.of(1, 5, 7), voters());
  }

  @Test
  void a_node_in_a_crash_loop_is_replaced_and_gets_replicas_only_after_the_loop() {
    cluster.start(4);
    create("orders", 8, 3);
    for (int start = 2; start < 8; start++) {
      cluster.reportCrash(4);
      replaceDownNodeAfter(Duration.ofMinutes(5));
      cluster.restartCleanly(4, start);
      replaceDownNodeAfter(Duration.ofMinutes(1));
      cluster.catchUp();
    }
    assertEquals(List.of(0), replicasOn(4));

    replaceDownNodeAfter(REPLACE_DOWN_NODE_AFTER);
    settle();
    assertEquals(List.of(6), replicasOn(4));
  }

  @Test
  void downtimes_separated_by_long_uptimes_do_not_add_up_to_a_node_replacement() {
    for (int start = 2; start < 5; start++) {
      cluster.reportCrash(3);
      replaceDownNodeAfter(REPLACE_DOWN_NODE_AFTER.minusSeconds(1));
      assertEquals(List.of(), cluster.warnings);
      cluster.restartCleanly(3, start);
      replaceDownNodeAfter(REPLACE_DOWN_NODE_AFTER.dividedBy(2));
    }
  }

  @Test
  void a_new_controller_of_a_large_cluster_pauses_before_its_first_plan() {
    create("orders", 1_000, 3);
    List<MetadataImage> planned = new ArrayList<>();
    cluster.planner =
        image -> {
          planned.add(image);
          return ReassignmentPlanner.plan(image);
        };

    cluster.heal();
    assertEquals(0, planned.size());

    replaceDownNodeAfter(Duration.ofSeconds(1));
    assertEquals(1, planned.size());
  }

  @Test
  void planning_for_a_balanced_cluster_allocates_less_than_1000_bytes_per_partition() {
    create("orders", 999, 3);
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    plan();

    long before = threads.getCurrentThreadAllocatedBytes();
    plan();

    long each = (threads.getCurrentThreadAllocatedBytes() - before) / 999;
    assertThat(each).as(each + " bytes").isLessThan(1_000);
  }

  @Test
  void rebalancing_waits_for_the_rebalance_delay_and_limits_concurrent_reassignments() {
    create("orders", 200, 3);
    cluster.start(4);

    replaceDownNodeAfter(REBALANCE_DELAY.minusSeconds(1));
    assertEquals(List.of(0), replicasOn(4));
    replaceDownNodeAfter(Duration.ofSeconds(1));
    cluster.heal();

    assertEquals(List.of(ReassignmentPlan.MAX_MOVES), replicasOn(4));
    assertEquals(Map.of(Obstacle.LIMIT, 100), waiting());
  }

  @Test
  void paused_reassignments_start_when_they_are_resumed() {
    create("orders", 4, 3);
    cluster.start(4);
    succeeds(AlterSettings.pauseMoves(true));
    succeeds(new DrainBroker(1));

    replaceDownNodeAfter(REBALANCE_DELAY);
    assertEquals(List.of(0), replicasOn(4));
    assertEquals(Set.of(Obstacle.PAUSED), waiting().keySet());

    succeeds(AlterSettings.pauseMoves(false));
    settle();
    assertEquals(List.of(0, 4), replicasOn(1, 4));
  }

  @Test
  void manually_assigned_replicas_are_not_rebalanced_until_the_topic_is_unpinned() {
    succeeds(
        new CreateTopic(
            cluster.newTopicId(),
            "own",
            /* partitions= */ 2,
            /* replicationFactor= */ 1,
            Map.of(),
            List.of(List.of(1), List.of(1)),
            /* validateOnly= */ false,
            /* wantedReplicas= */ 0));
    create("moved", 1, 1);
    succeeds(new ControllerRequest.AlterPartitionReassignment("moved", 0, List.of(1)));
    settle();
    assertEquals(List.of(3, 0, 0), replicasOn(1, 2, 3));

    succeeds(new ControllerRequest.UnpinTopic("own"));
    settle();
    assertEquals(List.of(2), replicasOn(1));
  }

  @Test
  void drained_nodes_get_no_replicas_from_another_drain_a_new_topic_or_a_restart() {
    cluster.start(4);
    cluster.start(5);
    create("orders", 30, 3);

    succeeds(new DrainBroker(5));
    settle();
    cluster.restartCleanly(5, /* incarnation= */ 2);
    succeeds(new DrainBroker(4));
    settle();
    create("later", 30, 3);

    assertEquals(List.of(60, 60, 60, 0, 0), replicasOn(1, 2, 3, 4, 5));
    assertEquals(
        ErrorCode.INVALID_REPLICA_ASSIGNMENT,
        cluster.errorOf(new ControllerRequest.AlterPartitionReassignment("later", 0, List.of(4))));
    succeeds(new ControllerRequest.ActivateBroker(4));
    settle();
    assertEquals(List.of(45, 0), replicasOn(4, 5));
  }

  @Test
  void a_node_that_stays_down_loses_its_replicas_and_its_vote_and_is_then_unregistered() {
    create("orders", 6, 3);
    cluster.addVoters(1, 2, 3);
    cluster.start(4);
    cluster.reportCrash(3);

    replaceDownNodeAfter(REPLACE_DOWN_NODE_AFTER.minusSeconds(1));
    assertEquals(List.of(6, 0), replicasOn(3, 4));
    replaceDownNodeAfter(Duration.ofSeconds(1));
    assertEquals(List.of(6, 6), replicasOn(3, 4));
    settle();

    assertEquals(List.of(1, 2, 4), voters());
    assertEquals(Set.of(1, 2, 4), cluster.image.brokers().keySet());
    assertEquals(Map.of(), cluster.image.nodes().states());
  }

  @Test
  void unnecessary_reassignments_are_cancelled_when_a_lost_node_returns_before_they_complete() {
    create("orders", 8, 3);
    cluster.start(4);
    cluster.reportCrash(3);
    replaceDownNodeAfter(REPLACE_DOWN_NODE_AFTER);

    cluster.restartCleanly(3, /* incarnation= */ 2);
    cluster.image.partitions().keySet().forEach(id -> cluster.proposeIsr(id, List.of(1, 2, 3)));
    cluster.heal();
    cluster.confirmRemovals();

    assertEquals(4, plan().running());
  }

  @Test
  void nothing_is_healed_while_half_of_the_nodes_are_down_unless_they_are_drained() {
    create("orders", 6, 2);
    cluster.start(4);
    cluster.reportCrash(2);
    cluster.reportCrash(3);

    replaceDownNodeAfter(REPLACE_DOWN_NODE_AFTER);
    assertEquals(List.of(0), replicasOn(4));
    assertEquals(Map.of(Obstacle.MANY_DOWN, 4, Obstacle.NO_LEADER, 2), waiting());

    succeeds(new DrainBroker(2));
    cluster.heal();
    assertEquals(List.of(4), replicasOn(4));
  }

  @Test
  void a_drain_keeps_a_newly_added_in_sync_replica_even_if_its_node_is_drained_too() {
    PartitionId orders = cluster.createTopic("orders", 3, Map.of());
    cluster.start(4);
    cluster.start(5);
    cluster.reportCrash(2);
    succeeds(new DrainBroker(1));
    cluster.heal();
    cluster.catchUp();

    succeeds(new DrainBroker(4));
    cluster.heal();

    assertEquals(Set.of(1, 3, 4), Set.copyOf(cluster.state(orders).isr()));
  }

  @Test
  void a_nearly_full_disk_gets_no_new_replicas_and_a_full_disk_loses_replicas_one_at_a_time() {
    create("orders", 4, 3);
    cluster.start(4);
    succeeds(new ReportDisk(4, NodeState.Disk.of(81, 80)));
    succeeds(new ReportDisk(1, NodeState.Disk.of(91, 80)));
    settle();
    assertEquals(List.of(4, 0), replicasOn(1, 4));

    succeeds(new ReportDisk(4, NodeState.Disk.of(80, 80)));
    cluster.heal();
    cluster.heal();
    assertEquals(List.of(1), replicasOn(4));
  }

  @Test
  void a_node_with_a_full_disk_loses_its_out_of_sync_replica_and_is_not_chosen_as_a_voter() {
    PartitionId orders = cluster.createTopic("orders", 3, Map.of());
    int leader = cluster.state(orders).leader();
    int full = leader % 3 + 1;
    cluster.start(4);
    cluster.proposeIsr(orders, List.of(leader, 6 - leader - full));
    succeeds(new ReportDisk(full, NodeState.Disk.FULL));
    cluster.heal();
    assertEquals(List.of(full), cluster.state(orders).removing());

    succeeds(new ReportDisk(6 - leader - full, NodeState.Disk.FULL));
    cluster.addVoters(leader);
    succeeds(new DrainBroker(leader));
    settle();
    assertEquals(List.of(4), voters());
  }

  @Test
  void reassignments_to_a_full_disk_are_cancelled_one_at_a_time_until_it_is_only_crowded() {
    create("orders", 200, 3);
    cluster.start(4);
    replaceDownNodeAfter(REBALANCE_DELAY);

    succeeds(new ReportDisk(4, NodeState.Disk.FULL));
    cluster.heal();
    cluster.heal();
    cluster.confirmRemovals();
    assertEquals(List.of(ReassignmentPlan.MAX_MOVES - 2), replicasOn(4));

    succeeds(new ReportDisk(4, NodeState.Disk.CROWDED));
    settle();
    assertEquals(List.of(ReassignmentPlan.MAX_MOVES - 2), replicasOn(4));
  }

  @Test
  void healing_that_has_filled_a_disk_continues_on_a_new_node() {
    create("orders", 60, 3);
    cluster.start(4);
    cluster.reportCrash(3);
    replaceDownNodeAfter(REPLACE_DOWN_NODE_AFTER);
    succeeds(new ReportDisk(4, NodeState.Disk.FULL));
    cluster.heal();
    assertEquals(Map.of(Obstacle.DISK_FULL, 50, Obstacle.NO_SPACE, 10), waiting());

    cluster.start(5);
    IntStream.range(0, ReassignmentPlan.MAX_MOVES).forEach(step -> cluster.heal());
    cluster.confirmRemovals();

    assertEquals(List.of(0, 60), replicasOn(4, 5));
  }

  @Test
  void reassignments_to_a_node_with_failed_logs_do_not_block_other_reassignments() {
    create("orders", 200, 3);
    cluster.start(4);
    replaceDownNodeAfter(REBALANCE_DELAY);
    succeeds(
        new ControllerRequest.ReportReplicas(
            4, cluster.brokerEpoch(4), cluster.image.partitionsOn(4), List.of(), List.of()));
    cluster.start(5);

    replaceDownNodeAfter(REBALANCE_DELAY);

    assertEquals(List.of(ReassignmentPlan.MAX_MOVES, ReassignmentPlan.MAX_MOVES), replicasOn(4, 5));
  }

  @Test
  void a_node_with_one_failed_log_takes_a_lost_replica_if_no_other_node_can() {
    PartitionId orders = cluster.createTopic("orders", 3, Map.of());
    cluster.start(4);
    succeeds(
        new CreateTopic(
            cluster.newTopicId(),
            "own",
            /* partitions= */ 1,
            /* replicationFactor= */ 1,
            Map.of(),
            List.of(List.of(4)),
            /* validateOnly= */ false,
            /* wantedReplicas= */ 0));
    succeeds(
        new ControllerRequest.ReportReplicas(
            4, cluster.brokerEpoch(4), cluster.image.partitionsOn(4), List.of(), List.of()));
    cluster.reportCrash(3);

    replaceDownNodeAfter(REPLACE_DOWN_NODE_AFTER);

    assertEquals(List.of(4), cluster.state(orders).adding());
  }

  @Test
  void replicas_spread_to_a_new_rack_and_rebalancing_does_not_undo_that() {
    IntStream.of(1, 2, 3).forEach(id -> startInRack(id, "a"));
    create("orders", 12, 2);
    startInRack(4, "b");

    settle();

    assertEquals(List.of(4, 4, 4, 12), replicasOn(1, 2, 3, 4));
  }

  @Test
  void
      a_node_without_storage_gets_no_replica_vote_or_id_with_replicas_and_is_unregistered_after_stopping() {
    cluster.addVoters(1, 2, 3);
    cluster.register(
        BrokerFixtures.withoutStorage(
            ControllerFixture.registration(
                4, /* incarnation= */ 1, /* clean= */ true, /* directory= */ 4)));
    cluster.heartbeat(4);
    create("orders", 8, 3);
    cluster.reportCrash(3);
    replaceDownNodeAfter(REPLACE_DOWN_NODE_AFTER);
    settle();

    assertEquals(List.of(0), replicasOn(4));
    assertEquals(List.of(1, 2, 3), voters());
    assertEquals(Map.of(Obstacle.NO_NODE, 8), waiting());
    assertEquals(
        ErrorCode.DUPLICATE_BROKER_REGISTRATION,
        cluster.errorOf(
            BrokerFixtures.withoutStorage(
                ControllerFixture.registration(
                    3, /* incarnation= */ 2, /* clean= */ true, /* directory= */ 33))));

    cluster.requestShutdown(4);
    cluster.reportCrash(4);
    replaceDownNodeAfter(ControllerSettings.DEFAULT.sessionTimeout().multipliedBy(2));
    assertEquals(Set.of(1, 2, 3), cluster.image.brokers().keySet());
  }

  @Test
  void
      a_crashed_node_without_storage_is_unregistered_only_after_others_had_time_to_revoke_its_lease() {
    cluster.register(
        BrokerFixtures.withoutStorage(
            ControllerFixture.registration(
                4, /* incarnation= */ 1, /* clean= */ true, /* directory= */ 4)));
    cluster.heartbeat(4);
    cluster.reportCrash(4);

    replaceDownNodeAfter(HealingSettings.DEFAULT.forgetAfter().minusSeconds(1));
    succeeds(new ControllerRequest.RevokeLease(4, 1, cluster.image.nextOffset()));

    replaceDownNodeAfter(Duration.ofSeconds(1));
    assertEquals(Set.of(1, 2, 3), cluster.image.brokers().keySet());
  }

  @Test
  void a_voter_with_a_new_directory_is_added_again_even_if_the_controller_changes_midway() {
    cluster.addVoters(1, 2, 3);
    cluster.reportCrash(3);
    cluster.expireFencedBrokers();
    cluster.register(3, /* incarnation= */ 2, /* clean= */ false, /* directory= */ 33);
    cluster.heartbeat(3);

    cluster.heal();
    cluster.heal();
    assertEquals(List.of(1, 2), voters());
    cluster.send(
        new ControllerInput.Activated(
            2, cluster.image, cluster.image.nextOffset(), /* wallClockMs= */ 0));
    cluster.heal();
    cluster.heal();

    assertEquals(new UUID(33, 0), cluster.voters.get(2).directoryId());
    assertEquals(NodeState.ACTIVE, cluster.image.nodes().stateOf(3));
  }

  @Test
  void a_draining_voter_is_removed_only_after_its_successor_has_become_a_voter() {
    cluster.addVoters(1, 2, 3);
    succeeds(new DrainBroker(1));
    settle();
    assertEquals(List.of(1, 2, 3), voters());

    cluster.start(4);
    cluster.heal();
    cluster.heal();
    assertEquals(List.of(1, 2, 3, 4), voters());
    cluster.heal();
    assertEquals(List.of(2, 3, 4), voters());
  }

  @Test
  void
      a_successor_that_crashes_before_the_old_voter_is_removed_is_itself_removed_from_the_voters() {
    cluster.addVoters(1, 2, 3);
    succeeds(new DrainBroker(1));
    cluster.start(4);
    cluster.heal();
    cluster.heal();
    cluster.reportCrash(4);
    cluster.rejectsRemovalOf = 1;

    settle();
    replaceDownNodeAfter(REPLACE_DOWN_NODE_AFTER);

    assertEquals(List.of(1, 2, 3), voters());
  }

  @Test
  void a_voter_with_a_new_directory_gets_its_vote_back_when_its_successor_is_lost() {
    cluster.addVoters(1, 2, 3);
    cluster.start(4);
    cluster.reportCrash(3);
    replaceDownNodeAfter(REPLACE_DOWN_NODE_AFTER);
    cluster.reportCrash(4);
    cluster.register(3, /* incarnation= */ 2, /* clean= */ false, /* directory= */ 33);
    cluster.heartbeat(3);

    replaceDownNodeAfter(REPLACE_DOWN_NODE_AFTER);
    settle();

    assertEquals(new UUID(33, 0), cluster.voters.get(2).directoryId());
  }

  @Test
  void only_registered_brokers_listed_in_the_voters_setting_are_added_as_late_voters() {
    cluster.addVoters(1);
    cluster.lateVoters.addAll(List.of("host1:1", "host3:1", "host9:1"));

    settle();

    assertEquals(List.of(1, 3), voters());
  }

  @Test
  void
      after_a_forced_recovery_an_empty_replica_is_not_elected_while_a_missing_replica_may_have_records() {
    succeeds(
        new CreateTopic(
            cluster.newTopicId(),
            "orders",
            /* partitions= */ 1,
            /* replicationFactor= */ 2,
            Map.of(),
            List.of(List.of(1, 2)),
            /* validateOnly= */ false,
            /* wantedReplicas= */ 0));
    PartitionId orders = cluster.image.partitionsOf("orders").get(0);
    cluster.addVoters(1, 2, 3);
    cluster.image = ForcedQuorumRecovery.recover(cluster.image, cluster.voters, 3);
    cluster.send(
        new ControllerInput.Activated(
            2, cluster.image, cluster.image.nextOffset(), /* wallClockMs= */ 0));
    cluster.register(1, /* incarnation= */ 2, /* clean= */ false, /* directory= */ 11);
    cluster.setLogEnd(1, /* lastEpoch= */ -1, /* endOffset= */ 0);
    for (int tick = 0; tick < 300; tick++) {
      cluster.heartbeat(1);
      cluster.tickAt(cluster.now + ControllerFixture.SECOND / 5);
    }
    assertEquals(PartitionState.NO_LEADER, cluster.state(orders).leader());

    cluster.restartCleanly(2, /* incarnation= */ 2);
    cluster.setLogEnd(2, /* lastEpoch= */ 0, /* endOffset= */ 10);
    cluster.tickAt(cluster.now + ControllerFixture.SECOND / 5);
    cluster.tick();

    assertEquals(2, cluster.state(orders).leader());
    assertThat(cluster.state(orders).leaderEpoch()).isGreaterThan(ForcedQuorumRecovery.EPOCH_LEAP);
  }

  @Test
  void a_snapshot_keeps_the_node_states_and_the_cluster_settings() {
    succeeds(new DrainBroker(1));
    succeeds(AlterSettings.pauseMoves(true));
    cluster.heal();
    MetadataImage image = ForcedQuorumRecovery.recover(cluster.image, List.of(), 2);

    for (MetadataImage each : List.of(cluster.image, image)) {
      MetadataImage loaded =
          MetadataSnapshotCodec.load(MetadataSnapshotCodec.encode(each), each.nextOffset());
      assertEquals(each.nodes(), loaded.nodes());
      assertEquals(each.settings(), loaded.settings());
    }
  }
}
