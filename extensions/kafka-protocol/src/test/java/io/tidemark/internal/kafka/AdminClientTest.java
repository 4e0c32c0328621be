package io.tidemark.internal.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RaftVoterEndpoint;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.BrokerIdNotRegisteredException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.VoterNotFoundException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.quota.ClientQuotaFilterComponent;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What Kafka's admin client can do beyond the commands that the module system-tests compares. */
@Timeout(120)
class AdminClientTest {
  private static final int PORT = FreePorts.find(1).get(0);

  @RegisterExtension
  static final TidemarkTestKit KIT =
      TidemarkTestKit.singleNode()
          .withSettings(
              """
          tidemark.kafka { port = %s, num-partitions = 2 }
          tidemark.security.quotas {
            bytes-in = 1 GiB
            overrides = [{ principal = "User:bob", bytes-out = 1000 }]
          }
          """
                  .formatted(PORT));

  private final Admin admin = Clients.admin(PORT);

  @AfterEach
  void close() {
    admin.close();
  }

  private static void assertFails(Class<?> expected, KafkaFuture<?> call) {
    assertInstanceOf(expected, assertThrows(ExecutionException.class, call::get).getCause());
  }

  @Test
  void create_topics_with_validate_only_checks_the_replication_factor_and_creates_no_topic()
      throws Exception {
    CreateTopicsOptions only = new CreateTopicsOptions().validateOnly(true);
    admin.createTopics(List.of(new NewTopic("checked", 1, (short) 1)), only).all().get();
    assertFails(
        InvalidReplicationFactorException.class,
        admin.createTopics(List.of(new NewTopic("checked", 1, (short) 2)), only).all());
    assertFalse(admin.listTopics().names().get().contains("checked"));
  }

  @Test
  void the_description_of_a_compacted_topic_has_the_settings_of_compaction() throws Exception {
    NewTopic topic =
        new NewTopic("table", Optional.empty(), Optional.empty())
            .configs(
                Map.of(
                    "cleanup.policy",
                    "compact",
                    "retention.ms",
                    "1000",
                    "min.compaction.lag.ms",
                    "5"));
    Config created = admin.createTopics(List.of(topic)).config("table").get();
    assertEquals("5", created.get("min.compaction.lag.ms").value());
    assertEquals("86400000", created.get("delete.retention.ms").value());
    assertEquals("0.5", created.get("min.cleanable.dirty.ratio").value());
    assertEquals("9223372036854775807", created.get("max.compaction.lag.ms").value());
    assertEquals("-1", created.get("retention.ms").value());

    ConfigResource table = new ConfigResource(ConfigResource.Type.TOPIC, "table");
    admin
        .incrementalAlterConfigs(
            Map.of(
                table,
                List.of(
                    new AlterConfigOp(
                        new ConfigEntry("cleanup.policy", "delete"), AlterConfigOp.OpType.APPEND))))
        .all()
        .get();
    assertEquals(
        "1000",
        admin.describeConfigs(List.of(table)).all().get().get(table).get("retention.ms").value());
  }

  @Test
  void partitions_are_described_in_pages() throws Exception {
    List<String> names = List.of("page-a", "page-b", "page-c");
    admin
        .createTopics(names.stream().map(it -> new NewTopic(it, 3, (short) 1)).toList())
        .all()
        .get();
    var found =
        admin
            .describeTopics(names, new DescribeTopicsOptions().partitionSizeLimitPerResponse(2))
            .allTopicNames()
            .get();
    assertEquals(
        List.of(3, 3, 3), found.values().stream().map(it -> it.partitions().size()).toList());
  }

