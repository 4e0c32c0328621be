package io.tidemark.cluster;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.japi.Pair;
import akka.stream.RestartSettings;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.CommittableOffset;
import io.tidemark.client.Committer;
import io.tidemark.client.CommitterSettings;
import io.tidemark.client.Consumer;
import io.tidemark.client.Consumer.DrainingControl;
import io.tidemark.client.ConsumerEvent;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.ConsumerSettings.OffsetReset;
import io.tidemark.client.DeadLetters;
import io.tidemark.client.StartPosition;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.serialization.Deserializer;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;

/** The code of docs/producing-and-consuming.md; {@link DocSnippetsTest} holds the two together. */
final class ConsumingSnippets {
  record Order(String customer, int cups) {}

  private final ActorSystem<?> system;
  private final TidemarkClient tidemark;
  private final Logger log;

  ConsumingSnippets(ActorSystem<?> system, TidemarkClient tidemark, Logger log) {
    this.system = system;
    this.tidemark = tidemark;
    this.log = log;
  }

  private CompletionStage<Done> bill(ConsumerRecord<String, Order> record) {
    log.info("{} for {}", record.value().cups(), record.key());
    return CompletableFuture.completedFuture(Done.getInstance());
  }

  DrainingControl<Done> atLeastOnce() {
    ConsumerSettings<String, Order> settings =
        ConsumerSettings.create(tidemark, Deserializer.string(), Deserializer.json(Order.class))
            .withGroupId("billing");

    DrainingControl<Done> billing =
        Consumer.restartOnFailures(
                RestartSettings.create(Duration.ofSeconds(1), Duration.ofSeconds(30), 0.2),
                () ->
                    Consumer.committableSource(settings, Subscriptions.topics("orders"))
                        .mapAsync(
                            8,
                            message ->
                                bill(message.record())
                                    .thenApply(done -> message.committableOffset()))
                        .via(Committer.flow(CommitterSettings.create(tidemark))))
            .toMat(Sink.ignore(), Consumer::createDrainingControl)
            .run(system);
    return billing;
  }

  CompletionStage<Done> end(DrainingControl<Done> billing) {
    return billing.drainAndShutdown();
  }

  DrainingControl<Done> partitioned(ConsumerSettings<String, Order> settings) {
    return Consumer.committablePartitionedSource(settings, Subscriptions.topics("orders"))
        .mapAsyncUnordered(
            1_000,
            partition ->
                partition
                    .second()
                    .mapAsync(
                        1,
                        message ->
                            bill(message.record()).thenApply(done -> message.committableOffset()))
                    .runWith(Committer.sink(CommitterSettings.create(tidemark)), system))
        .toMat(Sink.ignore(), Consumer::createDrainingControl)
        .run(system);
  }

  CompletionStage<Done> chosen(ConsumerSettings<String, Order> settings) {
    TopicPartition partition = new TopicPartition("orders", 0);
    return Consumer.plainSource(
            settings,
            Subscriptions.assignmentOffsetsForTimes(
                Map.of(partition, Instant.parse("2024-02-29T12:00:00Z"))))
        .runWith(
            Sink.foreach(record -> log.info("{}: {}", record.offset(), record.value())), system);
  }

  CompletionStage<Integer> cupsOfTheLastHour(ConsumerSettings<String, Order> settings) {
    StartPosition start = new StartPosition.Since(Instant.now().minus(Duration.ofHours(1)));
    return Consumer.replaySource(settings, "orders", start)
        .runFold(0, (cups, record) -> cups + record.value().cups(), system);
  }

  Source<Done, Consumer.Control> withDeadLetters(ConsumerSettings<String, Order> settings) {
    int parallelism = 8;
    int attempts = 5;
    Duration backoff = Duration.ofMillis(200);
    return Consumer.sourceWithOffsetContext(settings, Subscriptions.topics("orders"))
        .via(DeadLetters.flowWithContext(settings, parallelism, attempts, backoff, this::bill))
        .asSource()
        .map(Pair::second)
        .via(Committer.flow(CommitterSettings.create(tidemark)));
  }

  ConsumerSettings<String, Order> keepingBadRecords(ConsumerSettings<String, Order> settings) {
    return settings.withDeadLetterTopic("orders-dead");
  }

  static Map<String, Long> counting(
      ConsumerSettings<String, Order> settings, ActorSystem<?> system) {
    Map<String, Long> counts = new ConcurrentHashMap<>();
    var skipping = settings.withBadRecords(ConsumerSettings.BadRecords.SKIP);
    Consumer.followingSource(skipping, "orders", new StartPosition.Earliest())
        .filter(record -> record.key() != null)
        .runForeach(record -> counts.merge(record.key(), 1L, Long::sum), system)
        .exceptionally(
            failure -> {
              system.log().error("The order counts are no longer updated", failure);
              return Done.getInstance();
            });
    return counts;
  }

  ConsumerSettings<String, Order> listening(ConsumerSettings<String, Order> settings) {
    return settings
        .withOffsetReset(OffsetReset.EARLIEST)
        .withListener(
            event -> {
              if (event instanceof ConsumerEvent.OutOfRange gap) {
                log.warn("{}: {} to {} are gone", gap.partition(), gap.requested(), gap.next());
              }
            });
  }

  CompletionStage<Done> one(CommittableOffset offset) {
    return offset.commit();
  }
}
