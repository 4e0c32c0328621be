package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.Done;
import akka.NotUsed;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.ConsumerSettings.OffsetReset;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.StartPosition;
import io.tidemark.client.TopicPartition;
import io.tidemark.common.IsolationLevel;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replay emits exactly the records that existed at its start, and then completes. */
@Tag("long")
class TopicReplayTest {
  @RegisterExtension static final TidemarkTestKit KIT = TidemarkTestKit.singleNode();

  private static final StartPosition EARLIEST = new StartPosition.Earliest();

  private final String topic = UUID.randomUUID().toString();
  private final ProducerSettings<String, String> producing =
      ProducerSettings.create(KIT.client(), Serializer.string(), Serializer.string());
  private final Producer<String, String> producer = Producer.create(producing);
  private final ConsumerSettings<String, String> settings =
      ConsumerSettings.create(KIT.client(), Deserializer.string(), Deserializer.string());

  @AfterEach
  void closeProducer() {
    producer.close();
  }

  private ProducerRecord<String, String> recordOf(int partition, String value) {
    return new ProducerRecord<>(topic, partition, ProducerRecord.SEND_TIME, null, value, List.of());
  }

  private void write(int partition, String... values) {
    for (String value : values) {
      await(producer.send(recordOf(partition, value)));
    }
  }

  private void write(int partition, Instant time, @Nullable String key, @Nullable String value) {
    await(
        producer.send(
            new ProducerRecord<>(topic, partition, time.toEpochMilli(), key, value, List.of())));
  }

  private static List<String> valuesOf(Source<ConsumerRecord<String, String>, NotUsed> source) {
    return await(source.map(it -> String.valueOf(it.value())).runWith(Sink.seq(), KIT.system()));
  }

  private List<String> replay(StartPosition start) {
    return valuesOf(Consumer.replaySource(settings, topic, start));
  }

  @Test
  void a_replay_reads_all_partitions_and_ends_although_some_are_empty() {
    KIT.createTopic(topic, 4);
    assertThat(replay(EARLIEST)).isEmpty();
    write(0, "a", "b");
    write(2, "c");

    assertThat(replay(EARLIEST)).containsExactlyInAnyOrder("a", "b", "c");
    assertThat(replay(StartPosition.BEGINNING)).containsExactlyInAnyOrder("a", "b", "c");
    assertThat(replay(new StartPosition.Latest())).isEmpty();
  }

  @Test
  void a_replay_from_a_time_omits_older_records_and_ends_if_there_are_no_newer_ones() {
    KIT.createTopic(topic, 2);
    Instant noon = Instant.now();
    write(0, noon.minusSeconds(1), null, "before");
    write(0, noon, null, "at");
    write(1, noon.minusSeconds(1), null, "before");

    assertThat(replay(new StartPosition.Since(noon))).containsExactly("at");
    assertThat(replay(new StartPosition.Since(noon.plusSeconds(1)))).isEmpty();
  }

  @Test
  void a_replay_of_one_partition_starts_at_its_offset_and_rejects_one_beyond_the_end() {
    KIT.createTopic(topic, 2);
    write(0, "other");
    write(1, "a", "b");
    var partition = new TopicPartition(topic, 1);

    assertThat(valuesOf(from(partition, 1))).containsExactly("b");
    assertThat(valuesOf(from(partition, 2))).isEmpty();
    assertThatThrownBy(() -> valuesOf(from(partition, 3)))
        .hasStackTraceContaining("OffsetOutOfRangeException");
  }

  private Source<ConsumerRecord<String, String>, NotUsed> from(
      TopicPartition partition, long offset) {
    return Consumer.replaySource(settings, Map.of(partition, new StartPosition.At(offset, -1)));
  }

  @Test
  void a_replay_omits_the_records_that_are_written_while_it_runs() {
    KIT.createTopic(topic, 2);
    String[] values =
        IntStream.range(0, 21).mapToObj(i -> i + "x".repeat(400)).toArray(String[]::new);
    write(0, values);

    var copying =
        Consumer.replaySource(settings.withFetchMaxBytes(1024).withPrefetch(1), topic, EARLIEST)
            .mapAsync(1, it -> copyToBothPartitions().thenApply(done -> it));

    assertThat(valuesOf(copying)).containsExactly(values);
  }

  private CompletionStage<?> copyToBothPartitions() {
    return producer.send(recordOf(0, "new")).thenCompose(sent -> producer.send(recordOf(1, "new")));
  }

