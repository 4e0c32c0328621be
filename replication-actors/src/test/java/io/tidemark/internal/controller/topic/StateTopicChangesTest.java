package io.tidemark.internal.controller.topic;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ClusterLimits;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.healing.HealingSettings;
import io.tidemark.internal.controller.placement.ReassignmentPlan;
import io.tidemark.internal.controller.placement.ReassignmentPlanner;
import io.tidemark.internal.metadata.MetadataSnapshotCodec;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterTopicConfigs;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreatePartitions;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.DeleteTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.HostState;
import io.tidemark.internal.protocol.controller.ControllerRequest.RemoveMachineType;
import io.tidemark.internal.protocol.metadata.DeclaredRetention;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StateTopicChangesTest {
  private static final String TOPIC = TopicName.MACHINES + "cart";
  private static final String MIN_LAG = "min.compaction.lag.ms";
  private static final String MAX_LAG = "max.compaction.lag.ms";
  private static final long DAY_MS = 86_400_000;

  private final ControllerFixture cluster = ControllerFixture.withBrokers(1, 2, 3, 4, 5);
  private int incarnations = 1;

  private HostState host(int node, String topic, DeclaredRetention retention) {
    HostState request =
        new HostState(
            new CreateTopic(
                cluster.newTopicId(),
                topic,
                10,
                3,
                Map.of(MIN_LAG, "50", MAX_LAG, "" + 7 * DAY_MS)),
            new StateMachineHosts.Host(
                node, cluster.image.brokers().get(node).incarnation(), retention));
    assertEquals(ErrorCode.NONE, cluster.errorOf(request));
    return request;
  }

  private void restart(int node) {
    cluster.reportCrash(node);
    cluster.restartCleanly(node, ++incarnations);
  }

  private long deploy(int node, int version, long retentionMs) {
    restart(node);
    host(node, TOPIC, new DeclaredRetention(version, retentionMs, retentionMs));
    long applied = topic(TOPIC).config().compaction().minLagMs();
    assertEquals(applied, cluster.image.hosting(TOPIC).retention().idempotencyMs());
    return applied;
  }

  private TopicImage topic(String name) {
    return cluster.image.topicsByName().get(name);
  }

  private static AlterTopicConfigs set(String topic, String key, String value) {
    return new AlterTopicConfigs(topic, Map.of(key, value), List.of(), false);
  }

  private void assertRejected(ControllerRequest request) {
    long before = cluster.image.nextOffset();
    assertNotEquals(ErrorCode.NONE, cluster.errorOf(request), request.toString());
    assertEquals(before, cluster.image.nextOffset());
  }

  private void settle() {
    for (int round = 0; round < 20; round++) {
      cluster.image.partitions().forEach((id, state) -> cluster.proposeIsr(id, state.replicas()));
      cluster.confirmRemovals();
      cluster.now += HealingSettings.DEFAULT.rebalanceDelay().toNanos();
      cluster.heal();
    }
    assertEquals(
        new ReassignmentPlan(List.of(), 0, Map.of()), ReassignmentPlanner.plan(cluster.image));
  }

  @Test
  void a_process_that_has_registered_again_can_still_host_a_state_machine_type() {
    long process = cluster.image.brokers().get(1).incarnation().getLeastSignificantBits();
    UUID incarnationAtStartup = new UUID(99, process);
    var host = new StateMachineHosts.Host(1, incarnationAtStartup, DeclaredRetention.NONE);

    cluster.request(
        new HostState(new CreateTopic(cluster.newTopicId(), TOPIC, 1, 3, Map.of()), host));

    assertEquals(List.of(host), cluster.image.hostsOf(TOPIC));
  }

  @Test
  void internal_partitions_do_not_count_towards_the_partition_limit_ratio() {
    host(1, TOPIC, DeclaredRetention.NONE);
    cluster.errorOf(new CreateTopic(cluster.newTopicId(), "orders", 100, 3, Map.of()));

    assertEquals(0.01, ClusterLimits.USAGE_RATIOS.get("partitions").applyAsDouble(cluster.image));
  }

  @Test
  void a_state_machine_type_can_start_in_a_cluster_that_has_reached_the_partition_limit() {
    for (int i = 0; i < 10; i++) {
      var large = new CreateTopic(cluster.newTopicId(), "large-" + i, 1_000, 3, Map.of());
      assertEquals(ErrorCode.NONE, cluster.errorOf(large));
    }
    assertRejected(new CreateTopic(cluster.newTopicId(), "orders", 1, 3, Map.of()));

    host(1, TOPIC, DeclaredRetention.NONE);

    assertEquals(10, topic(TOPIC).partitions());
  }

  @Test
  void unsafe_topic_requests_are_rejected_for_state_machine_and_journal_topics() {
    for (String name : List.of(TOPIC, TopicName.JOURNAL)) {
      assertRejected(new CreateTopic(cluster.newTopicId(), name, 1, 1, Map.of()));
      host(
          1,
          name,
          new DeclaredRetention(/* version= */ 1, /* eventsMs= */ 50, /* idempotencyMs= */ 1));
      assertRejected(new DeleteTopic(name, topic(name).id()));
      assertRejected(new CreatePartitions(name, 11, List.of(), false));
      assertRejected(new AlterTopicConfigs(name, Map.of(), List.of("delete.retention.ms"), false));
      assertRejected(set(name, "cleanup-policy", "delete"));
      assertRejected(set(name, "remote.storage.enable", "true"));
      assertRejected(set(name, "min-insync-replicas", "1"));
      assertRejected(set(name, "min-insync-replicas", "3"));
      assertRejected(set(name, "max.compaction.lag.ms", "49"));
      assertEquals(ErrorCode.NONE, cluster.errorOf(set(name, "max.compaction.lag.ms", "50")));
    }
    assertRejected(set(TOPIC, "min.compaction.lag.ms", "0"));
  }

  @Test
  void a_longer_declared_retention_applies_at_once_and_survives_a_rollback() {
    assertEquals(0, deploy(1, /* version= */ 1, /* retentionMs= */ 0));
    cluster.request(set(TOPIC, "max.compaction.lag.ms", "5"));
    assertEquals(7, deploy(1, /* version= */ 1, /* retentionMs= */ 7));
    assertEquals(7, deploy(1, /* version= */ 1, /* retentionMs= */ 0));
    assertEquals(30, deploy(1, /* version= */ 2, /* retentionMs= */ 30));
    assertEquals(30, deploy(1, /* version= */ 1, /* retentionMs= */ 7));
  }

  @Test
  void a_shorter_declared_retention_applies_only_when_all_hosts_declare_its_higher_version() {
    deploy(1, /* version= */ 1, /* retentionMs= */ 30);
    deploy(2, /* version= */ 1, /* retentionMs= */ 30);
    assertEquals(30, deploy(1, /* version= */ 2, /* retentionMs= */ 7));
    assertEquals(7, deploy(2, /* version= */ 2, /* retentionMs= */ 7));
    assertEquals(30, deploy(2, /* version= */ 1, /* retentionMs= */ 30));
  }

  @Test
  void the_maximum_compaction_lag_rises_and_falls_with_the_event_retention() {
    deploy(1, /* version= */ 1, /* retentionMs= */ 7 * DAY_MS);
    assertMaxLag(13 * DAY_MS, TOPIC);
    deploy(1, /* version= */ 2, Long.MAX_VALUE - 1);
    assertMaxLag(Long.MAX_VALUE, TOPIC);
    deploy(1, /* version= */ 3, /* retentionMs= */ 30 * DAY_MS);
    assertMaxLag(36 * DAY_MS, TOPIC);
    deploy(1, /* version= */ 4, DAY_MS / 2);
    assertMaxLag(7 * DAY_MS, TOPIC);
  }

  @Test
  void an_operators_erasure_deadline_is_exceeded_only_while_the_event_retention_is_longer() {
    deploy(1, /* version= */ 1, /* retentionMs= */ 0);
    cluster.request(set(TOPIC, MAX_LAG, "" + 7 * DAY_MS));

    deploy(1, /* version= */ 2, /* retentionMs= */ 5 * DAY_MS);
    assertMaxLag(7 * DAY_MS, TOPIC);
    deploy(1, /* version= */ 3, /* retentionMs= */ 30 * DAY_MS);
    assertMaxLag(30 * DAY_MS, TOPIC);
    deploy(1, /* version= */ 4, /* retentionMs= */ 5 * DAY_MS);
    assertMaxLag(7 * DAY_MS, TOPIC);
    cluster.request(new AlterTopicConfigs(TOPIC, Map.of(), List.of(MAX_LAG), false));
    assertMaxLag(11 * DAY_MS, TOPIC);
  }

  @Test
  void the_maximum_compaction_lag_of_a_journal_follows_its_minimum_until_an_operator_sets_it() {
    String journal = TopicName.JOURNAL;
    host(1, journal, DeclaredRetention.NONE);

    cluster.request(set(journal, MIN_LAG, "" + 7 * DAY_MS));
    assertMaxLag(13 * DAY_MS, journal);
    cluster.request(set(journal, MIN_LAG, "" + DAY_MS));
    assertMaxLag(7 * DAY_MS, journal);
    assertRejected(set(journal, MIN_LAG, "a week"));

    cluster.request(set(journal, MAX_LAG, "" + 3 * DAY_MS));
    assertRejected(set(journal, MIN_LAG, "" + 4 * DAY_MS));
    assertMaxLag(3 * DAY_MS, journal);
  }

  private void assertMaxLag(long expectedMs, String name) {
    assertEquals(expectedMs, topic(name).config().compaction().maxLagMs());
    assertEquals("" + expectedMs, topic(name).allConfigs().get(MAX_LAG));
  }

  @Test
  void each_partition_has_a_replica_on_a_node_that_runs_the_state_machine_type() {
    host(5, TOPIC, DeclaredRetention.NONE);
    assertEquals(10, cluster.image.partitionsOn(5).size());
    settle();
    assertEquals(10, cluster.image.partitionsOn(5).size());

    host(4, TOPIC, DeclaredRetention.NONE);
    restart(5);
    settle();
    assertEquals(10, cluster.image.partitionsOn(4).size());

    IntStream.rangeClosed(1, 5).forEach(it -> host(it, TOPIC, DeclaredRetention.NONE));
    settle();
    assertEquals(6, cluster.image.partitionsOn(4).size());
  }

  @Test
  void
      a_state_machine_type_is_removed_only_when_no_node_hosts_it_and_late_requests_change_nothing() {
    HostState first = host(1, TOPIC, DeclaredRetention.NONE);
    RemoveMachineType remove = new RemoveMachineType("cart", topic(TOPIC).id());
    assertRejected(remove);
    cluster.reportCrash(1);
    assertRejected(remove);
    restart(1);
    assertEquals(ErrorCode.NONE, cluster.errorOf(remove));
    assertRejected(first);

    HostState second = host(1, TOPIC, DeclaredRetention.NONE);
    cluster.request(remove);
    assertEquals(second.topic().topicId(), topic(TOPIC).id());
    assertEquals(1, cluster.image.hosting(TOPIC).removals());
    assertEquals(
        cluster.image.hostings(),
        MetadataSnapshotCodec.load(MetadataSnapshotCodec.encode(cluster.image), 0).hostings());
  }

  @Test
  void removing_the_locks_state_machine_type_is_rejected() {
    host(1, TopicName.LOCKS, DeclaredRetention.NONE);
    restart(1);
    assertRejected(new RemoveMachineType("locks", topic(TopicName.LOCKS).id()));
  }
}
