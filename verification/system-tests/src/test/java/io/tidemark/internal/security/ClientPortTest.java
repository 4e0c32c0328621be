package io.tidemark.internal.security;

import static io.tidemark.common.Acl.Operation.DESCRIBE;
import static io.tidemark.common.Acl.Operation.READ;
import static io.tidemark.common.Acl.Operation.WRITE;
import static io.tidemark.common.Acl.Resource.GROUP;
import static io.tidemark.common.Acl.Resource.TOPIC;
import static io.tidemark.testkit.NumberedRecords.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.stream.javadsl.Sink;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.bench.security.ClusterSecurity;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.client.TransactionResult;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.Acl;
import io.tidemark.common.IsolationLevel;
import io.tidemark.common.TidemarkException;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** One node with secrets and ACLs, and clients in actor systems without remoting. */
@Tag("long")
class ClientPortTest {
  private static final String GUEST = "User:guest";
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final List<ActorSystem<Void>> SYSTEMS = new ArrayList<>();
  private static final ListAppender<ILoggingEvent> AUDIT = new ListAppender<>();

  private static Tidemark node;
  private static TidemarkClient admin;
  private static TidemarkClient guest;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {
    Logger audit = (Logger) LoggerFactory.getLogger("io.tidemark.audit");
    audit.setLevel(Level.INFO);
    audit.addAppender(AUDIT);
    AUDIT.start();
    ClusterSecurity security = new ClusterSecurity(ClusterSecurity.Mode.SECRET, dir);
    String settings =
        """
        include classpath("tidemark-standalone.conf")
        akka.remote.artery.canonical.port = %s
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        akka.cluster.sharding.retry-interval = 100 ms
        tidemark { broker.id = 1, controller.voters = ["127.0.0.1:%1$s"], storage.directory = "%2$s" }
        tidemark.security.quotas.overrides = [{ principal = "User:guest", bytes-in = 200 kB }]
        """
            .formatted(FreePorts.find(1).get(0), dir.resolve("data"));
    node =
        Tidemark.get(
            system(
                ConfigFactory.parseString(settings)
                    .withFallback(ConfigFactory.parseMap(security.ofNode()))));
    node.joinCluster(() -> {});
    admin = client(security.ofClient(ClusterSecurity.ADMIN));
    guest = client(security.ofClient(ClusterSecurity.GUEST));
  }

  private static ActorSystem<Void> system(Config settings) {
    SYSTEMS.add(
        ActorSystem.create(
            Behaviors.empty(), "system" + SYSTEMS.size(), ConfigFactory.load(settings)));
    return SYSTEMS.get(SYSTEMS.size() - 1);
  }

  private static TidemarkClient client(Config settings) {
    return TidemarkClient.connect(system(settings), List.of(node.clientAddress()));
  }

  @AfterAll
  static void stop() {
    SYSTEMS.forEach(ActorSystem::terminate);
    SYSTEMS.forEach(system -> await(system.getWhenTerminated()));
  }

  /** Leaves only these rules, and waits until the broker applies them. */
  private static void allowOnly(Acl... acls) {
    await(admin.admin().acls().delete(await(admin.admin().acls().list())));
    await(admin.admin().acls().create(List.of(acls)));
    TestProbe.create(SYSTEMS.get(0))
        .awaitAssert(
            TIMEOUT,
            Duration.ofMillis(5),
            () -> {
              assertEquals(Set.of(acls), Node.of(node.system()).broker().image().acls().all());
              return null;
            });
  }

  private static Producer<String, String> producer(TidemarkClient client) {
    return Producer.create(
        ProducerSettings.create(client, Serializer.string(), Serializer.string()));
  }

  private static void createWithRecord(String topic) {
    await(admin.createTopic(topic, 1, 1, Map.of()));
    await(producer(admin).send(new ProducerRecord<>(topic, "key", "value")));
  }

  private static CompletionStage<?> consume(String topic, String group) {
    return Consumer.plainSource(
            ConsumerSettings.create(guest, Deserializer.string(), Deserializer.string())
                .withGroupId(group),
            Subscriptions.topics(topic))
        .runWith(Sink.head(), SYSTEMS.get(2));
  }

  private static void assertDenied(String resource, CompletionStage<?> call) {
    Throwable failure = assertThrows(CompletionException.class, () -> await(call)).getCause();
    assertEquals(
        resource + "_AUTHORIZATION_FAILED",
        assertInstanceOf(TidemarkException.class, failure).error().name());
  }

  @Test
  void a_client_without_acls_sees_no_topic_and_is_denied_topic_group_and_cluster_operations() {
    createWithRecord("hidden");
    allowOnly();

    assertEquals(Map.of(), await(guest.admin().listTopics()));
    assertDenied("TOPIC", guest.describeTopic("hidden"));
    assertDenied("TOPIC", guest.createTopic("mine", 1, 1, Map.of()));
    assertDenied("TOPIC", await(guest.reader("hidden", 0)).fetch(0));
    assertDenied("TOPIC", producer(guest).send(new ProducerRecord<>("hidden", "k", "v")));
    assertDenied("GROUP", guest.admin().describeGroup("any"));
    assertDenied(
        "CLUSTER", guest.admin().acls().create(List.of(Acl.allow(GUEST, READ, TOPIC, "*"))));
  }

