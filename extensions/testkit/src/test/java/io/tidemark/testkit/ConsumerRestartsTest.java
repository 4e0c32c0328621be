package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import akka.Done;
import akka.stream.RestartSettings;
import akka.stream.javadsl.Sink;
import io.tidemark.client.CommittableMessage;
import io.tidemark.client.CommittableOffset;
import io.tidemark.client.Committer;
import io.tidemark.client.CommitterSettings;
import io.tidemark.client.Consumer;
import io.tidemark.client.Consumer.DrainingControl;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConsumerRestartsTest {
  @RegisterExtension static final TidemarkTestKit TIDEMARK = TidemarkTestKit.singleNode();

  private final TidemarkClient client = TIDEMARK.client();
  private final CompletableFuture<Void> handling = new CompletableFuture<>();
  private final CompletableFuture<Void> handled = new CompletableFuture<>();
  private final CompletableFuture<Done> firstConsumerEnded = new CompletableFuture<>();
  private final AtomicInteger starts = new AtomicInteger();

  /** Consumes a topic with one record, in a group of the same name. */
  private DrainingControl<Done> consume(
      String name, Duration backOff, Supplier<CompletionStage<Void>> handler) {
    TIDEMARK.createTopic(name, 1);
    var producer =
        Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()));
    await(producer.send(new ProducerRecord<>(name, "key", "tea")));
    await(producer.close());
    var settings =
        ConsumerSettings.create(client, Deserializer.string(), Deserializer.string())
            .withGroupId(name);
    return Consumer.restartOnFailures(
            RestartSettings.create(backOff, backOff, 0),
            () ->
                Consumer.committableSource(settings, Subscriptions.topics(name))
                    .mapMaterializedValue(this::started)
                    .mapAsync(1, it -> handler.get().thenApply(done -> it.committableOffset()))
                    .via(Committer.flow(CommitterSettings.create(client))))
        .toMat(Sink.ignore(), Consumer::createDrainingControl)
        .run(TIDEMARK.system());
  }

  private Consumer.Control started(Consumer.Control consumer) {
    starts.incrementAndGet();
    consumer.isShutdown().thenAccept(firstConsumerEnded::complete);
    return consumer;
  }

  private CompletionStage<Void> handleSlowly() {
    handling.complete(null);
    return handled;
  }

  private static CommittableOffset handleUnlessZero(CommittableMessage<String, Integer> message) {
    if (message.record().value() == 0) {
      throw new IllegalStateException("the handler fails");
    }
    return message.committableOffset();
  }

  private static CompletionStage<Void> fail() {
    return CompletableFuture.failedFuture(new IllegalStateException("the handler fails"));
  }

  @Test
  @Tag("long")
  void draining_after_a_restart_commits_the_record_in_flight() {
    var consumer =
        consume("again", Duration.ofMillis(10), () -> starts.get() == 1 ? fail() : handleSlowly());
    await(handling);
    assertFalse(consumer.control().isShutdown().toCompletableFuture().isDone());

    await(consumer.control().stop());
    handled.complete(null);
    await(consumer.drainAndShutdown());

    await(consumer.control().isShutdown());
    var group = await(client.admin().describeGroup("again"));
    assertEquals(Map.of(), group.members());
    assertEquals(1, group.partitions().size());
    assertEquals(0, group.lag());
  }

  @Test
  void draining_does_not_wait_for_the_restart_backoff() {
    var consumer = consume("waiting", Duration.ofHours(1), ConsumerRestartsTest::fail);
    await(firstConsumerEnded);

    await(consumer.drainAndShutdown());

    await(consumer.control().isShutdown());
    assertEquals(1, starts.get());
  }

  @Test
  @Tag("long")
  void a_failure_while_draining_stops_the_consumer_without_a_restart() {
    var consumer = consume("draining", Duration.ofHours(1), this::handleSlowly);
    await(handling);
    await(consumer.control().stop());

    handled.completeExceptionally(new IllegalStateException("the handler fails"));

    await(consumer.drainAndShutdown());
    await(firstConsumerEnded);
    assertEquals(1, starts.get());
  }

  @ParameterizedTest
  @ValueSource(strings = {"deserializer", "handler"})
  void the_records_before_a_failure_are_committed(String failing) {
    TIDEMARK.createTopic(failing, 1);
    var producer =
        Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()));
    List.of("1", "2", "3", failing.equals("handler") ? "0" : "no number")
        .forEach(value -> producer.send(new ProducerRecord<>(failing, "key", value)));
    await(producer.close());
    var settings =
        ConsumerSettings.create(client, Deserializer.string(), Deserializer.json(Integer.class))
            .withGroupId(failing);

    var consumer =
        Consumer.committableSource(settings, Subscriptions.topics(failing))
            .map(ConsumerRestartsTest::handleUnlessZero)
            .toMat(
                Committer.sink(
                    CommitterSettings.create(client).withMaxInterval(Duration.ofHours(1))),
                Consumer::createDrainingControl)
            .run(TIDEMARK.system());
    await(consumer.control().isShutdown());

    var group = await(client.admin().describeGroup(failing));
    assertEquals(Map.of(), group.members());
    assertEquals(1, group.partitions().size());
    assertEquals(1, group.lag());
  }
}
