package io.tidemark.internal.controller.decision;

import static io.tidemark.internal.controller.ControllerFixture.SECOND;
import static io.tidemark.internal.protocol.metadata.PartitionState.NO_LEADER;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.healing.HealingSettings;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartitionReassignment;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateInternalTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.jvm.Seeds;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests that a node without the module {@code tidemark-services} replicates internal topics, but
 * neither leads them nor keeps another node from leading them.
 */
class NodesWithoutServicesTest {
  private static final int PARTITIONS = 12;

  private final ControllerFixture cluster = ControllerFixture.withBrokers();
  private int incarnations;
  private int nodeCount;

  @Test
  void the_first_node_with_the_services_leads_a_new_internal_topic_and_the_others_are_in_sync() {
    startNodes(3, /* withServices= */ Set.of(2));

    createGroupsTopic();

    assertThat(groupPartitions()).hasSize(PARTITIONS);
    assertThat(groupPartitions()).allMatch(it -> it.leader() == 2 && it.isr().size() == 3);
  }

  @Test
  void each_new_internal_partition_gets_a_replica_on_a_node_with_the_services() {
    startNodes(7, /* withServices= */ Set.of(5));

    createGroupsTopic();

    assertThat(groupPartitions()).allMatch(it -> it.leader() == 5);
  }

  @Test
  void an_internal_topic_is_not_created_while_no_node_has_the_services() {
    startNodes(3, /* withServices= */ Set.of());

    assertThat(cluster.errorMessageOf(groupsTopicRequest())).contains("tidemark-services");
    assertThat(cluster.image.lacksServices()).isTrue();
  }

  @Test
  void a_node_without_the_services_leads_ordinary_topics() {
    startNodes(3, /* withServices= */ Set.of());

    PartitionId orders = cluster.createTopic("orders", 3, Map.of());

    assertThat(cluster.state(orders).leader()).isNotEqualTo(NO_LEADER);
  }

  @Test
  void the_only_node_with_the_services_leads_again_after_a_crash() {
    startNodes(3, /* withServices= */ Set.of(2));
    createGroupsTopic();

    cluster.reportCrash(2);
    assertThat(groupPartitions()).allMatch(it -> it.leader() == NO_LEADER);
    assertThat(cluster.image.lacksServices()).isFalse();

    start(2, /* hasServices= */ true);
    cluster.compareEqualLogs(1, 2, 3);
    assertThat(groupPartitions()).allMatch(it -> it.leader() == 2 && !it.recovering());
  }

  @Test
  void after_a_rollback_of_all_nodes_any_node_that_gets_the_services_again_is_elected_cleanly() {
    startNodes(3, /* withServices= */ Set.of(1, 2, 3));
    createGroupsTopic();
    for (int node = 1; node <= 3; node++) {
      redeploy(node, /* hasServices= */ false);
    }
    assertThat(cluster.image.lacksServices()).isTrue();
    assertThat(groupPartitions()).allMatch(it -> it.leader() == NO_LEADER);

    redeploy(1, /* hasServices= */ true);

    assertThat(groupPartitions()).allMatch(it -> it.leader() == 1 && !it.recovering());
  }

  @Test
  void records_that_only_a_node_without_the_services_has_are_kept_until_it_gets_the_services() {
    startNodes(3, /* withServices= */ Set.of(2));
    createGroupsTopic();
    cluster.reportCrash(2);
    reportLogEnds(10, 9, 10);

    start(2, /* hasServices= */ true);
    cluster.run(15 * SECOND, 1, 2, 3);
    assertThat(groupPartitions()).allMatch(it -> it.leader() == NO_LEADER);
    assertThat(cluster.warnings)
        .hasSize(PARTITIONS)
        .allMatch(it -> it.contains("tidemark-services"));

    cluster.reportCrash(1);
    start(1, /* hasServices= */ true);
    cluster.tick();
    assertThat(groupPartitions()).allMatch(it -> it.leader() == 1);
  }

  @Test
  void a_longer_log_without_the_services_does_not_block_two_complete_replicas_that_have_them() {
    startNodes(3, /* withServices= */ Set.of(1, 2));
    createGroupsTopic();
    cluster.run(10 * SECOND);
    reportLogEnds(9, 8, 10);

    startNodes(3, /* withServices= */ Set.of(1, 2));
    cluster.tick();

    assertThat(groupPartitions()).allMatch(it -> it.leader() == 1 && !it.recovering());
  }

  @Test
  void a_returning_node_outside_the_isr_leads_only_if_it_has_the_records_of_a_complete_replica() {
    startNodes(3, /* withServices= */ Set.of(1, 2));
    createGroupsTopic();
    cluster.reportCrash(2);
    cluster.reportCrash(1);

    reportLogEnds(10, 9, 10);
    start(2, /* hasServices= */ true);
    cluster.run(15 * SECOND, 2, 3);
    assertThat(groupPartitions()).allMatch(it -> it.leader() == NO_LEADER);

    cluster.reportCrash(2);
    reportLogEnds(10, 10, 10);
    start(2, /* hasServices= */ true);
    cluster.run(15 * SECOND, 2, 3);
    assertThat(groupPartitions()).allMatch(it -> it.leader() == 2 && !it.recovering());
  }

