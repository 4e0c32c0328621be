package io.tidemark.internal.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.ResourceNotFoundException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnacceptableCredentialException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The users of Kafka's clients under ACLs and quotas. */
class AuthorizationTest {
  private static final int PORT = FreePorts.find(1).get(0);

  @RegisterExtension
  static final TidemarkTestKit KIT =
      TidemarkTestKit.singleNode()
          .withSettings(
              """
      tidemark.kafka { port = %s, users = ["admin:secret", "alice:secret"] }
      tidemark.security {
        authorization = on
        super-users = ["User:admin"]
        quotas.overrides = [{ principal = "User:alice", bytes-in = 200 kB }]
      }
      """
                  .formatted(PORT));

  private static Map<String, Object> as(String user) {
    String strings = "org.apache.kafka.common.serialization.String";
    return Map.of(
        "bootstrap.servers",
        "127.0.0.1:" + PORT,
        "security.protocol",
        "SASL_PLAINTEXT",
        "sasl.mechanism",
        "SCRAM-SHA-256",
        "sasl.jaas.config",
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=%s password=secret;"
            .formatted(user),
        "group.id",
        "billing",
        "key.serializer",
        strings + "Serializer",
        "value.serializer",
        strings + "Serializer",
        "key.deserializer",
        strings + "Deserializer",
        "value.deserializer",
        strings + "Deserializer");
  }

  private static AclBinding writes(ResourceType type, String prefix) {
    return new AclBinding(
        new ResourcePattern(type, prefix, PatternType.PREFIXED),
        new AccessControlEntry("User:alice", "*", AclOperation.WRITE, AclPermissionType.ALLOW));
  }

  private static void assertFails(Class<?> type, Future<?> call) {
    assertInstanceOf(type, assertThrows(ExecutionException.class, call::get).getCause());
  }

  @Test
  void only_an_administrator_can_create_describe_and_delete_acls() throws Exception {
    List<AclBinding> rules =
        IntStream.range(0, 150).mapToObj(i -> writes(ResourceType.TOPIC, "t" + i)).toList();
    try (Admin admin = Admin.create(as("admin"));
        Admin alice = Admin.create(as("alice"))) {
      admin.deleteAcls(List.of(AclBindingFilter.ANY)).all().get();
      admin.createAcls(rules).all().get();

      assertFails(ClusterAuthorizationException.class, alice.createAcls(rules).all());
      assertFails(
          ClusterAuthorizationException.class, alice.describeAcls(AclBindingFilter.ANY).values());
      assertFails(
          ClusterAuthorizationException.class,
          alice.deleteAcls(List.of(AclBindingFilter.ANY)).all());
      assertFails(
          InvalidRequestException.class,
          admin.createAcls(List.of(writes(ResourceType.DELEGATION_TOKEN, "t"))).all());
      assertEquals(
          rules.subList(0, 1), admin.deleteAcls(List.of(rules.get(0).toFilter())).all().get());
      assertEquals(
          Set.copyOf(rules.subList(1, 150)),
          Set.copyOf(admin.describeAcls(AclBindingFilter.ANY).values().get()));
    }
  }

  @Test
  void a_user_can_write_only_where_an_acl_allows_it_and_is_throttled_by_its_quota()
      throws Exception {
    try (Admin admin = Admin.create(as("admin"))) {
      admin.createAcls(List.of(writes(ResourceType.TOPIC, "ord"))).all().get();
    }
    KIT.createTopic("orders", 1);
    KIT.createTopic("hidden", 1);
    try (KafkaProducer<String, String> producer = new KafkaProducer<>(as("alice"));
        KafkaConsumer<String, String> consumer = new KafkaConsumer<>(as("alice"))) {
      producer.send(new ProducerRecord<>("orders", "x")).get();
      long before = System.nanoTime();
      producer.send(new ProducerRecord<>("orders", "x".repeat(300_000))).get();
      producer.send(new ProducerRecord<>("orders", "x")).get();

      assertThat(System.nanoTime() - before)
          .isGreaterThanOrEqualTo(Duration.ofMillis(500).toNanos());
      assertFails(
          TopicAuthorizationException.class, producer.send(new ProducerRecord<>("hidden", "x")));
      assertEquals(Set.of("orders"), consumer.listTopics().keySet());
      consumer.subscribe(List.of("orders"));
      assertThrows(GroupAuthorizationException.class, () -> consumer.poll(Duration.ofSeconds(60)));
    }
  }

