package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.ReadException;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TopicPartition;
import io.tidemark.common.ErrorCode;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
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
  void a_consumer_does_not_commit_new_records_to_the_old_topic() throws InterruptedException {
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
}