  @Test
  void an_operator_cannot_assign_an_internal_partition_only_to_nodes_without_the_services() {
    startNodes(4, /* withServices= */ Set.of(4));
    createGroupsTopic();

    String rejection =
        cluster.errorMessageOf(
            new AlterPartitionReassignment(TopicName.GROUPS, 0, List.of(1, 2, 3)));

    assertThat(rejection).contains("tidemark-services");
  }

  @Test
  void draining_the_only_node_with_the_services_waits_until_another_node_has_them() {
    startNodes(7, /* withServices= */ Set.of(7));
    createGroupsTopic();

    assertThat(cluster.errorOf(new ControllerRequest.DrainBroker(7))).isEqualTo(ErrorCode.NONE);
    settle();
    assertThat(groupPartitions()).allMatch(it -> it.leader() == 7);

    redeploy(1, /* hasServices= */ true);
    settle();
    assertThat(groupPartitions()).allMatch(it -> it.leader() == 1 && !it.replicas().contains(7));
  }

  @Test
  void in_random_deployments_no_node_without_the_services_leads_and_all_partitions_recover() {
    long seed = Seeds.fromProperty("tidemark.seed");
    System.out.println("NodesWithoutServicesTest: -Dtidemark.seed=" + seed);
    Random random = new Random(seed);
    startNodes(5, /* withServices= */ Set.of(1, 2));
    createGroupsTopic();
    IntStream.rangeClosed(1, 5).forEach(node -> cluster.setLogEnd(node, 0, 10));

    for (int step = 0; step < 500; step++) {
      int node = 1 + random.nextInt(5);
      switch (random.nextInt(6)) {
        case 0 -> cluster.reportCrash(node);
        case 1 -> cluster.requestShutdown(node);
        case 2 -> joinIsrs(node);
        case 3 -> cluster.run(SECOND / 2, unfencedNodes());
        default -> {
          cluster.reportCrash(node);
          start(node, random.nextBoolean());
        }
      }
      assertThat(groupPartitions())
          .as("seed %s, step %s", seed, step)
          .noneMatch(it -> cluster.image.nodes().stateOf(it.leader()).withoutServices());
    }
    IntStream.rangeClosed(1, 5).forEach(node -> redeploy(node, /* hasServices= */ true));
    cluster.run(SECOND, unfencedNodes());

    assertThat(groupPartitions())
        .as("seed %s", seed)
        .allMatch(it -> it.leader() != NO_LEADER && it.uncleanEpoch() == 0);
  }

  private void startNodes(int count, Set<Integer> withServices) {
    nodeCount = count;
    IntStream.rangeClosed(1, count).forEach(node -> start(node, withServices.contains(node)));
  }

  private void start(int node, boolean hasServices) {
    RegisterBroker usual = ControllerFixture.registration(node, ++incarnations, true, node);
    cluster.register(
        new RegisterBroker(
            usual.brokerId(),
            usual.incarnation(),
            usual.directoryId(),
            usual.clusterId(),
            usual.address(),
            usual.livenessPort(),
            usual.rack(),
            usual.maxMessageBytes(),
            usual.clean(),
            usual.lost(),
            usual.kafkaAddress(),
            usual.clientPort(),
            usual.withoutStorage(),
            usual.metadataOffset(),
            usual.version(),
            usual.minLevel(),
            usual.maxLevel(),
            usual.restore(),
            !hasServices));
    cluster.heartbeat(node);
  }

  /** Restarts a node gracefully, as a rolling deployment does, and lets its replicas catch up. */
  private void redeploy(int node, boolean hasServices) {
    cluster.requestShutdown(node);
    cluster.reportCrash(node);
    start(node, hasServices);
    cluster.compareEqualLogs(IntStream.rangeClosed(1, nodeCount).toArray());
    IntStream.rangeClosed(1, nodeCount).forEach(this::joinIsrs);
  }

  private int[] unfencedNodes() {
    return IntStream.rangeClosed(1, nodeCount)
        .filter(node -> !cluster.image.requireBroker(node).fenced())
        .toArray();
  }

  /** Lets each leader propose the node for its ISR, which the controller may reject. */
  private void joinIsrs(int node) {
    for (PartitionId partition : cluster.image.partitionsOn(node)) {
      List<Integer> isr = cluster.state(partition).isr();
      cluster.proposeIsr(partition, Stream.concat(isr.stream(), Stream.of(node)).toList());
    }
  }

  /** Lets the controller plan and finish its reassignments. */
  private void settle() {
    for (int round = 0; round < 20; round++) {
      cluster.catchUp();
      cluster.now += HealingSettings.DEFAULT.rebalanceDelay().toNanos();
      IntStream.rangeClosed(1, nodeCount).forEach(cluster::heartbeat);
      cluster.heal();
    }
  }

  /** Lets the nodes 1, 2 and so on report logs that end at these offsets. */
  private void reportLogEnds(long... endOffsets) {
    for (int i = 0; i < endOffsets.length; i++) {
      cluster.setLogEnd(i + 1, /* lastEpoch= */ 0, endOffsets[i]);
    }
  }

  private CreateInternalTopic groupsTopicRequest() {
    return new CreateInternalTopic(TopicName.GROUPS, cluster.newTopicId(), PARTITIONS, 3);
  }

  private void createGroupsTopic() {
    assertThat(cluster.errorOf(groupsTopicRequest())).isEqualTo(ErrorCode.NONE);
  }

  private List<PartitionState> groupPartitions() {
    return cluster.image.partitionsOf(TopicName.GROUPS).stream().map(cluster::state).toList();
  }
}