  @Test
  void acl_changes_take_effect_for_a_running_producer() {
    createWithRecord("orders");
    Producer<String, String> producer = producer(guest);
    ProducerRecord<String, String> order = new ProducerRecord<>("orders", "k", "v");

    allowOnly(Acl.allow(GUEST, DESCRIBE, TOPIC, "orders"));
    assertDenied("CLUSTER", producer.send(order));
    allowOnly(Acl.allow(GUEST, WRITE, TOPIC, "ord").prefixed());
    assertEquals(1, await(producer.send(order)).offset());
    assertDenied("TOPIC", await(guest.reader("orders", 0)).fetch(0));
    assertDenied("TOPIC", guest.admin().deleteRecords("orders", 0, 1));
    allowOnly();
    assertDenied("TOPIC", producer.send(order));
  }

  @Test
  void a_consumer_needs_read_permission_on_both_its_topic_and_its_group() {
    createWithRecord("bills");
    allowOnly(Acl.allow(GUEST, READ, TOPIC, "bills"), Acl.allow(GUEST, READ, GROUP, "billing"));

    await(consume("bills", "billing"));
    assertDenied("GROUP", consume("bills", "other"));
    assertDenied("TOPIC", consume("other", "billing"));
    allowOnly(Acl.allow(GUEST, DESCRIBE, TOPIC, "bills"), Acl.allow(GUEST, READ, GROUP, "billing"));
    assertDenied(
        "TOPIC",
        guest.admin().setGroupOffsets("billing", Map.of(new TopicPartition("bills", 0), 0L)));
  }

  @Test
  void
      another_principal_can_take_over_a_transactional_id_and_thereby_fences_the_previous_producer() {
    createWithRecord("shared");
    allowOnly(
        Acl.allow(GUEST, WRITE, TOPIC, "shared"),
        Acl.allow(GUEST, WRITE, Acl.Resource.TRANSACTIONAL_ID, "job"));

    Producer<String, String> first = transactionalProducer(guest);

    assertInstanceOf(TransactionResult.Committed.class, transact(first, "guest"));
    assertInstanceOf(
        TransactionResult.Committed.class, transact(transactionalProducer(admin), "admin"));
    assertInstanceOf(TransactionResult.Aborted.class, transact(first, "fenced"));
    assertInstanceOf(
        TransactionResult.Committed.class, transact(transactionalProducer(node.client()), "node"));
    assertInstanceOf(
        TransactionResult.Committed.class, transact(transactionalProducer(guest), "guest again"));

    assertEquals(
        List.of("value", "guest", "admin", "node", "guest again"),
        awaitCommittedValues("shared", 5));
  }

  private static Producer<String, String> transactionalProducer(TidemarkClient client) {
    return Producer.create(
        ProducerSettings.create(client, Serializer.string(), Serializer.string())
            .withTransactionalId("job"));
  }

  private static TransactionResult transact(Producer<String, String> producer, String value) {
    return await(producer.transact(it -> it.send(new ProducerRecord<>("shared", "k", value))));
  }

  private static List<String> awaitCommittedValues(String topic, int count) {
    var settings =
        ConsumerSettings.create(node.client(), Deserializer.string(), Deserializer.string())
            .withIsolationLevel(IsolationLevel.READ_COMMITTED);
    return await(
        Consumer.plainSource(
                settings, Subscriptions.assignmentFromEarliest(new TopicPartition(topic, 0)))
            .take(count)
            .map(ConsumerRecord::value)
            .runWith(Sink.seq(), SYSTEMS.get(0)));
  }

  @Test
  void listing_acls_returns_all_entries_even_if_they_do_not_fit_into_one_response() {
    List<Acl> all =
        IntStream.range(100, 250).mapToObj(i -> Acl.allow(GUEST, READ, TOPIC, "t" + i)).toList();
    allowOnly(all.subList(0, 100).toArray(Acl[]::new));
    await(admin.admin().acls().create(all.subList(100, 150)));

    assertEquals(all, await(admin.admin().acls().list()));
    await(admin.admin().acls().delete(all.subList(0, 100)));
  }

  @Test
  void topic_creation_record_deletion_and_acl_changes_are_audit_logged_with_the_principal() {
    createWithRecord("audited");
    await(admin.admin().deleteRecords("audited", 0, 1));
    allowOnly(Acl.allow("User:two\nlines", READ, TOPIC, "audited"));

    String lines = List.copyOf(AUDIT.list).toString();
    for (String change :
        List.of("CREATE TOPIC 'audited'", "DELETE TOPIC 'audited'", "ALTER CLUSTER")) {
      assertTrue(lines.contains("User:admin at 127.0.0.1: " + change + ": done"), lines);
    }
    assertTrue(lines.contains("User:two\\u000alines"), lines);
  }

  @Test
  void a_producer_above_its_quota_is_throttled_without_a_retry_storm() {
    createWithRecord("limited");
    allowOnly(Acl.allow(GUEST, WRITE, TOPIC, "limited"));
    Producer<String, String> producer =
        Producer.create(
            ProducerSettings.create(guest, Serializer.string(), Serializer.string())
                .withRequestTimeout(Duration.ofMillis(50)));
    long requests = produces();
    long before = System.nanoTime();

    for (String value : List.of("x".repeat(300_000), "x", "x")) {
      await(producer.send(new ProducerRecord<>("limited", "k", value)));
    }

    assertThat(System.nanoTime() - before).isGreaterThanOrEqualTo(Duration.ofMillis(500).toNanos());
    // A retry and the answer can cross, once for each record.
    assertThat(produces() - requests)
        .as(() -> produces() - requests + " requests")
        .isLessThanOrEqualTo(6);
  }

  private static long produces() {
    return Node.of(node.system()).requestStatistics().stream()
        .filter(it -> it.request().equals("Produce"))
        .mapToLong(RequestStatistics::responseCount)
        .sum();
  }
}