  @Test
  void a_replay_ends_behind_markers_and_aborted_records_and_before_an_open_transaction() {
    KIT.createTopic(topic, 3);
    var transactional = Producer.create(producing.withTransactionalId(topic));
    await(transactional.transact(it -> it.send(recordOf(0, "committed"))));
    await(
        transactional.transactAsync(
            it ->
                it.send(recordOf(1, "aborted"))
                    .thenCompose(sent -> CompletableFuture.failedFuture(new Exception("abort")))));
    write(2, "plain");
    var written = new CompletableFuture<Done>();
    var end = new CompletableFuture<Done>();
    var open =
        transactional.transactAsync(
            it ->
                it.send(recordOf(2, "open"))
                    .thenRun(() -> written.complete(Done.done()))
                    .thenCompose(sent -> end));
    await(written);
    write(2, "behind");

    assertThat(replay(EARLIEST)).containsExactlyInAnyOrder("committed", "plain");
    assertThat(replay(new StartPosition.Since(Instant.EPOCH)))
        .containsExactlyInAnyOrder("committed", "plain");
    assertThat(valuesOf(from(new TopicPartition(topic, 2), 2))).isEmpty();
    var uncommitted = settings.withIsolationLevel(IsolationLevel.READ_UNCOMMITTED);
    assertThat(valuesOf(Consumer.replaySource(uncommitted, topic, EARLIEST)))
        .containsExactlyInAnyOrder("committed", "aborted", "plain", "open", "behind");
    end.complete(Done.done());
    await(open);
    transactional.close();
  }

  @Test
  void a_replay_ends_although_compaction_has_removed_the_last_records() {
    KIT.createTopic(topic, 1, Map.of("cleanup-policy", "compact", "delete.retention.ms", "0"));
    write(0, Instant.now(), "kept", "old");
    write(0, Instant.now(), "kept", "new");
    write(0, Instant.now(), "deleted", "gone");
    write(0, Instant.now(), "deleted", null);

    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () -> {
              await(KIT.client().admin().compact(topic));
              assertThat(replay(EARLIEST)).containsExactly("new");
            });
    assertThat(valuesOf(from(new TopicPartition(topic, 0), 2))).isEmpty();
  }

  @Test
  void a_replay_fails_instead_of_skipping_deleted_records() {
    KIT.createTopic(topic, 1);
    write(0, "a", "b");
    await(KIT.client().admin().deleteRecords(topic, 0, 1));
    var resetting = settings.withOffsetReset(OffsetReset.EARLIEST);

    assertThat(replay(EARLIEST)).containsExactly("b");
    assertThatThrownBy(
            () -> valuesOf(Consumer.replaySource(resetting, topic, StartPosition.BEGINNING)))
        .hasStackTraceContaining("OffsetOutOfRangeException");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_replay_fails_if_its_topic_is_deleted_meanwhile(boolean returnsWithFewerPartitions) {
    KIT.createTopic(topic, 2);
    write(1, IntStream.range(0, 30).mapToObj(i -> "x".repeat(1_000)).toArray(String[]::new));
    var started = new CompletableFuture<Done>();
    var deleted = new CompletableFuture<Done>();
    var replayed =
        Consumer.replaySource(settings.withFetchMaxBytes(1024).withPrefetch(1), topic, EARLIEST)
            .mapAsync(
                1,
                record -> {
                  started.complete(Done.done());
                  return deleted;
                })
            .run(KIT.system());
    await(started);

    await(KIT.client().admin().deleteTopic(topic));
    if (returnsWithFewerPartitions) {
      KIT.createTopic(topic, 1);
    }
    deleted.complete(Done.done());

    assertThatThrownBy(() -> await(replayed)).hasStackTraceContaining("the topic was deleted");
  }

  @Test
  void a_replay_of_a_missing_topic_fails() {
    assertThatThrownBy(() -> replay(EARLIEST)).hasStackTraceContaining("does not exist");
  }

  @Test
  void a_following_source_continues_with_new_records_and_new_partitions() {
    KIT.createTopic(topic, 1);
    write(0, "old");
    var records =
        Consumer.followingSource(settings, topic, EARLIEST)
            .map(ConsumerRecord::value)
            .runWith(Sink.queue(), KIT.system());
    assertThat(await(records.pull())).contains("old");

    write(0, "new");
    assertThat(await(records.pull())).contains("new");
    await(KIT.client().admin().createPartitions(topic, 2, List.of()));
    var informed = Producer.create(producing);
    await(informed.send(recordOf(1, "added")));
    assertThat(await(records.pull())).contains("added");
    records.cancel();
    informed.close();
  }
}
