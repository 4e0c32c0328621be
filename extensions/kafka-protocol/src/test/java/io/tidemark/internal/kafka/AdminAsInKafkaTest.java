package io.tidemark.internal.kafka;

import static io.tidemark.internal.kafka.ThreeBrokers.map;
import static io.tidemark.internal.kafka.ThreeBrokers.sendRequest;
import static io.tidemark.internal.kafka.ThreeBrokers.uniqueName;
import static io.tidemark.internal.kafka.ThreeBrokers.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.ResourceNotFoundException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.VoterNotFoundException;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.AlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Topics, settings and the calls of consoles: Tidemark gives the same answers as Apache Kafka. */
@Timeout(120)
class AdminAsInKafkaTest {
  @RegisterExtension static final ThreeBrokers BROKERS = new ThreeBrokers();

  private final Admin admin = BROKERS.admin();

  private CreateTopicsResult validate(NewTopic topic) {
    return admin.createTopics(List.of(topic), new CreateTopicsOptions().validateOnly(true));
  }

  private KafkaFuture<Config> validate(String setting) {
    String topic = uniqueName();
    return validate(new NewTopic(topic, 1, (short) 1).configs(map(setting.split("=", 2))))
        .config(topic);
  }

  private static void assertFails(Class<?> expected, KafkaFuture<?> call) {
    assertInstanceOf(expected, assertThrows(ExecutionException.class, call::get).getCause());
  }

  private Config settings(ConfigResource.Type type, String name) throws Exception {
    var resource = new ConfigResource(type, name);
    return admin.describeConfigs(List.of(resource)).all().get().get(resource);
  }

  private ConfigEntry setting(String topic, String name) throws Exception {
    return settings(ConfigResource.Type.TOPIC, topic).get(name);
  }

