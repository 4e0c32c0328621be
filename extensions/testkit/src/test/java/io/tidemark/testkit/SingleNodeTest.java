package io.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.pattern.Patterns;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerException;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Table;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.TopicException;
import io.tidemark.cluster.Tidemark;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.slf4j.LoggerFactory;

class SingleNodeTest {
  @RegisterExtension private static final TidemarkTestKit TIDEMARK = TidemarkTestKit.singleNode();

  @Test
  void written_records_are_read_back() {
    TIDEMARK.createTopic("written", 1);
    try (Numbers numbers = new Numbers(TIDEMARK, "written")) {
      InProcessNodes.await(numbers.write(100));
      numbers.assertAllStored();
    }
  }

  @Test
  void read_returns_the_values_of_many_partitions_in_the_order_of_the_partitions() {
    int partitions = 20;
    TIDEMARK.createTopic("spread", partitions);
    Producer<String, String> producer =
        Producer.create(
            ProducerSettings.create(TIDEMARK.client(), Serializer.string(), Serializer.string()));
    List<String> values = new ArrayList<>();
    // Partition 0 stays empty.
    for (int i = 2; i < 2 * partitions; i++) {
      values.add("value " + i);
      producer.send(new ProducerRecord<>("spread", i / 2, "key", values.getLast()));
    }
    InProcessNodes.await(producer.close());

    assertEquals(
        values, TIDEMARK.read("spread", Deserializer.string(), IsolationLevel.READ_COMMITTED));
  }

  @Test
  void a_killed_node_restarts_with_its_records_and_the_client_continues() {
    TIDEMARK.createTopic("killed", 1);
    try (Numbers numbers = new Numbers(TIDEMARK, "killed")) {
      InProcessNodes.await(numbers.write(100));

      TIDEMARK.kill(1);
      CompletableFuture<Void> more = numbers.write(10);
      assertFalse(more.isDone());
      TIDEMARK.restart(1);

      InProcessNodes.await(more);
      numbers.assertAllStored();
    }
  }

  @Test
  void a_test_node_exposes_the_same_extension_as_an_application_node() {
    assertEquals(1, Tidemark.get(TIDEMARK.node(1)).brokerId());
  }

  @Test
  @Tag("long")
  void a_request_for_an_invalid_replica_does_not_affect_other_replicas() {
    TIDEMARK.createTopic("well", 1);
    TidemarkClient client = TIDEMARK.client();
    TopicDescription well = InProcessNodes.await(client.describeTopic("well"));

    CompletionException rejection =
        assertThrows(
            CompletionException.class,
            () -> InProcessNodes.await(client.admin().describeReplica(well, -1, 1)));

    assertInstanceOf(TopicException.class, rejection.getCause());
    assertThrows(IllegalArgumentException.class, () -> new PartitionId(null, 0));
    try (Numbers numbers = new Numbers(TIDEMARK, "well")) {
      InProcessNodes.await(numbers.write(10));
      numbers.assertAllStored();
    }
  }

  @Test
  @Tag("long")
  void an_isolated_node_is_unreachable_until_the_network_is_healed() {
    try (TidemarkTestKit kit = TidemarkTestKit.singleNode().withNetworkFaults().start();
        Numbers numbers = new Numbers(kit, "isolated")) {
      kit.createTopic("isolated", 1);
      kit.isolate(1);
      CompletableFuture<Void> waiting = numbers.write(10);
      CompletionStage<?> pendingDescription = kit.client().describeTopic("isolated");
      assertThrows(
          TimeoutException.class,
          () -> pendingDescription.toCompletableFuture().get(1, TimeUnit.SECONDS));
      assertFalse(waiting.isDone());

      kit.heal();

      InProcessNodes.await(pendingDescription);
      InProcessNodes.await(waiting);
      numbers.assertAllStored();
    }
  }

  @Test
  @Tag("long")
  void a_client_first_used_during_a_network_partition_is_isolated_too() {
    try (TidemarkTestKit kit = TidemarkTestKit.singleNode().withNetworkFaults().start()) {
      kit.isolate(1);
      CompletionStage<?> pendingDescription = kit.client().describeCluster();
      assertThrows(
          TimeoutException.class,
          () -> pendingDescription.toCompletableFuture().get(1, TimeUnit.SECONDS));

      kit.heal();

      InProcessNodes.await(pendingDescription);
    }
  }

  @Test
  void an_unknown_node_id_is_rejected() {
    assertEquals(
        "node 2; there are [1]",
        assertThrows(IllegalArgumentException.class, () -> TIDEMARK.kill(2)).getMessage());
    assertThrows(IllegalArgumentException.class, () -> TIDEMARK.disconnect(1, 1));
  }

  @Test
  void without_junit_the_test_kit_deletes_its_files_on_close() {
    Path directory;
    try (TidemarkTestKit kit =
        TidemarkTestKit.singleNode().withSettings("tidemark.broker.rack = home").start()) {
      var config = kit.node(1).settings().config();
      directory = Path.of(config.getString("tidemark.storage.directory"));
      assertEquals("home", config.getString("tidemark.broker.rack"));
      assertTrue(Files.exists(directory));
    }

    assertFalse(Files.exists(directory.getParent()));
  }

