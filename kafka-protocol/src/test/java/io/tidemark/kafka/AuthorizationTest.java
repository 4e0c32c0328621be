package io.tidemark.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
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
import org.apache.kafka.clients.admin.NewPartitions;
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
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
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
      tidemark.kafka { port = %d, users = ["admin:secret", "alice:secret"] }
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
  void only_an_administrator_creates_describes_and_deletes_rules() throws Exception {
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
  void a_user_writes_only_where_a_rule_allows_it_and_within_its_quota() throws Exception {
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

      assertTrue(System.nanoTime() - before >= Duration.ofMillis(500).toNanos());
      assertFails(
          TopicAuthorizationException.class, producer.send(new ProducerRecord<>("hidden", "x")));
      assertEquals(Set.of("orders"), consumer.listTopics().keySet());
      consumer.subscribe(List.of("orders"));
      assertThrows(GroupAuthorizationException.class, () -> consumer.poll(Duration.ofSeconds(60)));
    }
  }

  @Test
  void a_user_without_rules_administers_nothing() throws Exception {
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
}
