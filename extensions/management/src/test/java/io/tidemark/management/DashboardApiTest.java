package io.tidemark.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.stream.javadsl.Sink;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.fasterxml.jackson.databind.JsonNode;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FailoverHistory;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.Acl;
import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.entityjournal.SerializedPayload;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.store.EventStore;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Ada may do everything. Bob may see the cluster, and read the topic "orders". */
class DashboardApiTest {
  private static final int PORT = FreePorts.find(1).get(0);
  private static final String ORDERS = "records?topic=orders&partition=0";

  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.singleNode()
          .withSettings(
              """
      tidemark.security { authorization = on, super-users = ["User:ada", "User:ANONYMOUS"] }
      tidemark.management.group-stalled-after = 1 ms
              akka.management.http { hostname = "127.0.0.1", port = %s }
      """
                  .formatted(PORT));

  private static Tidemark node;
  private static DashboardClient ada;
  private static DashboardClient bob;

  private static DashboardClient visitor(String name) {
    return DashboardClient.of(
        node.system(), new TidemarkDashboard(node.system()).routes(name, false));
  }

  @BeforeAll
  static void fill() throws Exception {
    node = Tidemark.get(TIDEMARK.node(1));
    TidemarkClient client = node.client();
    for (String topic : List.of("orders", "salaries")) {
      client.createTopic(topic, 1, 1, Map.of()).toCompletableFuture().join();
    }
    var producer =
        Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()));
    for (int i = 0; i < 200; i++) {
      producer.send(
          new ProducerRecord<>(
              "orders", 0, i * 1_000L, "k" + i % 70, i == 0 ? "\0\1" : "tea", List.of()));
    }
    producer.close().toCompletableFuture().join();
    client
        .admin()
        .setGroupOffsets("billing", Map.of(new TopicPartition("orders", 0), 5L))
        .toCompletableFuture()
        .join();
    client
        .admin()
        .acls()
        .create(
            List.of(
                Acl.allow("User:bob", Operation.DESCRIBE, Acl.Resource.CLUSTER, Acl.CLUSTER),
                Acl.allow("User:bob", Operation.READ, Acl.Resource.TOPIC, "orders")));
    ada = visitor("ada");
    bob = visitor("bob");
    bob.await("status", it -> it.path("problems").findValuesAsText("kind").contains("SINGLE_NODE"));
  }

  /**
   * Returns a full page of records, or all records up to the end of the log. A search stops after
   * one second with what it has found, so on a busy host it may have to be repeated.
   */
  private static JsonNode search(String query) {
    return bob.await(
        ORDERS + query,
        it -> it.get("records").size() == 50 || it.get("next").equals(it.get("end")));
  }

  private static List<String> offsets(String query) {
    return search(query).findValuesAsText("offset");
  }

  @Test
  void the_status_shows_node_versions_and_only_an_administrator_may_raise_the_feature_level()
      throws Exception {
    int level = BuildVersion.CURRENT.maxLevel();
    bob.await("status", it -> it.get("featureLevel").asInt() == level);

    assertEquals(BuildVersion.CURRENT.version(), bob.get("status").at("/nodes/0/version").asText());
    assertEquals(403, bob.send("PUT", "level").statusCode());
    assertEquals("{\"level\":%s}".formatted(level), ada.send("PUT", "level").body());
  }

  @Test
  void lists_need_read_permission_and_retrying_or_discarding_a_timer_needs_write_permission()
      throws Exception {
    node.client()
        .admin()
        .acls()
        .create(
            List.of(
                Acl.allow("User:rita", Operation.DESCRIBE, Acl.Resource.CLUSTER, Acl.CLUSTER),
                Acl.allow("User:rita", Operation.READ, Acl.Resource.TOPIC, "__machines.trip")));
    DashboardClient reader = visitor("rita");
    reader.await("parked?type=trip", it -> it.toString().contains("does not exist"));

    assertEquals(403, bob.send("GET", "list?type=trip&list=open").statusCode());
    assertEquals(404, reader.send("GET", "list?type=trip&list=open").statusCode());
    assertEquals(403, reader.send("PUT", "parked?type=trip&id=a&key=b").statusCode());
    assertEquals(403, reader.send("DELETE", "parked?type=trip&id=a&key=b").statusCode());
  }

  @Test
  void machines_and_their_parked_work_need_the_permissions_of_their_topic() throws Exception {
    assertEquals(403, bob.send("GET", "machine?type=show&id=a").statusCode());
    assertEquals(404, ada.send("GET", "machine?type=show&id=a").statusCode());
    for (String method : List.of("GET", "PUT", "DELETE")) {
      assertEquals(403, bob.send(method, "parked?type=show&id=a&key=b").statusCode());
      assertEquals(404, ada.send(method, "parked?type=show&id=a&key=b").statusCode());
    }
  }

  @Test
  void partition_details_show_the_high_watermark_and_leader_epochs_and_need_describe_permission()
      throws Exception {
    String partition = "partition?topic=orders&partition=0";
    // The epochs are left out if the replica takes more than a second to report them.
    JsonNode replica =
        bob.await(
                partition,
                it ->
                    it.at("/replicas/0/highWatermark").asInt() == 200
                        && !it.at("/replicas/0/epochs").isEmpty())
            .at("/replicas/0");

    assertEquals("[{\"epoch\":0,\"startOffset\":0}]", replica.get("epochs").toString());
    assertEquals(400, bob.send("GET", "partition?topic=orders&partition=1").statusCode());
    assertEquals(403, bob.send("GET", "partition?topic=salaries&partition=0").statusCode());
    assertEquals(404, ada.send("GET", "partition?topic=none&partition=0").statusCode());
  }

  @Test
  void records_are_found_by_offset_time_and_key() throws Exception {
    assertEquals(List.of("198", "199"), offsets("&offset=198"));
    assertEquals(List.of("199"), offsets("&time=1970-01-01T00:03:19Z"));
    assertEquals(List.of("7", "77", "147"), offsets("&key=k7"));
    assertEquals(List.of(), offsets("&offset=999"));
    assertEquals("150", offsets("").get(0));
    JsonNode first = search("&offset=0");
    assertEquals(50, first.get("next").asInt());
    assertEquals("0x0001", first.at("/records/0/value").asText());
  }

  @Test
  void the_acls_limit_the_reads_and_changes_of_a_user() throws Exception {
    ada.await("groups?filter=billing", it -> it.at("/rows/0/lag").asInt() == 195);
    assertEquals(0, bob.get("groups").get("total").asInt());
    assertEquals(List.of("orders"), bob.get("partitions").findValuesAsText("topic"));
    assertEquals(403, visitor("eve").send("GET", "status").statusCode());
    assertEquals(403, bob.send("GET", "group?id=billing").statusCode());
    assertEquals(403, bob.send("GET", "records?topic=salaries&partition=0").statusCode());
    assertEquals(403, bob.send("DELETE", ORDERS + "&before=1").statusCode());
    assertEquals(403, bob.send("DELETE", "voters?node=1").statusCode());
    assertEquals(403, bob.send("PUT", "log-levels?logger=ROOT&level=OFF").statusCode());
  }

  @Test
  void the_topic_list_shows_size_and_retention_respects_acls_and_can_hide_internal_topics()
      throws Exception {
    Map<String, String> settings = Map.of("retention-time", "7 d");
    node.client().createTopic("weekly", 2, 1, settings).toCompletableFuture().join();
    ada.await("topic?id=weekly", it -> it.path("bytes").asInt(-1) == 0);
    ada.await("topic?id=orders", it -> it.path("offsets").asInt() == 200);

    JsonNode weekly = ada.get("topics?filter=weekly").at("/rows/0");
    assertEquals(2, weekly.get("partitions").asInt());
    assertEquals(Duration.ofDays(7).toMillis(), weekly.at("/settings/retentionMs").asLong());
    assertEquals("{\"retention-time\":\"7 d\"}", weekly.at("/settings/own").toString());
    assertThat(ada.get("topic?id=orders").get("bytes").asInt()).isGreaterThan(200 * "tea".length());
    assertTrue(ada.get("topics").findValuesAsText("name").contains("__consumer_offsets"));
    assertFalse(ada.get("topics?fold=true").findValuesAsText("internal").contains("true"));
    ada.await(
        "partitions?fold=true&filter=__",
        it -> it.get("total").asInt() == 0 && it.get("foldable").asInt() > 0);
    assertEquals(List.of("orders"), bob.get("topics").findValuesAsText("name"));
    assertTrue(bob.get("topic?id=orders").get("settings").isNull());
    assertEquals(403, bob.send("GET", "topic?id=weekly").statusCode());
    assertEquals(404, ada.send("GET", "topic?id=none").statusCode());
  }

  @Test
  void resetting_group_offsets_needs_read_permission_on_the_group_and_its_topics()
      throws Exception {
    TopicPartition orders = new TopicPartition("orders", 0);
    var admin = node.client().admin();
    admin
        .setGroupOffsets("audit", Map.of(orders, 5L, new TopicPartition("salaries", 0), 0L))
        .toCompletableFuture()
        .join();
    LongSupplier committed =
        () ->
            admin
                .describeGroup("audit")
                .toCompletableFuture()
                .join()
                .partitions()
                .get(orders)
                .committed();
    DashboardClient cleo = visitor("cleo");
    admin
        .acls()
        .create(
            List.of(
                Acl.allow("User:cleo", Operation.DESCRIBE, Acl.Resource.CLUSTER, Acl.CLUSTER),
                Acl.allow("User:cleo", Operation.READ, Acl.Resource.TOPIC, "orders"),
                Acl.allow("User:cleo", Operation.READ, Acl.Resource.GROUP, "audit")));
    cleo.await("rights?group=audit", it -> it.path("group").asBoolean());
    cleo.await("topics", it -> it.path("total").asInt() == 1);

    assertFalse(cleo.get("rights").get("cluster").asBoolean());
    assertFalse(bob.get("rights?group=audit").get("group").asBoolean());
    assertEquals(403, bob.send("PUT", "offsets?id=audit&to=latest&topic=orders").statusCode());
    assertEquals(403, cleo.send("PUT", "offsets?id=audit&to=latest").statusCode());
    assertEquals(400, cleo.send("PUT", "offsets?id=audit&to=noon").statusCode());
    assertEquals(404, ada.send("PUT", "offsets?id=nobody&to=latest").statusCode());
    assertEquals(5, committed.getAsLong());

    for (var to :
        Map.of(
                "earliest",
                0L,
                "latest",
                200L,
                "1970-01-01T00:01:10Z",
                70L,
                "2100-01-01T00:00:00Z",
                200L)
            .entrySet()) {
      assertEquals(
          "{\"partitions\":1}",
          cleo.send("PUT", "offsets?id=audit&topic=orders&to=" + to.getKey()).body());
      assertEquals(to.getValue(), committed.getAsLong(), to.getKey());
    }
  }

  @Test
  void resetting_the_offsets_of_a_group_with_active_members_is_rejected() throws Exception {
    var settings =
        ConsumerSettings.create(node.client(), Deserializer.string(), Deserializer.string());
    Consumer.Control member =
        Consumer.plainSource(settings.withGroupId("busy"), Subscriptions.topics("orders"))
            .to(Sink.ignore())
            .run(node.system());
    ada.await("groups?filter=busy", it -> it.at("/rows/0/members").asInt() == 1);

    var audit = (ch.qos.logback.classic.Logger) LoggerFactory.getLogger("io.tidemark.audit");
    var lines = new ListAppender<ILoggingEvent>();
    lines.start();
    audit.addAppender(lines);
    audit.setLevel(Level.INFO);
    try {
      assertEquals(409, ada.send("PUT", "offsets?id=busy&to=earliest").statusCode());
    } finally {
      audit.detachAppender(lines);
      audit.setLevel(null);
    }

    assertThat(lines.list).anyMatch(it -> it.getFormattedMessage().endsWith("earliest: refused"));

    member.shutdown().toCompletableFuture().join();
  }

  @Test
  @Tag("long")
  void the_events_of_an_entity_are_paginated_and_counted_in_the_journal_metrics() throws Exception {
    MeterRegistry registry = new SimpleMeterRegistry();
    new TidemarkMetrics(node).bindTo(registry);
    EventStore store = new EventStore(Services.of(Node.of(node.system())).journal());
    SerializedPayload paid = new SerializedPayload(1, "Paid", UTF_8.encode("{}"));
    List<StoredEvent> events =
        LongStream.rangeClosed(1, 150)
            .mapToObj(it -> new StoredEvent(it, it, "", "", List.of(), paid, Optional.empty()))
            .toList();
    store
        .append("Bill|1", 0, List.of(store.encodeWrite("Bill|1", events)))
        .thenCompose(done -> store.delete("Bill|1", 10))
        .toCompletableFuture()
        .join();

    JsonNode first = ada.get("entity?id=Bill%7C1");

    assertEquals(
        List.of(150, 10, 111),
        Stream.of("highest", "deletedTo", "next").map(it -> first.get(it).asInt()).toList());
    assertEquals("{}", first.at("/events/0/value").asText());
    assertEquals(40, ada.get("entity?id=Bill%7C1&from=111").get("events").size());
    assertEquals(403, bob.send("GET", "entity?id=Bill%7C1").statusCode());
    ada.await(
        "status",
        any ->
            registry.get("tidemark.journal.streams").gauge().value() == 1
                && registry.get("tidemark.journal.live").gauge().value() > 0);
  }

  @Test
  void invalid_api_requests_are_rejected() throws Exception {
    assertEquals(400, ada.send("GET", ORDERS + "&time=noon").statusCode());
    assertEquals(400, ada.send("GET", "records?topic=orders&partition=1").statusCode());
    assertEquals(400, ada.send("DELETE", ORDERS).statusCode());
    assertEquals(404, ada.send("POST", "voters?node=1").statusCode());
    assertThat(ada.send("DELETE", "nodes?node=1").body()).contains("is a voter");
  }

  @Test
  void a_log_level_can_be_changed_at_runtime() throws Exception {
    Logger logger = LoggerFactory.getLogger("shop");
    ada.send("PUT", "log-levels?logger=shop&level=TRACE");
    assertTrue(logger.isTraceEnabled());
    ada.send("PUT", "log-levels?logger=shop&level=INHERIT");
    assertFalse(logger.isTraceEnabled());
  }

  @Test
  void the_management_port_is_read_only_by_default_and_rejects_a_foreign_host_header()
      throws Exception {
    TidemarkManagement.start(node.system()).toCompletableFuture().join();

    assertEquals(200, new DashboardClient(PORT).send("GET", "status").statusCode());
    assertThat(new DashboardClient(PORT).get("rights?group=billing").toString())
        .doesNotContain("true");
    assertThat(new DashboardClient(PORT).send("DELETE", ORDERS + "&before=1").body())
        .contains("read-only");
    try (Socket socket = new Socket("127.0.0.1", PORT)) {
      socket
          .getOutputStream()
          .write("GET /tidemark/api/status HTTP/1.1\r\nHost: evil.example\r\n\r\n".getBytes(UTF_8));
      assertEquals("HTTP/1.1 403", new String(socket.getInputStream().readNBytes(12), UTF_8));
    }
  }

  @Test
  void status_and_metrics_report_an_entity_failover() throws Exception {
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    new TidemarkMetrics(node).bindTo(registry);

    FailoverHistory.of(node.system())
        .add(
            new FailoverHistory.Entry(
                Instant.now(),
                /* brokerId= */ 3,
                "n3:1",
                /* silent= */ false,
                /* controllerId= */ 1,
                Duration.ofMillis(750)));

    ada.await("status", it -> it.at("/failovers/0/downtimeMs").asInt() == 750);
    assertThat(registry.scrape()).contains("tidemark_entities_failovers_seconds_sum 0.75");
    assertThat(registry.scrape()).contains("tidemark_entities_last_failover_broker 3");
  }

  @Test
  @Tag("long")
  void a_group_is_stalled_by_an_unread_record_but_not_by_an_unread_transaction_marker()
      throws Exception {
    var settings = ProducerSettings.create(node.client(), Serializer.string(), Serializer.string());
    Producer.create(settings.withTransactionalId("payroll"))
        .transact(it -> it.send(new ProducerRecord<>("salaries", "100")))
        .toCompletableFuture()
        .join();
    ada.await("records?topic=salaries&partition=0", it -> it.path("next").asInt() == 2);
    for (long offset : List.of(1L, 0L)) {
      node.client()
          .admin()
          .setGroupOffsets("paid-" + offset, Map.of(new TopicPartition("salaries", 0), offset))
          .toCompletableFuture()
          .join();
    }

    ada.await("group?id=paid-0", it -> it.at("/rows/0/stalledMs").asInt() > 0);
    assertEquals(List.of("0"), ada.get("group?id=paid-1").findValuesAsText("stalledMs"));
    ada.await("group?id=paid-1", it -> it.at("/rows/0/lag").asInt(-1) == 0);
  }
}
