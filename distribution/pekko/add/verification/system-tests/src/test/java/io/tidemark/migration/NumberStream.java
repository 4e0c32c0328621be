package io.tidemark.migration;

import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import io.tidemark.client.Committer;
import io.tidemark.client.CommitterSettings;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerMessage;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The topic workload of {@link RollingMigrationTest}. One producer per partition writes increasing
 * numbers while a consumer group reads them, so that the test can check that every acknowledged
 * record was consumed exactly once and in order.
 */
final class NumberStream {
  static final String TOPIC = "numbers";
  static final int PARTITIONS = 3;

  private record Partition(
      Queue<String> acknowledged, Queue<String> read, CompletableFuture<Done> writer) {}

  private final List<Partition> partitions = new ArrayList<>();
  private final CompletableFuture<Done> consumer;
  private volatile boolean writing = true;

  NumberStream(ActorSystem<?> system, TidemarkClient client) {
    for (int partition = 0; partition < PARTITIONS; partition++) {
      partitions.add(write(system, client, partition));
    }
    ConsumerSettings<String, String> settings =
        ConsumerSettings.create(client, Deserializer.string(), Deserializer.string())
            .withGroupId("readers")
            .withOffsetReset(ConsumerSettings.OffsetReset.EARLIEST);
    consumer =
        Consumer.committableSource(settings, Subscriptions.topics(TOPIC))
            .map(
                message -> {
                  partitions.get(message.record().partition()).read().add(message.record().value());
                  return message.committableOffset();
                })
            .runWith(Committer.sink(CommitterSettings.create(client)), system)
            .toCompletableFuture();
  }

  private Partition write(ActorSystem<?> system, TidemarkClient client, int partition) {
    Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
    var settings = ProducerSettings.create(client, Serializer.string(), Serializer.string());
    CompletableFuture<Done> writer =
        Source.range(1, Integer.MAX_VALUE)
            .throttle(10, Duration.ofSeconds(1))
            .takeWhile(number -> writing)
            .map(number -> number.toString())
            .map(it -> new ProducerMessage<>(new ProducerRecord<>(TOPIC, partition, it, it), it))
            .via(Producer.<String, String, String>flow(settings))
            .runForeach(result -> acknowledged.add(result.passThrough()), system)
            .toCompletableFuture();
    return new Partition(acknowledged, new ConcurrentLinkedQueue<>(), writer);
  }

  /** How many records were read of the slowest partition. Throws if a stream has failed. */
  int progress() {
    consumer.getNow(null);
    partitions.forEach(it -> it.writer().getNow(null));
    return partitions.stream().mapToInt(it -> it.read().size()).min().orElseThrow();
  }

  void stopWriting() {
    writing = false;
    partitions.forEach(it -> it.writer().join());
  }

  boolean isAllRead() {
    return partitions.stream().allMatch(it -> it.read().size() >= it.acknowledged().size());
  }

  void assertEachReadOnceAndInOrder() {
    partitions.forEach(it -> assertIterableEquals(it.acknowledged(), it.read()));
  }
}
