package io.tidemark.internal.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartition;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterTopicConfigs;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateInternalTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreatePartitions;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.DeleteTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.DrainBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.ElectLeader;
import io.tidemark.internal.protocol.metadata.MetadataRecord.TopicDeleted;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AdministrationTest {
  private final ControllerFixture cluster = ControllerFixture.withBrokers(1, 2, 3);
  private final CreateTopic creation = assigned("orders", List.of(1, 2), false);
  private final PartitionId orders = new PartitionId(creation.topicId(), 0);

  private CreateTopic assigned(String name, List<Integer> replicas, boolean validateOnly) {
    return new CreateTopic(
        cluster.newTopicId(),
        name,
        /* partitions= */ 1,
        replicas.size(),
        Map.of(),
        List.of(replicas),
        validateOnly,
        /* wantedReplicas= */ 0);
  }

  private void succeeds(ControllerRequest request) {
    assertEquals(ErrorCode.NONE, cluster.errorOf(request));
  }

  private void changesNothing(ErrorCode expected, ControllerRequest request) {
    MetadataImage before = cluster.image;
    assertEquals(expected, cluster.errorOf(request));
    assertSame(before, cluster.image);
  }

  private static AlterTopicConfigs set(String name, String value) {
    return new AlterTopicConfigs("orders", Map.of(name, value), List.of(), false);
  }

  private TopicConfig config() {
    return cluster.image.topicsByName().get("orders").config();
  }

  @BeforeEach
  void create() {
    succeeds(creation);
  }

  @Test
  void an_assignment_with_duplicate_unknown_or_only_fenced_brokers_is_rejected() {
    cluster.reportCrash(3);
    for (List<Integer> wrong : List.of(List.of(1, 1), List.of(1, 9), List.of(3))) {
      changesNothing(ErrorCode.INVALID_REPLICA_ASSIGNMENT, assigned("other", wrong, false));
    }
  }

  @Test
  void validate_only_requests_do_not_change_the_metadata() {
    changesNothing(ErrorCode.NONE, assigned("other", List.of(3), true));
    changesNothing(ErrorCode.TOPIC_ALREADY_EXISTS, assigned("orders", List.of(3), true));
    changesNothing(ErrorCode.NONE, new CreatePartitions("orders", 5, List.of(), true));
  }

  @Test
  void late_retries_neither_revive_a_deleted_topic_nor_delete_its_successor() {
    DeleteTopic deletion = new DeleteTopic("orders", orders.topicId());
    succeeds(deletion);
    assertEquals(List.of(), cluster.image.partitionsOn(1));
    changesNothing(ErrorCode.INVALID_REQUEST, creation);
    cluster.createTopic("orders", 3, Map.of());
    changesNothing(ErrorCode.NONE, deletion);
    assertEquals(
        cluster.image,
        MetadataSnapshotCodec.load(
            MetadataSnapshotCodec.encode(cluster.image), cluster.image.nextOffset()));
  }

  @Test
  void a_topic_without_a_leader_can_be_deleted() {
    cluster.reportCrash(1);
    cluster.reportCrash(2);
    succeeds(new DeleteTopic("orders", orders.topicId()));
    cluster.tick();
    assertNull(cluster.state(orders));
  }

  @Test
  void the_oldest_deleted_topic_id_is_forgotten_when_the_limit_is_exceeded() {
    MetadataImage image = MetadataImage.EMPTY;
    for (int i = 0; i <= MetadataImage.MAX_DELETED_TOPICS; i++) {
      image = image.apply(i, new TopicDeleted(new UUID(1, i)));
    }
    assertEquals(new UUID(1, 1), image.deletedTopics().iterator().next());
  }

  @Test
  void the_group_offsets_topic_cannot_be_deleted() {
    UUID id = cluster.newTopicId();
    succeeds(new CreateInternalTopic(TopicName.GROUPS, id, 1, 3));
    changesNothing(ErrorCode.INVALID_TOPIC_EXCEPTION, new DeleteTopic(TopicName.GROUPS, id));
  }

  @Test
  void the_partition_count_can_be_increased_but_not_decreased() {
    succeeds(new CreatePartitions("orders", 2, List.of(List.of(3, 1)), false));
    assertEquals(3, cluster.state(new PartitionId(orders.topicId(), 1)).leader());
    changesNothing(ErrorCode.NONE, new CreatePartitions("orders", 2, List.of(), false));
    changesNothing(
        ErrorCode.INVALID_PARTITIONS, new CreatePartitions("orders", 1, List.of(), false));
  }

  @Test
  void the_compact_cleanup_policy_disables_retention_until_the_policy_is_reset() {
    succeeds(set("retention-time", "1 s"));
    succeeds(set("cleanup-policy", "compact"));
    assertEquals(TopicConfig.UNLIMITED, config().retentionMs());
    succeeds(new AlterTopicConfigs("orders", Map.of(), List.of("cleanup-policy"), false));
    assertEquals(1_000, config().retentionMs());
    changesNothing(ErrorCode.INVALID_CONFIG, set("message.timestamp.kind", "LogAppendTime"));
  }

  @Test
  void lowering_min_isr_to_the_isr_size_clears_the_elr() {
    cluster.reportCrash(2);
    assertEquals(List.of(2), cluster.state(orders).elr());
    succeeds(set("min-insync-replicas", "1"));
    assertEquals(List.of(), cluster.state(orders).elr());
  }

  @Test
  void an_isr_shrink_proposed_before_min_isr_was_raised_is_rejected() {
    succeeds(set("min-insync-replicas", "1"));
    AlterPartition shrink = cluster.isrProposal(orders, List.of(1));
    succeeds(set("min-insync-replicas", "2"));
    changesNothing(ErrorCode.INVALID_UPDATE_VERSION, shrink);
  }

  @Test
  void the_preferred_leader_is_elected_only_when_it_is_in_sync() {
    ElectLeader election = new ElectLeader("orders", 0, false);
    cluster.restartCleanly(1, /* incarnation= */ 2);
    changesNothing(ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE, election);
    cluster.proposeIsr(orders, List.of(1, 2));
    succeeds(election);
    assertEquals(1, cluster.state(orders).leader());
  }

  @Test
  void a_requested_unclean_election_picks_the_longest_log_and_does_not_apply_to_later_outages() {
    ElectLeader election = new ElectLeader("orders", 0, true);
    cluster.reportCrash(1);
    cluster.reportCrash(2);
    changesNothing(ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE, election);
    cluster.restartWithoutLogs(1, /* incarnation= */ 2, List.of(orders));
    cluster.restartUncleanly(2, /* incarnation= */ 2);
    cluster.setLogEnd(1, /* lastEpoch= */ 0, /* endOffset= */ 5);
    cluster.setLogEnd(2, /* lastEpoch= */ 0, /* endOffset= */ 9);
    changesNothing(ErrorCode.LEADER_NOT_AVAILABLE, election);
    cluster.tick();
    succeeds(election);
    assertEquals(2, cluster.state(orders).leader());

    cluster.restartWithoutLogs(2, /* incarnation= */ 3, List.of(orders));
    cluster.tick();
    assertEquals(PartitionState.NO_LEADER, cluster.state(orders).leader());
  }

  @Test
  void a_drain_is_rejected_unless_all_replicas_can_move_and_then_empties_the_broker() {
    PartitionId wide = cluster.createTopic("wide", 3, Map.of());
    changesNothing(ErrorCode.INVALID_REPLICA_ASSIGNMENT, new DrainBroker(1));
    cluster.start(4);
    succeeds(new DrainBroker(1));
    changesNothing(ErrorCode.NONE, new DrainBroker(1));
    cluster.heal();
    for (PartitionId partition : List.of(orders, wide)) {
      cluster.proposeIsr(partition, cluster.state(partition).replicas());
    }
    cluster.confirmRemovals();
    assertEquals(List.of(), cluster.image.partitionsOn(1));
  }

  @ParameterizedTest
  @CsvSource({
    "remote.storage.enable, true",
    "local.retention.bytes, 0",
    "local.retention.ms, 1000"
  })
  void a_setting_that_asks_for_tiered_storage_is_rejected_for_new_and_existing_topics(
      String name, String value) {
    changesNothing(ErrorCode.INVALID_CONFIG, set(name, value));
    changesNothing(
        ErrorCode.INVALID_CONFIG,
        new CreateTopic(cluster.newTopicId(), "clicks", 1, 1, Map.of(name, value)));
    assertThat(TopicConfig.problemOf(Map.of(name, value)))
        .contains(name + " = " + value, "no tiered storage");
  }

  @ParameterizedTest
  @CsvSource({
    "remote.storage.enable, false",
    "local.retention.bytes, -2",
    "local.retention.ms, -1"
  })
  void a_kafka_setting_that_keeps_all_records_on_the_disks_is_accepted_and_changes_no_limit(
      String name, String value) {
    TopicConfig before = config();

    succeeds(set(name, value));

    assertEquals(before, config());
  }
}