  @Test
  void an_invalid_setting_fails_the_start_and_leaves_the_test_kit_not_running() {
    TidemarkTestKit kit =
        TidemarkTestKit.singleNode().withSettings("tidemark.replication.flush = never");

    Throwable failure = assertThrows(IllegalArgumentException.class, kit::start);

    assertTrue(failure.getMessage().contains("tidemark.replication.flush"), failure.getMessage());
    assertThrows(IllegalStateException.class, () -> kit.node(1));
  }

  @Test
  void a_test_kit_that_is_not_running_rejects_calls_with_a_clear_error() {
    TidemarkTestKit kit = TidemarkTestKit.singleNode();

    for (Executable method :
        List.<Executable>of(
            kit::client,
            kit::system,
            kit::addresses,
            kit::heal,
            () -> kit.node(1),
            () -> kit.createTopic("orders", 1),
            () -> kit.awaitInSync("orders"),
            () -> kit.kill(1),
            () -> kit.stop(1),
            () -> kit.restart(1),
            () -> kit.isolate(1))) {
      IllegalStateException rejection = assertThrows(IllegalStateException.class, method);
      assertTrue(rejection.getMessage().contains("not started"), rejection.getMessage());
    }
    kit.close();
    assertThrows(IllegalStateException.class, TIDEMARK::start);
  }

  @Test
  void a_nested_test_class_reuses_the_nodes_of_the_outer_class() {
    ActorSystem<Void> node = TIDEMARK.node(1);

    TIDEMARK.beforeAll(null);
    TIDEMARK.afterAll(null);

    assertSame(node, TIDEMARK.node(1));
  }

  @Test
  void stopping_a_node_whose_actors_have_terminated_logs_no_warning_besides_the_node_failure() {
    Logger logger = (Logger) LoggerFactory.getLogger("io.tidemark.cluster");
    ListAppender<ILoggingEvent> appender = new ListAppender<>();
    appender.start();
    logger.addAppender(appender);
    try {
      ActorRef actors =
          InProcessNodes.await(
              TIDEMARK
                  .node(1)
                  .classicSystem()
                  .actorSelection("/system/tidemark")
                  .resolveOne(Duration.ofSeconds(30)));
      InProcessNodes.await(Patterns.gracefulStop(actors, Duration.ofSeconds(30)));

      TIDEMARK.stop(1);
      TIDEMARK.restart(1);
    } finally {
      logger.detachAppender(appender);
    }

    List<String> warnings =
        appender.list.stream()
            .filter(event -> event.getLevel().isGreaterOrEqual(Level.WARN))
            .map(ILoggingEvent::getFormattedMessage)
            .filter(message -> !message.startsWith("Node 1 has failed"))
            .toList();
    assertEquals(List.of(), warnings);
  }

  @Test
  @Tag("long")
  void a_client_reconnects_after_a_node_restart_and_ensure_topic_returns_the_existing_topic() {
    try (TidemarkTestKit kit = TidemarkTestKit.singleNode().start()) {
      TidemarkClient client = TidemarkClient.connect(kit.system(), kit.addresses());
      UUID created = InProcessNodes.await(client.ensureTopic(NewTopic.of("orders", 1, 1)));
      kit.stop(1);
      kit.restart(1);
      InProcessNodes.await(Tidemark.get(kit.node(1)).whenReady());

      assertEquals(created, InProcessNodes.await(client.ensureTopic(NewTopic.of("orders", 1, 1))));
      assertEquals(List.of(1), InProcessNodes.await(client.describeCluster()).unfenced());
    }
  }

  @Test
  void describing_an_unknown_topic_fails() {
    assertThatThrownBy(() -> InProcessNodes.await(TIDEMARK.client().describeTopic("none")))
        .cause()
        .isInstanceOfSatisfying(
            TopicException.class,
            it -> assertEquals(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, it.error()));
  }

  @Test
  void stopping_a_client_flushes_pending_records_and_rejects_further_requests() {
    TIDEMARK.createTopic("last", 1);
    var client = TidemarkClient.connect(TIDEMARK.node(1).classicSystem(), TIDEMARK.addresses());
    var writing = ProducerSettings.create(client, Serializer.string(), Serializer.string());
    var table =
        Table.of(
            ConsumerSettings.create(client, Deserializer.string(), Deserializer.string()), "last");
    var reader = InProcessNodes.await(client.reader("last", 0));
    var record = new ProducerRecord<>("last", "key", "value");
    var sent = Producer.create(writing).send(record);

    InProcessNodes.await(client.stop());
    InProcessNodes.await(client.stop());

    assertEquals(0, InProcessNodes.await(sent).offset());
    for (var call :
        List.of(
            reader.latest(),
            table.caughtUp(),
            client.describeCluster(),
            client.reader("last", 0))) {
      assertThatThrownBy(() -> InProcessNodes.await(call))
          .hasCauseInstanceOf(IllegalStateException.class);
    }
    assertThatThrownBy(() -> InProcessNodes.await(Producer.create(writing).send(record)))
        .hasCauseInstanceOf(ProducerException.class);
    InProcessNodes.await(table.stop());
    assertFalse(FatalFailureMonitor.get(TIDEMARK.node(1)).hasFailed());
  }

  @Test
  void the_client_of_a_node_cannot_be_stopped() {
    TidemarkClient client = Tidemark.get(TIDEMARK.node(1).classicSystem()).client();

    assertThatThrownBy(() -> InProcessNodes.await(client.stop()))
        .hasMessageContaining("Tidemark.stop()");
    InProcessNodes.await(client.describeCluster());
  }
}
