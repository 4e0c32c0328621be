package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.Tidemark;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

@Tag("long")
class OrderlyStopTest {
  private TidemarkTestKit tidemark;
  private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();

  private void startWithAReaderOnEachNode(String more) {
    tidemark = TidemarkTestKit.threeNodes().withSettings(more).start();
    tidemark.createTopic("orders", 3);
    // A new topic is in sync before its replicas run. An acknowledged record shows that they do.
    var producer =
        Producer.create(
            ProducerSettings.create(tidemark.client(), Serializer.string(), Serializer.string()));
    for (int partition = 0; partition < 3; partition++) {
      InProcessNodes.await(
          producer.send(new ProducerRecord<>("orders", partition, "key", "value")));
    }
    InProcessNodes.await(producer.close());
    tidemark.awaitInSync("orders");
    for (int id = 1; id <= 3; id++) {
      var settings =
          ConsumerSettings.create(
              Tidemark.get(tidemark.node(id)).client(),
              Deserializer.string(),
              Deserializer.string());
      Consumer.plainSource(
              settings, Subscriptions.assignmentFromEarliest(new TopicPartition("orders", id - 1)))
          .run(tidemark.node(id));
    }
    lines.start();
    root.addAppender(lines);
  }

  @AfterEach
  void nothingHasWarned() {
    root.detachAppender(lines);
    tidemark.close();
    synchronized (lines) {
      assertEquals(
          List.of(),
          lines.list.stream()
              .filter(it -> it.getLevel().isGreaterOrEqual(Level.WARN))
              // On a busy host, Akka correctly warns that its own heartbeats are late.
              .filter(it -> !it.getLoggerName().matches(".*(FailureDetector|ClusterHeartbeat)"))
              .toList());
    }
  }

  @Test
  void nodes_that_shut_down_one_after_the_other_log_no_warnings() {
    // On a busy machine, the others need more than the usual 3 s to confirm that a node leaves.
    startWithAReaderOnEachNode("akka.coordinated-shutdown.phases.cluster-exiting.timeout = 30 s");
    List.of(1, 2, 3).forEach(tidemark::stop);
  }

  @Test
  void nodes_that_shut_down_simultaneously_log_no_warnings() {
    startWithAReaderOnEachNode("");
    Stream.of(1, 2, 3)
        .map(
            id ->
                CompletableFuture.runAsync(
                    () -> tidemark.stop(id), work -> new Thread(work).start()))
        .toList()
        .forEach(CompletableFuture::join);
  }
}
