package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import akka.stream.RestartSettings;
import akka.stream.javadsl.Sink;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.ReadException;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TopicPartition;
import io.tidemark.client.Transactional;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The offsets of a deleted topic mean nothing in a new topic of the same name. */
@Timeout(120)
class RecreatedTopicTest {
  @RegisterExtension static final TidemarkTestKit KIT = TidemarkTestKit.singleNode();

  private static void create(String topic) {
    KIT.createTopic(topic, 1);
    var producer =
        Producer.create(
            ProducerSettings.create(KIT.client(), Serializer.string(), Serializer.string()));
    producer.send(new ProducerRecord<>(topic, "value")).toCompletableFuture().join();
    producer.close();
  }

  private static void recreate(String topic) {
    KIT.client().admin().deleteTopic(topic).toCompletableFuture().join();
    create(topic);
  }

  private static Throwable failureOf(CompletionStage<?> stage) {
    return assertThrows(ExecutionException.class, stage.toCompletableFuture()::get).getCause();
  }

  @Test
  void a_committable_source_fails_with_unknown_topic_id_when_its_topic_is_recreated()
      throws InterruptedException {
    create("committed");
    CountDownLatch read = new CountDownLatch(1);
    var done =
        Consumer.committableSource(
                ConsumerSettings.create(KIT.client(), Deserializer.string(), Deserializer.string())
                    .withGroupId("alone"),
                Subscriptions.assignmentFromEarliest(new TopicPartition("committed", 0)))
            .take(2)
            .runForeach(it -> read.countDown(), KIT.system());
    read.await();
    recreate("committed");

    assertEquals(
        ErrorCode.UNKNOWN_TOPIC_ID, assertInstanceOf(ReadException.class, failureOf(done)).error());
  }

  private static List<String> invoices() {
    return KIT.read("invoices", Deserializer.string(), IsolationLevel.READ_COMMITTED);
  }

  @Test
  @Tag("long")
  void a_transactional_stream_copies_each_record_exactly_once_when_its_input_topic_is_recreated() {
    var producing = ProducerSettings.create(KIT.client(), Serializer.string(), Serializer.string());
    var consuming =
        ConsumerSettings.create(KIT.client(), Deserializer.string(), Deserializer.string())
            .withGroupId("billing");
    KIT.createTopic("orders", 1);
    KIT.createTopic("invoices", 1);
    Consumer.Control billing =
        Consumer.restartOnFailures(
                RestartSettings.create(Duration.ofMillis(100), Duration.ofSeconds(1), 0.2),
                () ->
                    Transactional.source(consuming, Subscriptions.topics("orders"))
                        .map(
                            it ->
                                it.produce(
                                    new ProducerRecord<>("invoices", "k", it.record().value())))
                        .via(Transactional.flow(producing, "billing-1")))
            .to(Sink.ignore())
            .run(KIT.system());
    List<String> orders = new ArrayList<>();
    for (int creation = 0; creation < Integer.getInteger("tidemark.creations", 3); creation++) {
      if (creation > 0) {
        KIT.client().admin().deleteTopic("orders").toCompletableFuture().join();
        KIT.createTopic("orders", 1);
      }
      String order = "order " + creation;
      Producer<String, String> producer = Producer.create(producing);
      producer.send(new ProducerRecord<>("orders", order)).toCompletableFuture().join();
      producer.close();
      orders.add(order);
      // The group has an offset in the new topic only when a feed of that topic has read the
      // record.
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> invoices().contains(order) && hasOffset("billing"));
    }
    billing.shutdown().toCompletableFuture().join();

    assertEquals(orders, invoices());
  }

  private static boolean hasOffset(String group) {
    return !KIT.client()
        .admin()
        .describeGroup(group)
        .toCompletableFuture()
        .join()
        .partitions()
        .isEmpty();
  }
}