  @Test
  void list_offsets_finds_the_max_timestamp_and_describe_log_dirs_reports_the_log_size()
      throws Exception {
    try (var producer = Clients.producer(PORT)) {
      for (long time : new long[] {5, 1_001, 1_000, 7}) {
        producer.send(new ProducerRecord<>("timed", 0, time, null, "x".repeat(1_000)));
      }
    }
    TopicPartition timed = new TopicPartition("timed", 0);
    assertEquals(
        1,
        admin
            .listOffsets(Map.of(timed, OffsetSpec.maxTimestamp()))
            .partitionResult(timed)
            .get()
            .offset());
    var directory =
        admin.describeLogDirs(List.of(1)).allDescriptions().get().get(1).values().iterator().next();
    assertEquals(4, directory.replicaInfos().get(timed).size() / 1_000);
  }

  @Test
  @Tag("long")
  void a_group_with_a_member_describes_that_member_and_cannot_be_deleted() throws Exception {
    KIT.createTopic("read", 2);
    try (var consumer = Clients.consumer(PORT, "group.id", "readers", "client.id", "reader")) {
      consumer.subscribe(List.of("read"));
      while (consumer.assignment().isEmpty()) {
        consumer.poll(Duration.ofMillis(20));
      }
      var member =
          admin
              .describeConsumerGroups(List.of("readers"))
              .all()
              .get()
              .get("readers")
              .members()
              .iterator()
              .next();
      assertEquals("reader/127.0.0.1", member.clientId() + member.host());
      assertEquals(consumer.assignment(), member.assignment().topicPartitions());
      assertFails(
          GroupNotEmptyException.class, admin.deleteConsumerGroups(List.of("readers")).all());
    }
  }

