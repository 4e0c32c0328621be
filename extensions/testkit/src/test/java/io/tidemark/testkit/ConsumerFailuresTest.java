package io.tidemark.testkit;

import static io.tidemark.testkit.NumberedRecords.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.stream.Attributes;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.client.CommittableMessage;
import io.tidemark.client.CommittableOffset;
import io.tidemark.client.Committer;
import io.tidemark.client.CommitterSettings;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerEvent;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TopicPartition;
import io.tidemark.client.Transactional;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.security.Caller;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Where a consumer continues after its stream has ended, or after a bad record. */
@Tag("long")
class ConsumerFailuresTest {
  /** The producer of dead letters must not inherit the application's transactional ID. */
  @RegisterExtension
  static final TidemarkTestKit KIT =
      TidemarkTestKit.singleNode().withSettings("tidemark.producer.transactional-id = shop");

  private static final long LONG_AGO = 17;

  private final String name = UUID.randomUUID().toString();

  @BeforeEach
  void createTopic() {
    KIT.createTopic(name, 1);
  }

  private ConsumerSettings<String, Integer> numbers() {
    Deserializer<Integer> values =
        (topic, data) -> Integer.valueOf(Deserializer.string().deserialize(topic, data));
    return ConsumerSettings.create(KIT.client(), Deserializer.string(), values).withGroupId(name);
  }

  private void write(String... values) {
    write(0, values);
  }