  private KafkaFuture<Void> alter(String topic, OpType operation, String name, String value) {
    var change = new AlterConfigOp(new ConfigEntry(name, value), operation);
    return admin
        .incrementalAlterConfigs(
            Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), List.of(change)))
        .all();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "flush.messages=1",
        "flush.ms=1000",
        "message.timestamp.before.max.ms=9223372036854775807",
        "message.timestamp.after.max.ms=0",
        "compression.gzip.level=6",
        "compression.lz4.level=9",
        "compression.zstd.level=3",
        "remote.storage.enable=false",
        "local.retention.ms=-2",
        "local.retention.bytes=-2",
        "leader.replication.throttled.replicas=",
        "follower.replication.throttled.replicas=0:1,1:2",
        "message.timestamp.type=LogAppendTime",
        "retention.ms=3155760000000",
        "retention.ms=9999999999999",
        "retention.ms=9223372036854775807",
        "retention.ms=0",
        "retention.ms=-1",
        "retention.bytes=0",
        "max.message.bytes=2147483647",
        "max.message.bytes=1000",
        "cleanup.policy=",
        "segment.ms=600000",
        "min.insync.replicas=1"
      })
  void a_valid_setting_is_accepted_and_described(String setting) throws Exception {
    String name = setting.split("=")[0];

    assertEquals(setting, name + "=" + validate(setting).get().get(name).value());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "unclean.leader.election.enable=False",
        "cleanup.policy=compact, delete",
        "retention.ms= 5"
      })
  void setting_values_with_different_case_or_extra_spaces_are_accepted(String setting)
      throws Exception {
    assertNotNull(validate(setting).get());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "compression.type=nonsense",
        "segment.bytes=abc",
        "min.cleanable.dirty.ratio=7",
        "retention.ms=abc",
        "retention.ms=-2",
        "cleanup.policy=keep",
        "leader.replication.throttled.replicas=all",
        "nonsense=1"
      })
  void an_invalid_setting_is_rejected(String setting) {
    assertFails(InvalidConfigurationException.class, validate(setting));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "remote.storage.enable=true",
        "local.retention.bytes=0",
        "local.retention.ms=1000"
      })
  void a_setting_that_asks_for_tiered_storage_is_rejected_for_new_and_existing_topics(
      String setting) throws Exception {
    assumeFalse(ThreeBrokers.isKafka(), "Kafka has tiered storage");
    String[] nameAndValue = setting.split("=");
    KafkaFuture<Void> change =
        alter(BROKERS.topic(1), OpType.SET, nameAndValue[0], nameAndValue[1]);

    for (KafkaFuture<?> request : List.of(validate(setting), change)) {
      assertThat(assertThrows(ExecutionException.class, request::get).getCause())
          .isInstanceOf(InvalidConfigurationException.class)
          .hasMessageContainingAll(nameAndValue[0], "no tiered storage");
    }
  }

  @Test
  void describe_configs_returns_37_typed_topic_settings_that_can_all_be_written_back()
      throws Exception {
    String topic = BROKERS.topic(1);
    Config config = settings(ConfigResource.Type.TOPIC, topic);

    assertEquals(37, config.entries().size());
    assertEquals(ConfigEntry.ConfigType.LONG, config.get("retention.ms").type());
    var all = config.entries().stream().map(it -> new AlterConfigOp(it, OpType.SET)).toList();
    admin
        .incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), all))
        .all()
        .get();
    until(
        () ->
            settings(ConfigResource.Type.TOPIC, topic).get("segment.ms").source()
                == ConfigSource.DYNAMIC_TOPIC_CONFIG);
  }

  @Test
  void incremental_alter_configs_rejects_invalid_changes_and_appends_to_a_list_setting()
      throws Exception {
    String topic = BROKERS.topic(1);

    assertFails(
        InvalidConfigurationException.class, alter(topic, OpType.SET, "segment.bytes", "1"));
    assertFails(
        InvalidConfigurationException.class, alter(topic, OpType.APPEND, "segment.ms", "1"));
    alter(topic, OpType.APPEND, "leader.replication.throttled.replicas", "0:1").get();
    until(() -> setting(topic, "leader.replication.throttled.replicas").value().equals("0:1"));
  }

  @Test
  void incremental_alter_configs_rejects_an_unknown_operation_and_keeps_the_setting()
      throws Exception {
    String topic = BROKERS.topic(1, "cleanup.policy", "delete");
    byte unknownOperation = 99;
    var change =
        new IncrementalAlterConfigsRequestData.AlterableConfig()
            .setName("cleanup.policy")
            .setConfigOperation(unknownOperation)
            .setValue("delete");
    var resource =
        new IncrementalAlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(ConfigResource.Type.TOPIC.id())
            .setResourceName(topic);
    resource.configs().add(change);
    var request = new IncrementalAlterConfigsRequestData();
    request.resources().add(resource);

    IncrementalAlterConfigsResponseData response = sendRequest(BROKERS.node(1), request, 1);

    Errors error = Errors.forCode(response.responses().get(0).errorCode());
    if (ThreeBrokers.isKafka()) {
      // Kafka validates the operation for brokers. For a topic, it may report an internal error.
      assertThat(error).isIn(Errors.INVALID_REQUEST, Errors.UNKNOWN_SERVER_ERROR);
    } else {
      assertEquals(Errors.INVALID_REQUEST, error);
    }
    assertEquals("delete", setting(topic, "cleanup.policy").value());
  }

  @Test
  void
      a_setting_equal_to_the_default_stays_a_topic_override_until_alter_configs_replaces_all_settings()
          throws Exception {
    String topic = BROKERS.topic(1, "retention.bytes", "-1");
    assertEquals(ConfigSource.DYNAMIC_TOPIC_CONFIG, setting(topic, "retention.bytes").source());

    var resource =
        new AlterConfigsResource()
            .setResourceType(ConfigResource.Type.TOPIC.id())
            .setResourceName(topic);
    resource.configs().add(new AlterableConfig().setName("compression.type").setValue("gzip"));
    var request = new AlterConfigsRequestData();
    request.resources().add(resource);
    sendRequest(BROKERS.node(1), request, 1);

    until(() -> setting(topic, "retention.bytes").source() == ConfigSource.DEFAULT_CONFIG);
  }

  @Test
  void describe_configs_returns_the_broker_settings_that_admin_uis_show() throws Exception {
    Config config = settings(ConfigResource.Type.BROKER, "1");

    for (String name :
        List.of(
            "message.max.bytes",
            "log.retention.hours",
            "log.retention.ms",
            "min.insync.replicas",
            "num.partitions")) {
      assertNotNull(config.get(name), name);
    }
    assertEquals("900000", config.get("transaction.max.timeout.ms").value());
    // Kafka keeps offsets for seven days, and Tidemark without a limit.
    assertThat(config.get("offsets.retention.minutes").value()).isIn("10080", "2147483647");
  }

  @Test
  void create_topics_with_validate_only_describes_the_new_topic_and_rejects_an_existing_topic()
      throws Exception {
    String topic = uniqueName();
    var result = validate(new NewTopic(topic, Optional.of(3), Optional.of((short) 2)));

    assertEquals(3, result.numPartitions(topic).get());
    assertEquals(2, result.replicationFactor(topic).get());
    assertFails(
        TopicExistsException.class, validate(new NewTopic(BROKERS.topic(1), 1, (short) 1)).all());
  }

  @Test
  void without_acls_all_topic_and_cluster_operations_are_reported_as_authorized() throws Exception {
    String topic = BROKERS.topic(1);
    var ofTopic =
        admin.describeTopics(
            List.of(topic), new DescribeTopicsOptions().includeAuthorizedOperations(true));
    var ofCluster =
        admin.describeCluster(new DescribeClusterOptions().includeAuthorizedOperations(true));
    MetadataResponseData old =
        sendRequest(
            BROKERS.node(1),
            metadataOf(topic)
                .setIncludeTopicAuthorizedOperations(true)
                .setIncludeClusterAuthorizedOperations(true),
            8);

    assertEquals(8, ofTopic.allTopicNames().get().get(topic).authorizedOperations().size());
    assertEquals(7, ofCluster.authorizedOperations().get().size());
    assertEquals(8, Integer.bitCount(old.topics().find(topic).topicAuthorizedOperations()));
    assertEquals(7, Integer.bitCount(old.clusterAuthorizedOperations()));
  }

  private static MetadataRequestData metadataOf(String topic) {
    return new MetadataRequestData().setTopics(List.of(new MetadataRequestTopic().setName(topic)));
  }

  @Test
  void a_metadata_request_for_an_empty_topic_name_gets_an_invalid_topic_error() throws Exception {
    MetadataResponseData response = sendRequest(BROKERS.node(1), metadataOf(""), 7);

    assertEquals(Errors.INVALID_TOPIC_EXCEPTION.code(), response.topics().find("").errorCode());
    assertTrue(ThreeBrokers.IDS.contains(response.controllerId()));
  }

  @Test
  void log_dirs_features_quotas_and_scram_credentials_can_be_described() throws Exception {
    var disk =
        admin.describeLogDirs(List.of(1)).allDescriptions().get().get(1).values().iterator().next();
    assertThat(disk.usableBytes().orElseThrow())
        .isGreaterThan(0)
        .isLessThanOrEqualTo(disk.totalBytes().orElseThrow());
    assertNotNull(
        admin
            .describeFeatures()
            .featureMetadata()
            .get()
            .finalizedFeatures()
            .get("metadata.version"));
    assertEquals(Map.of(), admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get());
    assertEquals(Map.of(), admin.describeUserScramCredentials().all().get());
    assertFails(
        ResourceNotFoundException.class,
        admin.describeUserScramCredentials(List.of("nobody")).description("nobody"));
  }

  @Test
  void a_topic_that_a_request_names_twice_is_rejected_and_the_other_topics_are_changed()
      throws Exception {
    String twice = BROKERS.topic(1);
    String once = BROKERS.topic(1);
    var creation = new CreateTopicsRequestData().setTimeoutMs(60_000);
    var growth = new CreatePartitionsRequestData().setTimeoutMs(60_000);
    var deletion = new DeleteTopicsRequestData().setTimeoutMs(60_000);
    for (String name : List.of(twice, once, twice)) {
      creation
          .topics()
          .add(
              new CreateTopicsRequestData.CreatableTopic()
                  .setName(name + "-new")
                  .setNumPartitions(1)
                  .setReplicationFactor((short) 1));
      growth
          .topics()
          .add(
              new CreatePartitionsRequestData.CreatePartitionsTopic()
                  .setName(name)
                  .setCount(2)
                  .setAssignments(null));
      deletion.topicNames().add(name);
    }

    CreateTopicsResponseData created = ThreeBrokers.sendRequest(BROKERS.node(1), creation, 5);
    CreatePartitionsResponseData grown = ThreeBrokers.sendRequest(BROKERS.node(1), growth, 2);
    DeleteTopicsResponseData deleted = ThreeBrokers.sendRequest(BROKERS.node(1), deletion, 5);

    assertThat(created.topics())
        .extracting(it -> it.name() + " " + it.errorCode())
        .containsExactlyInAnyOrder(twice + "-new 42", once + "-new 0");
    assertThat(grown.results())
        .extracting(it -> it.name() + " " + it.errorCode())
        .containsExactlyInAnyOrder(twice + " 42", once + " 0");
    assertThat(deleted.responses())
        .extracting(it -> it.name() + " " + it.errorCode())
        .containsExactlyInAnyOrder(twice + " 42", once + " 0");
    assertThat(admin.describeTopics(List.of(twice)).allTopicNames().get().get(twice).partitions())
        .hasSize(1);
  }

  @Test
  void a_client_that_expects_another_cluster_or_node_is_told_to_bootstrap_again() throws Exception {
    String clusterId = admin.describeCluster().clusterId().get();

    assertEquals(Errors.NONE, greetNode1As(clusterId, 1));
    assertEquals(Errors.REBOOTSTRAP_REQUIRED, greetNode1As(clusterId, 2));
    assertEquals(Errors.REBOOTSTRAP_REQUIRED, greetNode1As("another-cluster", 1));
  }

  private static Errors greetNode1As(String clusterId, int nodeId) throws Exception {
    var request =
        new ApiVersionsRequestData()
            .setClientSoftwareName("test")
            .setClientSoftwareVersion("1")
            .setClusterId(clusterId)
            .setNodeId(nodeId);
    ApiVersionsResponseData response = ThreeBrokers.sendRequest(BROKERS.node(1), request, 5);
    return Errors.forCode(response.errorCode());
  }

  @Test
  void removing_a_voter_with_another_directory_id_fails_and_keeps_the_voter() throws Exception {
    BROKERS.kit();

    assertFails(VoterNotFoundException.class, admin.removeRaftVoter(2, Uuid.randomUuid()).all());

    assertThat(admin.describeMetadataQuorum().quorumInfo().get().voters()).hasSize(3);
  }
}