  @Test
  @Tag("long")
  void an_idle_consumer_fetches_at_most_twice_a_second() {
    KIT.createTopic("idle", 2);
    try (var consumer = Clients.consumer(PORT)) {
      long start = System.nanoTime();
      consumer.assign(List.of(new TopicPartition("idle", 0), new TopicPartition("idle", 1)));
      Metric fetches =
          consumer.metrics().values().stream()
              .filter(it -> it.metricName().name().equals("fetch-total"))
              .findAny()
              .orElseThrow();
      while ((double) fetches.metricValue() < 3) {
        consumer.poll(Duration.ofMillis(20));
      }
      assertThat(System.nanoTime() - start).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(3 * 490));
    }
  }

  @Test
  void removing_or_adding_an_unknown_voter_and_unregistering_a_running_broker_are_rejected() {
    assertFails(VoterNotFoundException.class, admin.removeRaftVoter(7, Uuid.randomUuid()).all());
    assertFails(
        BrokerIdNotRegisteredException.class,
        admin
            .addRaftVoter(
                7, Uuid.randomUuid(), Set.of(new RaftVoterEndpoint("CONTROLLER", "127.0.0.1", 1)))
            .all());
    assertFails(InvalidRequestException.class, admin.unregisterBroker(1).all());
  }

  @Test
  void auto_created_topics_and_topics_without_a_partition_count_use_num_partitions()
      throws Exception {
    try (var producer = Clients.producer(PORT)) {
      assertEquals(2, producer.partitionsFor("automatic").size());
    }
    NewTopic plain = new NewTopic("plain", Optional.empty(), Optional.empty());
    assertEquals(2, admin.createTopics(List.of(plain)).numPartitions("plain").get());
  }

  @Test
  void max_message_bytes_above_the_frame_size_is_rejected_with_the_required_frame_size()
      throws Exception {
    var size = new ConfigEntry("max.message.bytes", "10485760");
    KIT.createTopic("small", 1);
    var creation =
        admin.createTopics(
            List.of(
                new NewTopic("large", 1, (short) 1).configs(Map.of(size.name(), size.value()))));
    var change =
        admin.incrementalAlterConfigs(
            Map.of(
                new ConfigResource(ConfigResource.Type.TOPIC, "small"),
                List.of(new AlterConfigOp(size, AlterConfigOp.OpType.SET))));

    for (var call : List.of(creation.all(), change.all())) {
      String message = assertThrows(ExecutionException.class, call::get).getMessage();
      assertTrue(message.endsWith("max-frame-size to at least 11 MiB"), message);
    }
  }

  @Test
  void the_description_names_the_settings_that_have_no_effect() throws Exception {
    NewTopic topic =
        new NewTopic("tuned", 1, (short) 1)
            .configs(Map.of("flush.ms", "5", "retention.ms", "5", "cleanup.policy", ""));

    Config created = admin.createTopics(List.of(topic)).config("tuned").get();

    assertEquals("flush.ms", created.get("tidemark.without.effect").value());
    assertEquals("-1", created.get("retention.ms").value());
  }

  @Test
  void quotas_are_described_from_the_nodes_settings() throws Exception {
    var bob = new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, "bob"));
    var onlyBob =
        ClientQuotaFilter.contains(
            List.of(ClientQuotaFilterComponent.ofEntity(ClientQuotaEntity.USER, "bob")));

    assertEquals(2, admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get().size());
    assertEquals(
        Map.of(bob, Map.of("producer_byte_rate", 0x1p30, "consumer_byte_rate", 1000.0)),
        admin.describeClientQuotas(onlyBob).entities().get());
  }

  private static <T extends ApiMessage> T send(ApiMessage request, int version) throws IOException {
    return ThreeBrokers.sendRequest(new Node(1, "127.0.0.1", PORT), request, version);
  }

  @Test
  void every_advertised_version_is_pinned_within_the_stable_versions_of_kafkas_library()
      throws Exception {
    ApiVersionsResponseData response = send(new ApiVersionsRequestData(), 0);

    assertThat(response.apiKeys())
        .hasSizeGreaterThan(40)
        .allSatisfy(
            it -> {
              ApiKeys api = ApiKeys.forId(it.apiKey());
              assertThat(it).isEqualTo(AdvertisedVersions.of(api));
              assertThat(it.maxVersion()).isBetween(api.oldestVersion(), api.latestVersion(false));
            });
  }

  @Test
  void adding_a_voter_with_another_directory_id_is_rejected() {
    var endpoints = Set.of(new RaftVoterEndpoint("CONTROLLER", "127.0.0.1", PORT));

    assertThatThrownBy(admin.addRaftVoter(1, Uuid.randomUuid(), endpoints).all()::get)
        .hasCauseInstanceOf(InvalidRequestException.class)
        .hasMessageContaining("does not have the directory ID");
  }

  @Test
  void describing_the_quorum_of_another_topic_fails() throws Exception {
    DescribeQuorumResponseData response =
        send(DescribeQuorumRequest.singletonRequest(new TopicPartition("orders", 0)), 1);

    assertThat(response.topics().getFirst().partitions().getFirst().errorCode())
        .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
  }

  @Test
  void a_topic_whose_settings_one_request_changes_twice_is_rejected() throws Exception {
    KIT.createTopic("repeated", 1);
    var request = new IncrementalAlterConfigsRequestData();
    for (int i = 0; i < 2; i++) {
      request
          .resources()
          .add(
              new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                  .setResourceType(ConfigResource.Type.TOPIC.id())
                  .setResourceName("repeated"));
    }

    IncrementalAlterConfigsResponseData response = send(request, 1);

    assertThat(response.responses())
        .extracting(it -> it.errorMessage())
        .containsExactly("the request names TOPIC 'repeated' more than once");
  }

  @Test
  void sizes_and_durations_with_units_are_accepted_and_described_in_kafkas_units()
      throws Exception {
    NewTopic topic =
        new NewTopic("units", 1, (short) 1)
            .configs(Map.of("retention.bytes", "10 GiB", "retention.ms", "7 d"));

    Config created = admin.createTopics(List.of(topic)).config("units").get();

    assertEquals("10737418240", created.get("retention.bytes").value());
    assertEquals("604800000", created.get("retention.ms").value());
  }
}
