package io.tidemark.internal.controller.topic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.ControllerSettings;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TimestampRules;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateInternalTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord.TopicCreated;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TopicCreationTest {
  private final ControllerFixture controller = ControllerFixture.withBrokers(1, 2, 3);

  @Test
  void a_topic_and_all_its_partitions_are_created_in_one_batch() {
    controller.request(new CreateTopic(controller.newTopicId(), "orders", 6, 3, Map.of()));
    assertEquals(7, controller.batches.get(controller.batches.size() - 1).size());
    List<PartitionId> partitions = controller.image.partitionsOf("orders");
    assertEquals(6, partitions.size());
    for (PartitionId partition : partitions) {
      assertEquals(3, controller.state(partition).isr().size());
      assertEquals(
          controller.state(partition).replicas().get(0), controller.state(partition).leader());
      assertTrue(controller.image.partitionsOn(1).contains(partition));
    }
  }

  @Test
  void only_live_replicas_are_in_the_first_isr() {
    controller.reportCrash(2);
    PartitionId partition = controller.createTopic("orders", 3, Map.of());
    assertEquals(3, controller.state(partition).replicas().size());
    assertFalse(controller.state(partition).isr().contains(2));
  }

  @Test
  void topic_names_follow_the_rules_of_kafka() {
    assertEquals(ErrorCode.NONE, error("a.b_c-D9", 1, 1, Map.of()));
    assertEquals(ErrorCode.NONE, error("x".repeat(249), 1, 1, Map.of()));
    for (String name : List.of("", ".", "..", "a b", "a/b", "ä", "x".repeat(250))) {
      assertEquals(ErrorCode.INVALID_TOPIC_EXCEPTION, error(name, 1, 1, Map.of()), name);
    }
  }

  @Test
  void the_group_offsets_topic_is_created_once_internally_with_its_full_replication_factor() {
    assertEquals(ErrorCode.INVALID_TOPIC_EXCEPTION, error(TopicName.GROUPS, 1, 1, Map.of()));
    ControllerFixture young = ControllerFixture.withBrokers(1, 2);
    assertEquals(
        ErrorCode.LEADER_NOT_AVAILABLE,
        young.request(new CreateInternalTopic(TopicName.GROUPS, young.newTopicId(), 8, 3)).error());

    assertEquals(
        ErrorCode.NONE,
        controller
            .request(new CreateInternalTopic(TopicName.GROUPS, controller.newTopicId(), 8, 3))
            .error());
    List<PartitionId> partitions = controller.image.partitionsOf(TopicName.GROUPS);
    assertEquals(
        ErrorCode.NONE,
        controller
            .request(new CreateInternalTopic(TopicName.GROUPS, controller.newTopicId(), 8, 3))
            .error());

    assertEquals(8, partitions.size());
    assertEquals(partitions, controller.image.partitionsOf(TopicName.GROUPS));
    assertEquals(3, controller.state(partitions.get(0)).replicas().size());
  }

  @Test
  void a_second_topic_with_the_same_name_is_rejected() {
    assertEquals(ErrorCode.NONE, error("orders", 1, 1, Map.of()));
    assertEquals(ErrorCode.TOPIC_ALREADY_EXISTS, error("orders", 1, 1, Map.of()));
  }

  @Test
  void partition_counts_and_replication_factors_out_of_range_are_rejected() {
    assertEquals(ErrorCode.INVALID_PARTITIONS, error("a", 0, 1, Map.of()));
    assertEquals(ErrorCode.INVALID_PARTITIONS, error("a", 1_001, 1, Map.of()));
    assertEquals(ErrorCode.INVALID_REPLICATION_FACTOR, error("a", 1, 0, Map.of()));
    assertEquals(ErrorCode.INVALID_REPLICATION_FACTOR, error("a", 1, 4, Map.of()));
  }

  @Test
  void the_partitions_of_all_topics_together_are_limited() {
    for (int topic = 0; topic < 10; topic++) {
      assertEquals(ErrorCode.NONE, error("t" + topic, 1_000, 1, Map.of()));
    }
    assertEquals(ErrorCode.INVALID_PARTITIONS, error("one-more", 1, 1, Map.of()));
  }

  @Test
  void creating_a_topic_without_a_possible_leader_fails_with_a_retriable_error() {
    List.of(1, 2, 3).forEach(controller::reportCrash);
    assertEquals(ErrorCode.LEADER_NOT_AVAILABLE, error("orders", 1, 1, Map.of()));
  }

  @Test
  void an_invalid_setting_is_reported_with_its_value_and_the_allowed_values() {
    for (Map.Entry<String, String> wrong :
        Map.of(
                TopicConfig.MIN_INSYNC_REPLICAS,
                "0",
                TopicConfig.UNCLEAN_LEADER_ELECTION,
                "yes",
                TopicConfig.MAX_MESSAGE_BYTES,
                "many",
                TopicConfig.RETENTION_BYTES,
                "-1",
                TopicConfig.RETENTION_TIME,
                "7 weeks",
                TopicConfig.TIMESTAMP_AFTER_MAX,
                "soon",
                "retention",
                "1")
            .entrySet()) {
      Map<String, String> configs = Map.ofEntries(wrong);
      assertEquals(ErrorCode.INVALID_CONFIG, error("orders", 1, 1, configs));
      String message =
          controller.errorMessageOf(
              new CreateTopic(controller.newTopicId(), "orders", 1, 1, configs));
      assertTrue(message.contains(wrong.getKey() + " = " + wrong.getValue()), message);
      assertTrue(message.contains("allowed: "), message);
    }
    assertEquals(
        ErrorCode.INVALID_CONFIG,
        error("orders", 1, 1, Collections.singletonMap(TopicConfig.RETENTION_TIME, null)));
  }

  @Test
  void given_settings_are_read_and_the_others_get_their_defaults() {
    ControllerFixture withoutDefaults = new ControllerFixture(ControllerSettings.DEFAULT);
    List.of(1, 2, 3).forEach(withoutDefaults::start);
    PartitionId partition =
        withoutDefaults.createTopic("orders", 3, Map.of(TopicConfig.MIN_INSYNC_REPLICAS, "3"));
    assertEquals(
        new TopicConfig(
            /* minInsyncReplicas= */ 3,
            /* uncleanLeaderElection= */ false,
            /* maxMessageBytes= */ 1_052_672,
            /* retentionBytes= */ -1,
            /* retentionMs= */ -1,
            TimestampRules.withFutureLimit(3_600_000),
            /* compaction= */ null),
        withoutDefaults.image.topicsById().get(partition.topicId()).config());
    assertEquals(1, TopicConfig.DEFAULT.minIsr(1));
    assertEquals(2, TopicConfig.DEFAULT.minIsr(3));
  }

  @Test
  void unset_topic_settings_are_stored_with_the_defaults_at_creation_time() {
    MetadataBatchBuilder changes = new MetadataBatchBuilder(controller.image);

    TopicCreation.create(
        new CreateTopic(
            controller.newTopicId(), "orders", 1, 3, Map.of(TopicConfig.MIN_INSYNC_REPLICAS, "3")),
        Map.of(TopicConfig.MIN_INSYNC_REPLICAS, "1", TopicConfig.RETENTION_TIME, "1 h"),
        NewPartitions.ANY_BROKER,
        changes);

    TopicCreated created = (TopicCreated) changes.records().get(0);
    assertEquals(
        TopicConfig.parse(
            Map.of(TopicConfig.MIN_INSYNC_REPLICAS, "3", TopicConfig.RETENTION_TIME, "1 h")),
        MetadataImage.EMPTY.apply(0, created).topicsByName().get("orders").config());
  }

  @Test
  void retention_is_read_with_its_units() {
    assertEquals(
        new TopicConfig(
            /* minInsyncReplicas= */ 2,
            /* uncleanLeaderElection= */ false,
            /* maxMessageBytes= */ 1_052_672,
            /* retentionBytes= */ 1L << 40,
            /* retentionMs= */ 604_800_000L,
            TimestampRules.withFutureLimit(60_000),
            /* compaction= */ null),
        TopicConfig.parse(
            Map.of(
                TopicConfig.RETENTION_BYTES, "1099511627776",
                TopicConfig.RETENTION_TIME, "7 d",
                TopicConfig.TIMESTAMP_AFTER_MAX, "1 m")));
    assertEquals(
        TopicConfig.DEFAULT,
        TopicConfig.parse(
            Map.of(
                TopicConfig.RETENTION_BYTES, "unlimited",
                TopicConfig.RETENTION_TIME, "unlimited")));
  }

  @Test
  void creating_a_topic_before_any_broker_is_up_fails_with_a_retriable_error() {
    ControllerFixture empty = ControllerFixture.withBrokers();
    assertEquals(
        ErrorCode.LEADER_NOT_AVAILABLE,
        empty.errorOf(new CreateTopic(empty.newTopicId(), "orders", 1, 1, Map.of())));
  }

  @Test
  void a_repeated_create_topic_request_is_idempotent() {
    CreateTopic request = new CreateTopic(controller.newTopicId(), "orders", 1, 1, Map.of());
    assertEquals(ErrorCode.NONE, controller.errorOf(request));
    assertEquals(ErrorCode.NONE, controller.errorOf(request));
    assertEquals(1, controller.image.topicsById().size());
  }

  private ErrorCode error(
      String name, int partitions, int replicationFactor, Map<String, String> configs) {
    return controller.errorOf(
        new CreateTopic(controller.newTopicId(), name, partitions, replicationFactor, configs));
  }

  @Test
  void a_topic_with_the_id_of_the_metadata_log_or_with_an_oversized_setting_is_rejected() {
    ControllerFixture one = ControllerFixture.withBrokers(1);
    Map<String, String> padded = Map.of("min-insync-replicas", "0".repeat(1 << 20) + 1);

    assertEquals(
        ErrorCode.INVALID_REQUEST,
        one.errorOf(new CreateTopic(PartitionId.METADATA.topicId(), "a", 1, 1, Map.of())));
    assertEquals(
        ErrorCode.INVALID_CONFIG,
        one.errorOf(new CreateTopic(one.newTopicId(), "a", 1, 1, padded)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          retention.ms                    | 60000               | retention-time               | 60000 ms
          retention.ms                    | 7 d                 | retention-time               | 7 d
          retention.ms                    | -1                  | retention-time               | unlimited
          retention.bytes                 | -1                  | retention-bytes              | unlimited
          retention.bytes                 | 10 GiB              | retention-bytes              | 10737418240
          retention-bytes                 | 1.5GB               | retention-bytes              | 1500000000
          max.message.bytes               | 2000                | max-message-bytes            | 2000
          max-message-bytes               | 64 KiB              | max-message-bytes            | 65536
          min.insync.replicas             | 1                   | min-insync-replicas          | 1
          cleanup.policy                  | compact, delete     | cleanup-policy               | compact,delete
          unclean.leader.election.enable  | TRUE                | unclean-leader-election      | true
          message.timestamp.type          | LogAppendTime       | message-timestamp-type       | LogAppendTime
          message.timestamp.before.max.ms | 5                   | message-timestamp-before-max | 5 ms
          message.timestamp.after.max.ms  | 9223372036854775807 | message-timestamp-after-max  | unlimited
          """)
  void kafkas_names_and_sizes_with_units_are_stored_in_the_form_that_every_version_reads(
      String name, String value, String storedName, String storedValue) {
    Map<String, String> stored = Map.of(storedName, storedValue);

    assertEquals(ErrorCode.NONE, error("orders", 1, 1, Map.of(name, value)));
    assertEquals(stored, controller.image.topicsByName().get("orders").configs());

    controller.request(
        new ControllerRequest.AlterTopicConfigs("orders", Map.of(), List.of(name), false));
    assertEquals(Map.of(), controller.image.topicsByName().get("orders").configs());

    controller.request(
        new ControllerRequest.AlterTopicConfigs("orders", Map.of(name, value), List.of(), false));
    assertEquals(stored, controller.image.topicsByName().get("orders").configs());
  }

  @ParameterizedTest
  @CsvSource({
    "retention.ms, soon",
    "retention.ms, -2",
    "retention.bytes, 10 GiBs",
    "retention.bytes, 99999999 EiB",
    "retention-bytes, 1e999999999 GiB",
    "max.message.bytes, 10 GiB"
  })
  void an_invalid_value_is_rejected_with_the_name_under_which_it_was_given(
      String name, String value) {
    assertThat(rejectionOf(Map.of(name, value))).contains(name);
  }

  @Test
  void a_setting_that_is_given_under_both_names_is_rejected() {
    assertThat(rejectionOf(Map.of("retention.ms", "5", "retention-time", "7 d")))
        .contains("retention.ms", "either this or retention-time");
  }

  private String rejectionOf(Map<String, String> configs) {
    var response =
        controller.request(new CreateTopic(controller.newTopicId(), "orders", 1, 1, configs));
    assertEquals(ErrorCode.INVALID_CONFIG, response.error());
    return ((ControllerResponse.Failed) response).message();
  }
}
