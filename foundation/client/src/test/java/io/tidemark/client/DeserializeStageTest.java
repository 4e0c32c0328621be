package io.tidemark.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.SinkQueueWithCancel;
import akka.stream.javadsl.Source;
import io.tidemark.client.PartitionReader.ReadPosition;
import io.tidemark.client.internal.consumer.FetchMemoryLimiter;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.serialization.Deserializer;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class DeserializeStageTest {
  private static final TopicPartition PARTITION = new TopicPartition("orders", 0);
  private static final PartitionId ID = new PartitionId(new UUID(7, 7), 0);
  private static final int EPOCH = 3;

  private static <T> T get(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(30, TimeUnit.SECONDS);
  }

  private static PartitionFeed feed(ConsumerSettings<?, ?> settings) {
    return new PartitionFeed(
        PARTITION,
        ID.topicId(),
        new StartPosition.Earliest(),
        new ConsumerContext(
            settings,
            new ConsumerHandle(null, new CompletableFuture<>(), settings, null),
            new InitialGroupOffsets(settings, List.of()),
            true,
            true));
  }

  private static ConsumerSettings<ByteBuffer, ByteBuffer> settings(ActorTestKit kit) {
    return ConsumerSettings.create(
        new FakeBroker(kit.system(), 1).client(kit.system()),
        Deserializer.byteBuffer(),
        Deserializer.byteBuffer());
  }

  @Test
  @Tag("long")
  void two_concurrent_materializations_for_one_partition_skip_no_record() throws Exception {
    ActorTestKit kit = ActorTestKit.create("client", FakeBroker.config(""));
    try {
      var settings = settings(kit);
      FetchMemoryLimiter memory = new FetchMemoryLimiter(1 << 20);
      PartitionFeed feed = feed(settings);
      var run =
          PartitionFeed.Materialization.of(
              memory.openShare(), settings.openCounters("orders").counters());
      var counted =
          Source.range(1, 500)
              .map(
                  it ->
                      FetchedRecordsTest.fetched(1_000, FetchedRecordsTest.batch(0, 1_000, EPOCH)))
              .map(it -> new PartitionFeed.Fetched(feed, it, new ReadPosition(1_000, EPOCH), run))
              .via(new DeserializeStage<>(settings, (from, record) -> 1))
              .reduce(Integer::sum);

      CompletionStage<Integer> earlier = counted.runWith(Sink.head(), kit.system());
      CompletionStage<Integer> later = counted.runWith(Sink.head(), kit.system());

      assertEquals(1_000_000, get(earlier) + get(later));
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  void
      stopping_a_partition_ends_its_stream_mid_batch_and_reports_the_offset_after_the_last_emitted_record()
          throws Exception {
    ActorTestKit kit = ActorTestKit.create("client", FakeBroker.config(""));
    try {
      var settings = settings(kit);
      FetchMemoryLimiter memory = new FetchMemoryLimiter(1 << 20);
      PartitionFeed feed = feed(settings);
      FetchedRecords fetched =
          FetchedRecordsTest.fetched(1_000, FetchedRecordsTest.batch(0, 1_000, EPOCH));
      SinkQueueWithCancel<Long> emitted =
          Source.single(
                  new PartitionFeed.Fetched(
                      feed,
                      fetched,
                      new ReadPosition(1_000, EPOCH),
                      PartitionFeed.Materialization.of(
                          memory.openShare(), settings.openCounters("orders").counters())))
              .via(new DeserializeStage<>(settings, (from, record) -> record.offset()))
              .runWith(Sink.queue(), kit.system());
      long last = get(emitted.pull()).orElseThrow();

      feed.stop();

      for (Optional<Long> next = get(emitted.pull());
          next.isPresent();
          next = get(emitted.pull())) {
        last = next.get();
      }
      assertThat(last).as("all of them were emitted").isLessThan(999);
      assertEquals(new CommittedOffset(ID, last + 1, EPOCH), feed.finalPosition());
    } finally {
      kit.shutdownTestKit();
    }
  }
}