  @Test
  @Tag("long")
  void admin_requests_of_a_user_without_acls_fail_with_authorization_errors() throws Exception {
    KIT.createTopic("guarded", 1);
    List<String> names = List.of("guarded");
    ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, "guarded");
    try (Admin admin = Admin.create(as("admin"));
        Admin alice = Admin.create(as("alice"))) {
      admin
          .alterConsumerGroupOffsets(
              "guarded", Map.of(new TopicPartition("guarded", 0), new OffsetAndMetadata(0)))
          .all()
          .get();
      Stream.of(
              alice.describeTopics(names).allTopicNames(),
              alice.deleteTopics(names).all(),
              alice.createPartitions(Map.of("guarded", NewPartitions.increaseTo(2))).all(),
              alice.describeConfigs(List.of(topic)).all(),
              alice.incrementalAlterConfigs(Map.of(topic, List.of())).all(),
              alice.deleteConsumerGroups(names).all(),
              alice.listPartitionReassignments().reassignments(),
              alice.electLeaders(ElectionType.UNCLEAN, null).all(),
              alice.describeLogDirs(List.of(1)).allDescriptions(),
              alice.describeMetadataQuorum().quorumInfo())
          .forEach(call -> assertFails(AuthorizationException.class, call));
      assertTrue(alice.listGroups().all().get().isEmpty());
    }
  }

  @Test
  @Tag("long")
  void a_user_that_is_added_at_run_time_logs_in_until_it_is_deleted() throws Exception {
    var info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 5_000);
    List<UserScramCredentialAlteration> add =
        List.of(new UserScramCredentialUpsertion("carol", info, "secret"));
    List<UserScramCredentialAlteration> delete =
        List.of(new UserScramCredentialDeletion("carol", info.mechanism()));
    try (Admin admin = Admin.create(as("admin"));
        Admin alice = Admin.create(as("alice"))) {
      assertFails(ClusterAuthorizationException.class, alice.alterUserScramCredentials(add).all());
      assertFails(
          UnacceptableCredentialException.class,
          admin
              .alterUserScramCredentials(
                  List.of(new UserScramCredentialUpsertion("alice", info, "other")))
              .all());

      admin.alterUserScramCredentials(add).all().get();
      assertEquals(
          List.of(info),
          admin.describeUserScramCredentials().description("carol").get().credentialInfos());
      try (Admin carol = Admin.create(as("carol"))) {
        assertEquals(1, carol.describeCluster().nodes().get().size());
      }

      admin.alterUserScramCredentials(delete).all().get();
      assertFails(ResourceNotFoundException.class, admin.alterUserScramCredentials(delete).all());
      try (Admin carol = Admin.create(as("carol"))) {
        assertFails(SaslAuthenticationException.class, carol.describeCluster().nodes());
      }
    }
  }

  private static Future<Void> setQuota(Admin admin, String type, Double rate) {
    var change = new ClientQuotaAlteration.Op("consumer_byte_rate", rate);
    return admin
        .alterClientQuotas(
            List.of(
                new ClientQuotaAlteration(
                    new ClientQuotaEntity(Map.of(type, "dave")), List.of(change))))
        .all();
  }

  @Test
  @Tag("long")
  void a_quota_of_a_user_is_set_and_removed_at_run_time() throws Exception {
    var dave = new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, "dave"));
    try (Admin admin = Admin.create(as("admin"));
        Admin alice = Admin.create(as("alice"))) {
      assertFails(ClusterAuthorizationException.class, setQuota(alice, "user", 1e6));
      assertFails(InvalidRequestException.class, setQuota(admin, "client-id", 1e6));
      assertFails(InvalidRequestException.class, setQuota(admin, "user", 0.5));

      setQuota(admin, "user", 1e6).get();
      assertEquals(
          Map.of("consumer_byte_rate", 1e6),
          admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get().get(dave));
      setQuota(admin, "user", null).get();
      assertNull(admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get().get(dave));
    }
  }

  @Test
  void a_brokers_replication_throttle_is_set_and_removed_with_incremental_alter_configs()
      throws Exception {
    var broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
    var rate = new ConfigEntry("follower.replication.throttled.rate", "1000");
    var ofLogDirs = new ConfigEntry("replica.alter.log.dirs.io.max.bytes.per.second", null);
    try (Admin admin = Admin.create(as("admin"))) {
      admin
          .incrementalAlterConfigs(
              Map.of(broker, List.of(new AlterConfigOp(rate, AlterConfigOp.OpType.SET))))
          .all()
          .get();
      ConfigEntry found =
          admin.describeConfigs(List.of(broker)).all().get().get(broker).get(rate.name());
      assertEquals("1000", found.value());
      assertEquals(ConfigEntry.ConfigSource.DYNAMIC_BROKER_CONFIG, found.source());

      admin
          .incrementalAlterConfigs(
              Map.of(
                  broker,
                  List.of(
                      new AlterConfigOp(rate, AlterConfigOp.OpType.DELETE),
                      new AlterConfigOp(ofLogDirs, AlterConfigOp.OpType.DELETE))))
          .all()
          .get();
      assertNull(admin.describeConfigs(List.of(broker)).all().get().get(broker).get(rate.name()));
    }
  }
}