  private void write(int partition, String... values) {
    var producer =
        Producer.create(
            ProducerSettings.create(KIT.client(), Serializer.string(), Serializer.string())
                .withTransactionalId(""));
    for (String value : values) {
      await(producer.send(new ProducerRecord<>(name, partition, LONG_AGO, null, value, List.of())));
    }
    await(producer.close());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_group_with_reset_to_latest_reads_records_written_between_its_first_and_second_run(
      boolean transactional) {
    write("1");
    var latest = latest();
    var values =
        transactional
            ? Transactional.source(latest, Subscriptions.topics(name))
                .map(it -> it.record().value())
            : Consumer.committableSource(latest, Subscriptions.topics(name))
                .map(it -> it.record().value());
    Consumer.Control first = values.to(Sink.ignore()).run(KIT.system());
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .ignoreExceptions()
        .until(() -> !await(KIT.client().admin().describeGroup(name)).partitions().isEmpty());
    await(first.shutdown());

    write("2");

    assertEquals(2, await(values.runWith(Sink.head(), KIT.system())));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_rematerialized_partition_source_resumes_after_the_last_committed_offset(boolean byHand) {
    write("1", "2");
    var subscription =
        byHand
            ? Subscriptions.assignmentFromEarliest(new TopicPartition(name, 0))
            : Subscriptions.topics(name);
    var running =
        Consumer.committablePartitionedSource(numbers(), subscription)
            .toMat(Sink.queue(), Keep.both())
            .run(KIT.system());
    var source = await(running.second().pull()).orElseThrow().second();

    for (int expected = 1; expected <= 2; expected++) {
      var message = await(source.runWith(Sink.head(), KIT.system()));
      assertEquals(expected, message.record().value());
      await(message.committableOffset().commit());
    }
    await(running.first().shutdown());
  }

  @Test
  void
      dead_letters_get_a_new_timestamp_and_origin_headers_unless_the_headers_exceed_the_size_limit() {
    KIT.createTopic("dead", 1, Map.of("max-message-bytes", "10000"));
    write("x".repeat(6_000), "x".repeat(9_800), "1");

    await(
        Consumer.plainSource(numbers().withDeadLetterTopic("dead"), Subscriptions.topics(name))
            .runWith(Sink.head(), KIT.system()));

    var letters =
        await(await(KIT.client().reader("dead", 0)).source(0, 2).runWith(Sink.seq(), KIT.system()));
    assertEquals(
        List.of(6_000, 9_800), letters.stream().map(it -> it.value().remaining()).toList());
    assertEquals(List.of(5, 0), letters.stream().map(it -> it.headers().size()).toList());
    assertThat(letters).allMatch(it -> it.timestamp() > LONG_AGO);
  }

  private ConsumerSettings<String, Integer> latest() {
    return numbers().withOffsetReset(ConsumerSettings.OffsetReset.LATEST);
  }

  private int firstValue(ConsumerSettings<String, Integer> settings) {
    return await(
            Consumer.committableSource(
                    settings.withDrainTimeout(Duration.ofMillis(100)), Subscriptions.topics(name))
                .initialTimeout(Duration.ofSeconds(20))
                .runWith(Sink.head(), KIT.system()))
        .record()
        .value();
  }

  private void commitZero() {
    await(KIT.client().admin().setGroupOffsets(name, Map.of(new TopicPartition(name, 0), 0L)));
  }

  @Test
  void a_group_with_reset_to_latest_reads_an_added_partition_from_the_beginning() {
    commitZero();
    await(KIT.client().admin().createPartitions(name, 2, List.of()));
    write(1, "7");

    assertEquals(7, firstValue(latest()));
  }

  @Test
  void a_group_with_reset_to_latest_resumes_at_the_log_start_if_its_next_record_was_deleted() {
    commitZero();
    write("1", "2");
    await(KIT.client().admin().deleteRecords(name, 0, 1));

    assertEquals(2, firstValue(latest()));
  }

  @Test
  void
      a_rematerialized_source_from_latest_starts_at_the_same_offset_as_the_first_materialization() {
    var running =
        Consumer.committablePartitionedSource(
                numbers().withDrainTimeout(Duration.ofMillis(100)),
                Subscriptions.assignmentFromLatest(new TopicPartition(name, 0)))
            .toMat(Sink.queue(), Keep.both())
            .run(KIT.system());
    var source = await(running.second().pull()).orElseThrow().second();
    long[] offsets = new long[2];

    for (int run = 0; run < 2; run++) {
      var head = source.runWith(Sink.head(), KIT.system()).toCompletableFuture();
      while (!head.isDone()) {
        write("1");
      }
      offsets[run] = await(head).record().offset();
    }

    assertEquals(offsets[0], offsets[1]);
    await(running.first().shutdown());
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 0})
  void a_group_whose_offset_was_reset_from_beyond_the_log_end_skips_nothing_after_a_restart(
      int epoch) {
    write("1");
    commitBeyondLogEnd(epoch);
    var writingAtJump =
        latest()
            .withListener(
                event -> {
                  if (event instanceof ConsumerEvent.OutOfRange
                      || event instanceof ConsumerEvent.Truncated) {
                    write("2");
                  }
                });

    assertEquals(2, firstValue(writingAtJump));
    assertEquals(2, firstValue(latest()));
  }

  private void commitBeyondLogEnd(int epoch) {
    // This also waits until the group has a coordinator.
    commitZero();
    BrokerApi broker = Node.of(KIT.node(1)).broker();
    var beyond = new CommittedOffset(broker.image().partitionsOf(name).get(0), 100, epoch);
    var committed = new CompletableFuture<GroupResponse>();
    broker.sendToGroupCoordinator(
        Caller.APPLICATION,
        GroupRequest.CommitOffsets.ofKafka(name, "", -1, List.of(beyond)),
        committed::complete);
    assertEquals(ErrorCode.NONE, await(committed).error());
  }

  @Test
  void a_group_whose_read_records_were_truncated_fails_until_that_is_accepted() {
    write("1");
    commitBeyondLogEnd(/* epoch= */ 0);

    assertFails(
        "has replaced the records from offset 1",
        Consumer.committableSource(numbers(), Subscriptions.topics(name)).run(KIT.system()));
    await(KIT.client().admin().acceptLostPositions(name));
    write("2");

    assertEquals(2, firstValue(numbers()));
  }

  @Test
  void late_records_of_an_earlier_materialization_do_not_disturb_the_commits_of_the_next() {
    write("1", "2", "3");
    var running =
        Consumer.committablePartitionedSource(numbers(), Subscriptions.topics(name))
            .toMat(Sink.queue(), Keep.both())
            .run(KIT.system());
    var source = await(running.second().pull()).orElseThrow().second();
    var earlier =
        source.runWith(
            Sink.<CommittableMessage<String, Integer>>queue()
                .addAttributes(Attributes.inputBuffer(1, 1)),
            KIT.system());
    await(earlier.pull());
    write("4", "5", "6");

    await(
        source
            .take(5)
            .mapAsync(1, it -> earlier.pull().thenApply(late -> it.committableOffset()))
            .runWith(Committer.sink(CommitterSettings.create(KIT.client())), KIT.system()));

    assertEquals(1, await(KIT.client().admin().describeGroup(name)).lag());
    running.first().shutdown();
  }

  @Test
  void the_failure_of_a_partition_source_is_logged() {
    write("x");
    var consumer =
        Consumer.committablePartitionedSource(numbers(), Subscriptions.topics(name))
            .to(Sink.foreach(it -> it.second().run(KIT.system())));

    var lines = new ListAppender<ILoggingEvent>();
    lines.list = new CopyOnWriteArrayList<>();
    lines.start();
    var root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    root.addAppender(lines);

    var control = consumer.run(KIT.system());

    try {
      Awaitility.await()
          .atMost(Duration.ofSeconds(20))
          .until(() -> lines.list.toString().contains("The stream of " + name));
    } finally {
      root.detachAppender(lines);
      await(control.shutdown());
    }
  }

  @Test
  void committing_out_of_order_fails_the_stream_without_committing_the_unprocessed_record() {
    write("1", "2", "3", "4");

    var running =
        Consumer.committableSource(numbers(), Subscriptions.topics(name))
            .mapAsyncUnordered(
                2,
                it ->
                    it.record().value() == 2
                        ? new CompletableFuture<CommittableOffset>()
                        : CompletableFuture.completedFuture(it.committableOffset()))
            .take(2)
            .toMat(Committer.sink(CommitterSettings.create(KIT.client())), Keep.both())
            .run(KIT.system());

    assertFails("mapAsyncUnordered", running.second());
    await(running.first().isShutdown());
    assertEquals(2, firstValue(numbers()));
  }

  @Test
  void calling_produce_twice_on_one_transactional_message_fails_the_stream() {
    write("1");
    var result = new ProducerRecord<String, String>(name, "2");

    assertFails(
        "produce was called twice",
        Transactional.source(numbers(), Subscriptions.topics(name))
            .mapConcat(it -> List.of(it.produce(result), it.produce(result)))
            .runWith(Sink.head(), KIT.system()));
  }

  private static void assertFails(String reason, CompletionStage<?> stream) {
    String failure = await(stream.handle((result, thrown) -> String.valueOf(thrown)));
    assertTrue(failure.contains(reason), failure);
  }

  @Test
  void a_bad_record_read_from_the_dead_letter_topic_is_not_written_to_that_topic_again() {
    write("x", "1");

    assertEquals(1, firstValue(numbers().withDeadLetterTopic(name)));
    assertEquals(2, await(await(KIT.client().reader(name, 0)).latest()));
  }
}
