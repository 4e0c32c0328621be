package io.tidemark.internal.controller.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.controller.healing.HealingSettings;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.metadata.MetadataSnapshotCodec;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.DrainBroker;
import io.tidemark.internal.protocol.metadata.DeclaredRetention;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A cluster begins with one node, and with a topic of each kind that grows. */
class GrowthTest {
  private final ControllerFixture cluster = ControllerFixture.withBrokers(1);

  GrowthTest() {
    cluster.addVoters(1);
    cluster.heal();
    var host =
        new StateMachineHosts.Host(
            1, cluster.image.brokers().get(1).incarnation(), DeclaredRetention.NONE);
    succeeds(new ControllerRequest.HostState(topic(TopicName.JOURNAL, 1), host));
    succeeds(new ControllerRequest.HostState(topic(TopicName.LOCKS, 1), host));
    succeeds(
        new ControllerRequest.CreateInternalTopic(TopicName.GROUPS, cluster.newTopicId(), 8, 1));
    succeeds(topic("orders", 0).withWantedReplicas(3));
    succeeds(new ControllerRequest.CreatePartitions("orders", 60, List.of(), false));
  }

  private CreateTopic topic(String name, int replicas) {
    return new CreateTopic(cluster.newTopicId(), name, 1, replicas, Map.of());
  }

  private void succeeds(ControllerRequest request) {
    assertEquals(ErrorCode.NONE, cluster.errorOf(request));
  }

  private void start(int... nodes) {
    IntStream.of(nodes).forEach(cluster::start);
    settle();
  }

  /** No time passes: growth does not wait as the balance does. */
  private void settle() {
    for (int round = 0; round < 10; round++) {
      cluster.heal();
      cluster.catchUp();
    }
  }

  private Set<Integer> replicationFactors() {
    return cluster.image.partitions().values().stream()
        .map(it -> it.replicationFactor())
        .collect(Collectors.toSet());
  }

  private List<Integer> replicasOf(String topic) {
    return cluster.state(cluster.image.partitionsOf(topic).get(0)).replicas();
  }

  private List<Integer> voters() {
    return cluster.voters.stream().map(Voter::id).sorted().toList();
  }

  @Test
  void
      the_replication_factor_grows_with_each_node_up_to_three_and_voters_go_straight_from_one_to_three() {
    start(2);
    assertEquals(Set.of(2), replicationFactors());
    assertEquals(List.of(1), voters());

    start(3, 4, 5);
    assertEquals(Set.of(3), replicationFactors());
    assertEquals(List.of(1, 2, 3), voters());
  }

  @Test
  void target_replication_factors_survive_a_controller_start_from_a_snapshot() {
    long end = cluster.image.nextOffset();
    cluster.image = MetadataSnapshotCodec.load(MetadataSnapshotCodec.encode(cluster.image), end);
    cluster.send(new ControllerInput.Activated(2, cluster.image, end, /* wallClockMs= */ 0));

    start(2, 3);

    assertEquals(Set.of(3), replicationFactors());
  }

  @Test
  void
      a_node_that_crashes_while_catching_up_does_not_raise_the_replication_factor_and_is_replaced() {
    cluster.start(2);
    cluster.heal();
    cluster.reportCrash(2);
    settle();
    assertEquals(Set.of(1), replicationFactors());

    cluster.now += HealingSettings.DEFAULT.replaceDownNodeAfter().toNanos();
    start(3, 4);
    assertEquals(Set.of(3), replicationFactors());
    assertEquals(List.of(1, 3, 4), voters());
  }

  @Test
  void explicit_replication_factors_and_pinned_assignments_do_not_grow_with_the_cluster() {
    succeeds(topic("scratch", 1));
    succeeds(new ControllerRequest.AlterPartitionReassignment("orders", 0, List.of(1)));
    start(2, 3);
    assertEquals(List.of(1), replicasOf("scratch"));
    assertEquals(List.of(1), replicasOf("orders"));

    succeeds(new ControllerRequest.UnpinTopic("orders"));
    settle();
    assertEquals(3, replicasOf("orders").size());
  }

  @Test
  void drains_shrink_the_cluster_to_one_node_and_it_grows_again() {
    start(2, 3);
    succeeds(new DrainBroker(1));
    succeeds(new DrainBroker(3));
    settle();
    assertEquals(Set.of(1), replicationFactors());
    assertEquals(List.of(2), replicasOf("orders"));
    assertEquals(List.of(2), voters());
    assertEquals(ErrorCode.INVALID_REPLICA_ASSIGNMENT, cluster.errorOf(new DrainBroker(2)));

    start(4, 5);
    assertEquals(Set.of(3), replicationFactors());
    assertEquals(List.of(2, 4, 5), voters());
  }

  @Test
  void a_drain_removes_no_replica_while_another_replica_is_down() {
    start(2, 3);
    cluster.reportCrash(2);
    succeeds(new DrainBroker(3));
    settle();

    assertEquals(Set.of(3), replicationFactors());
  }

  @Test
  void a_drain_is_rejected_if_a_topic_would_fall_below_its_initial_replication_factor() {
    start(2, 3);
    succeeds(topic("later", 0).withWantedReplicas(3));

    assertEquals(ErrorCode.INVALID_REPLICA_ASSIGNMENT, cluster.errorOf(new DrainBroker(3)));
  }

  @Test
  void a_manually_removed_voter_is_replaced_only_when_its_node_is_drained() {
    start(2, 3, 4);
    decide(NodeChanges.recordVoterIntent(3, true));
    cluster.voters.removeIf(it -> it.id() == 3);
    settle();
    assertEquals(List.of(1, 2), voters());

    succeeds(new DrainBroker(3));
    settle();
    assertEquals(List.of(1, 2, 4), voters());
  }

  private void decide(MetadataDecision decision) {
    cluster.responses.clear();
    cluster.send(new ControllerInput.LocalDecision(-1, decision));
  }
}
