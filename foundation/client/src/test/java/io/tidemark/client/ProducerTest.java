package io.tidemark.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.stream.ActorAttributes;
import akka.stream.Supervision;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.extension.RecordClock;
import io.tidemark.internal.record.Record;
import io.tidemark.serialization.SerializationException;
import io.tidemark.serialization.Serializer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ProducerTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** Two such records fit into the memory of a small producer, and three do not. */
  private static final String LARGE = "x".repeat(350);

  private static final String SLOW_TICKS =
      "akka.scheduler { tick-duration = 60 s, shutdown-timeout = 10 ms }";

  private ActorTestKit kit;
  private FakeBroker broker;
  private ProducerSettings<String, String> settings;

  @BeforeEach
  void start() {
    kit = ActorTestKit.create("client", FakeBroker.config(""));
    broker = new FakeBroker(kit.system(), 1);
    settings =
        ProducerSettings.create(
            broker.client(kit.system()), Serializer.string(), Serializer.string());
  }

  @AfterEach
  void stop() {
    broker.releaseResponses();
    kit.shutdownTestKit();
  }

  private static ProducerRecord<String, String> record(String value) {
    return new ProducerRecord<>("orders", "customer", value);
  }

  private static <T> T get(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  private static <T extends Throwable> T failureOf(Class<T> type, CompletionStage<?> stage) {
    return assertInstanceOf(
        type, assertThrows(ExecutionException.class, () -> get(stage)).getCause());
  }

  private void await(Runnable assertion) {
    kit.createTestProbe()
        .awaitAssert(
            TIMEOUT,
            () -> {
              assertion.run();
              return null;
            });
  }

  private ProducerSettings<String, String> smallBufferSettings() {
    return settings.withBatchSize(1_024).withBufferMemory(1_024);
  }

  /** Numbered, as long as LARGE at least. */
  private static List<String> largeValues(int count) {
    return IntStream.range(0, count).mapToObj(i -> i + " " + LARGE).toList();
  }

  @Test
  void a_record_is_written_with_key_headers_and_timestamp_and_the_sender_gets_its_offset()
      throws Exception {
    Producer<String, String> producer = Producer.create(settings);
    ProducerRecord<String, String> record =
        new ProducerRecord<>("orders", 0, 17, "customer", "tea", List.of());

    RecordMetadata first = get(producer.send(record("a cake")));
    RecordMetadata second =
        get(producer.send(record.withHeader("trace", StandardCharsets.UTF_8.encode("abc"))));

    assertEquals(new Results.Written("orders", 0, 0), first);
    assertEquals(new Results.Written("orders", 0, 1), second);
    Record written = broker.written().get(1);
    assertEquals(17, written.timestamp());
    assertEquals(StandardCharsets.UTF_8.encode("customer"), written.key());
    assertEquals("trace", written.headers().get(0).key());
    assertEquals(StandardCharsets.UTF_8.encode("abc"), written.headers().get(0).value());
  }

  @Test
  void a_record_without_a_timestamp_gets_the_time_of_its_node() throws Exception {
    RecordClock.get(kit.system()).setSource(() -> 42);

    get(Producer.create(settings).send(new ProducerRecord<>("orders", "tea")));

    assertEquals(42, broker.written().get(0).timestamp());
  }

  @Test
  void changing_the_callers_arrays_and_buffers_after_a_send_does_not_change_the_written_record()
      throws Exception {
    var producer =
        Producer.create(
            ProducerSettings.create(
                settings.client(), Serializer.byteBuffer(), Serializer.bytes()));
    byte[] array = new byte[1];
    for (; array[0] < 100; array[0]++) {
      ByteBuffer key = ByteBuffer.wrap(array);
      producer.send(
          new ProducerRecord<>("orders", key, array).withHeader("h", ByteBuffer.wrap(array)));
      key.get();
    }
    get(producer.close());

    for (byte i = 0; i < 100; i++) {
      Record written = broker.written().get(i);
      ByteBuffer sent = ByteBuffer.wrap(new byte[] {i});
      assertEquals(
          List.of(sent, sent, sent),
          List.of(written.key(), written.value(), written.headers().get(0).value()));
    }
  }

  @Test
  @Tag("long")
  void a_producer_id_that_arrives_after_the_request_was_retried_is_accepted() throws Exception {
    broker.delaysProducerIds = true;

    assertEquals(0, get(Producer.create(settings).send(record("tea"))).offset());
  }

  @Test
  void a_running_producer_uses_a_partition_as_soon_as_its_client_has_added_it() throws Exception {
    TidemarkClient client = broker.client(kit.system());
    Producer<String, String> producer =
        Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()));
    var record = new ProducerRecord<>("orders", "key2", "tea");
    assertEquals(0, get(producer.send(record)).partition());

    get(client.admin().createPartitions("orders", 2, List.of()));

    assertEquals(1, get(producer.send(record)).partition());
  }

  @Test
  void a_running_producer_keeps_writing_while_no_broker_has_its_clients_change_of_settings()
      throws Exception {
    TidemarkClient client = broker.client(kit.system());
    Producer<String, String> producer =
        Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()));
    get(producer.send(record("tea")));

    get(client.admin().alterTopicConfigs("orders", Map.of("retention-bytes", "1000"), List.of()));
    broker.hasController = false;

    assertEquals(1, get(producer.send(record("milk"))).offset());
  }

  @Test
  void a_running_producer_writes_to_another_topic_while_no_controller_responds() throws Exception {
    Producer<String, String> producer = Producer.create(settings);
    get(producer.send(record("tea")));
    broker.hasController = false;

    get(producer.send(new ProducerRecord<>("invoices", "customer", "cake")));

    assertEquals(List.of("tea", "cake"), broker.values());
  }

  @Test
  void a_lone_record_is_sent_without_waiting_for_its_linger_time() throws Exception {
    Producer<String, String> producer = Producer.create(settings.withLinger(Duration.ofMinutes(2)));

    assertEquals(0, get(producer.send(record("tea"))).offset());
    assertEquals(1, get(producer.send(record("cake"))).offset());
  }

  @Test
  void a_record_behind_a_request_is_sent_after_its_linger_time_regardless_of_scheduler_ticks()
      throws Exception {
    // Nothing else can send it, as the system's own timers come after the test's timeout.
    ActorTestKit slow = ActorTestKit.create("slow", FakeBroker.config(SLOW_TICKS));
    try {
      FakeBroker other = new FakeBroker(slow.system(), 2);
      Producer<String, String> producer =
          Producer.create(
              ProducerSettings.create(
                      other.client(slow.system()), Serializer.string(), Serializer.string())
                  .withLinger(Duration.ofMillis(5)));
      other.frozenPartition = 1;
      producer.send(new ProducerRecord<>("orders", 1, "customer", "unanswered"));

      var record = new ProducerRecord<>("orders", 0, "customer", "tea");
      assertEquals(0, get(producer.send(record)).offset());
      assertEquals(1, get(producer.send(record)).offset());
    } finally {
      slow.shutdownTestKit();
    }
  }

  @Test
  void a_callback_is_called_once_per_record_and_its_exceptions_affect_no_other_record()
      throws Exception {
    Producer<String, String> producer = Producer.create(settings);
    List<Long> offsets = new CopyOnWriteArrayList<>();
    for (int i = 0; i < 100; i++) {
      producer.send(
          record("order " + i),
          (written, failure) -> {
            offsets.add(written.offset());
            throw new AssertionError("on purpose");
          });
    }
    get(producer.flush());
    assertEquals(LongStream.range(0, 100).boxed().toList(), offsets);

    get(producer.close());
    CompletableFuture<Throwable> late = new CompletableFuture<>();
    producer.send(record("too late"), (written, failure) -> late.complete(failure));
    assertInstanceOf(ProducerException.class, get(late));
    CompletableFuture<Throwable> nothing = new CompletableFuture<>();
    producer.send(null, (written, failure) -> nothing.complete(failure));
    assertInstanceOf(NullPointerException.class, get(nothing));
  }

  @Test
  @Tag("long")
  void callbacks_can_resend_rejected_records_until_the_buffer_has_room() throws Exception {
    broker.withholdResponses();
    Producer<String, String> producer = Producer.create(smallBufferSettings());
    int records = 200;
    AtomicInteger rejected = new AtomicInteger();
    CountDownLatch written = new CountDownLatch(records);
    CompletionStage<RecordMetadata> first = producer.send(record("x".repeat(800)));
    SendCallback again =
        new SendCallback() {
          @Override
          public void onCompletion(RecordMetadata metadata, Throwable failure) {
            if (failure instanceof BufferExhaustedException) {
              rejected.incrementAndGet();
              producer.send(record("y".repeat(800)), this);
            } else if (failure == null) {
              written.countDown();
            }
          }
        };
    for (int i = 0; i < records; i++) {
      producer.send(record("y".repeat(800)), again);
    }
    await(() -> assertThat(rejected.get()).as("refused " + rejected).isGreaterThan(20_000));
    broker.releaseResponses();

    assertEquals(0, get(first).offset());
    assertTrue(written.await(20, TimeUnit.SECONDS), written + " to come");
    assertEquals(records + 1, broker.written().size());
  }

  @Test
  void producers_cannot_write_to_the_group_offsets_topic() throws Exception {
    Producer<String, String> producer = Producer.create(settings);

    ProducerException failure =
        failureOf(
            ProducerException.class,
            producer.send(new ProducerRecord<>("__consumer_offsets", "tea")));

    assertEquals(ErrorCode.INVALID_TOPIC_EXCEPTION, failure.error());
    assertTrue(failure.getMessage().contains("internal topic"), failure.getMessage());
  }

  @Test
  void a_flow_emits_results_in_order_with_their_pass_through_values() throws Exception {
    List<ProducerMessage.Result<String, String, Integer>> results =
        get(
            Source.range(0, 99)
                .map(i -> new ProducerMessage<>(record("order " + i), i))
                .via(Producer.flow(settings))
                .runWith(Sink.seq(), kit.system()));

    assertEquals(IntStream.range(0, 100).boxed().toList(), passedThrough(results));
    for (int i = 0; i < 100; i++) {
      assertEquals(new Results.Written("orders", 0, i), results.get(i).metadata());
    }
  }

  private static <P> List<P> passedThrough(
      List<ProducerMessage.Result<String, String, P>> results) {
    return results.stream().map(ProducerMessage.Result::passThrough).toList();
  }

  @Test
  void a_flow_keeps_the_order_of_records_for_several_partitions_and_topics() throws Exception {
    get(settings.client().admin().createPartitions("orders", 2, List.of()));

    var results =
        Source.range(0, 4_999)
            .map(i -> new ProducerMessage<>(new ProducerRecord<>("t" + i % 3, "k" + i, "tea"), i))
            .via(Producer.flow(settings.withParallelism(100)))
            .runWith(Sink.seq(), kit.system());

    assertEquals(IntStream.range(0, 5_000).boxed().toList(), passedThrough(get(results)));
  }

  @Test
  void a_flow_takes_no_more_messages_than_its_parallelism_until_it_can_emit_results()
      throws Exception {
    AtomicInteger taken = new AtomicInteger();
    var results =
        Source.range(1, 100)
            .map(i -> new ProducerMessage<>(record("tea"), taken.incrementAndGet()))
            .via(Producer.flow(settings.withParallelism(7)))
            .map(result -> taken.get() - result.passThrough())
            .runWith(Sink.seq(), kit.system());

    assertThat(get(results)).hasSize(100).allMatch(ahead -> ahead <= 7);
    assertThat(broker.maxPendingRecords()).isLessThanOrEqualTo(7);
  }

  @Test
  void a_rejected_record_fails_the_stream_although_an_earlier_record_is_unacknowledged() {
    broker.withholdResponses();
    CompletionStage<?> done =
        Source.from(List.of("tea", "x".repeat(5_000)))
            .map(ProducerTest::record)
            .runWith(Producer.plainSink(settings), kit.system());

    assertEquals(ErrorCode.MESSAGE_TOO_LARGE, failureOf(ProducerException.class, done).error());
  }

  @Test
  void a_resuming_sink_completes_although_its_last_records_fail() throws Exception {
    var sink =
        Producer.plainSink(settings.withParallelism(2))
            .withAttributes(ActorAttributes.withSupervisionStrategy(_ -> Supervision.resume()));

    get(
        Source.from(List.of("\ud800", "tea", "\ud800", "x".repeat(5_000), "x".repeat(5_000)))
            .map(ProducerTest::record)
            .runWith(sink, kit.system()));

    assertEquals(List.of("tea"), broker.values());
  }

  @Test
  void a_stream_that_waits_for_buffer_memory_fails_when_its_producer_is_closed() {
    broker.withholdResponses();
    Producer<String, String> producer = Producer.create(smallBufferSettings());
    CompletionStage<?> done =
        Source.repeat(new ProducerMessage<>(record(LARGE), 0))
            .via(producer.flow())
            .runWith(Sink.ignore(), kit.system());
    await(() -> assertThat(broker.pendingRecords()).isGreaterThan(0));

    producer.close();

    assertEquals(ErrorCode.CLIENT_CLOSED, failureOf(ProducerException.class, done).error());
  }

  @Test
  void a_blocked_send_callback_does_not_stop_a_flow_of_the_same_producer() throws Exception {
    Producer<String, String> producer = Producer.create(settings);
    CompletableFuture<Done> streamed = new CompletableFuture<>();
    producer.send(record("tea"), (_, _) -> streamed.join());

    streamed.complete(
        get(
            Source.single(new ProducerMessage<>(record("cake"), 0))
                .via(producer.flow())
                .runWith(Sink.ignore(), kit.system())));

    assertEquals(2, get(producer.send(record("milk"))).offset());
  }

  @Test
  void a_plain_sink_completes_only_after_all_records_are_acknowledged() throws Exception {
    broker.withholdResponses();
    CompletionStage<?> done =
        Source.from(List.of("tea", "cake"))
            .map(ProducerTest::record)
            .runWith(Producer.plainSink(settings), kit.system());
    await(() -> assertThat(broker.pendingRecords()).isGreaterThan(0));
    assertFalse(done.toCompletableFuture().isDone());

    broker.releaseResponses();

    get(done);
    assertEquals(List.of("tea", "cake"), broker.values());
  }

  @Test
  void a_stream_is_backpressured_while_the_buffer_memory_is_full() throws Exception {
    broker.withholdResponses();
    CompletionStage<?> done =
        Source.from(largeValues(20))
            .map(ProducerTest::record)
            .runWith(Producer.plainSink(smallBufferSettings()), kit.system());
    await(() -> assertThat(broker.pendingRecords()).isGreaterThan(0));

    broker.releaseResponses();

    get(done);
    assertEquals(largeValues(20), broker.values());
    assertThat(broker.maxPendingRecords())
        .as("unanswered: " + broker.maxPendingRecords())
        .isLessThanOrEqualTo(2);
  }

  @Test
  void a_send_fails_at_once_while_the_buffer_memory_is_full_and_succeeds_after_it_drains()
      throws Exception {
    Producer<String, String> producer = Producer.create(smallBufferSettings());
    broker.withholdResponses();
    List<CompletionStage<RecordMetadata>> fitting =
        List.of(producer.send(record(LARGE)), producer.send(record(LARGE)));

    BufferExhaustedException rejected =
        failureOf(BufferExhaustedException.class, producer.send(record(LARGE)));
    assertEquals(ErrorCode.OVERLOADED, rejected.error());
    broker.releaseResponses();

    assertFalse(rejected.mayBeWritten());
    assertTrue(rejected.getMessage().contains("buffer-memory, 1024 bytes"), rejected.getMessage());
    for (CompletionStage<RecordMetadata> each : fitting) {
      get(each);
    }
    get(producer.send(record(LARGE)));
    assertEquals(3, broker.values().size());
  }

  @Test
  void a_partition_whose_leader_does_not_respond_leaves_buffer_for_sends_and_streams_to_others()
      throws Exception {
    get(settings.client().admin().createPartitions("orders", 2, List.of()));
    Producer<String, String> producer =
        Producer.create(settings.withBatchSize(1_024).withBufferMemory(50_000));
    var stuck = new ProducerRecord<>("orders", 1, "customer", LARGE);
    var healthy = new ProducerRecord<>("orders", 0, "customer", LARGE);
    get(producer.send(healthy));
    broker.frozenPartition = 1;

    for (int i = 0; i < 200; i++) {
      producer.send(stuck);
    }
    CompletionStage<Done> waiting =
        Source.repeat(new ProducerMessage<>(stuck, 0))
            .via(producer.flow())
            .runWith(Sink.ignore(), kit.system());

    failureOf(BufferExhaustedException.class, producer.send(stuck));
    get(
        Source.range(1, 500)
            .map(i -> new ProducerMessage<>(healthy, i))
            .via(producer.flow())
            .runWith(Sink.ignore(), kit.system()));
    assertEquals(501, get(producer.send(healthy)).offset());
    assertFalse(waiting.toCompletableFuture().isDone());
  }

  @Test
  void many_missing_topics_leave_buffer_for_the_first_send_to_another_topic() throws Exception {
    Producer<String, String> producer =
        Producer.create(settings.withBatchSize(1_024).withBufferMemory(50_000));
    List<CompletableFuture<RecordMetadata>> missing = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      var record = new ProducerRecord<>("missing-" + i % 40, "customer", LARGE);
      missing.add(producer.send(record).toCompletableFuture());
    }

    // A send is rejected while the missing topics are still being looked up.
    await(
        () -> assertEquals(0, producer.send(record(LARGE)).toCompletableFuture().join().offset()));

    assertThat(missing).anyMatch(it -> !it.isDone()).anyMatch(CompletableFuture::isDone);
    missing.stream()
        .filter(CompletableFuture::isDone)
        .forEach(it -> failureOf(BufferExhaustedException.class, it));
  }

  @Test
  void a_record_larger_than_the_buffer_memory_fails_the_stream_instead_of_waiting_forever() {
    CompletionStage<?> done =
        Source.single("x".repeat(2_000))
            .map(ProducerTest::record)
            .runWith(Producer.plainSink(smallBufferSettings()), kit.system());

    ProducerException failure = failureOf(ProducerException.class, done);
    assertEquals(ErrorCode.MESSAGE_TOO_LARGE, failure.error());
    assertTrue(failure.getMessage().contains("buffer-memory is only 1024"), failure.getMessage());
  }

  @Test
  void a_rejected_record_fails_the_stream_with_its_topic_partition_and_error_code() {
    CompletionStage<?> done =
        Source.from(List.of("tea", "x".repeat(5_000)))
            .map(ProducerTest::record)
            .runWith(Producer.plainSink(settings), kit.system());

    ProducerException failure = failureOf(ProducerException.class, done);
    assertEquals(ErrorCode.MESSAGE_TOO_LARGE, failure.error());
    assertEquals("orders", failure.topic());
    assertEquals(0, failure.partition());
    assertFalse(failure.mayBeWritten());
  }

  @Test
  void a_resuming_stream_skips_the_failed_record() throws Exception {
    List<Throwable> failures = new ArrayList<>();
    var supervised =
        ActorAttributes.withSupervisionStrategy(
            failure -> {
              failures.add(failure);
              return Supervision.resume();
            });

    List<ProducerMessage.Result<String, String, Integer>> results =
        get(
            Source.from(List.of("tea", "x".repeat(5_000), "\ud800", "cake"))
                .zipWithIndex()
                .map(it -> new ProducerMessage<>(record(it.first()), it.second().intValue()))
                .via(Producer.flow(settings))
                .withAttributes(supervised)
                .runWith(Sink.seq(), kit.system()));

    assertEquals(List.of(0, 3), passedThrough(results));
    assertEquals(2, failures.size());
    assertEquals(List.of("tea", "cake"), broker.values());
  }

  @Test
  void a_serialization_error_fails_the_completion_stage_instead_of_throwing() throws Exception {
    Producer<String, String> producer = Producer.create(settings);

    SerializationException failure =
        failureOf(SerializationException.class, producer.send(record("\ud800")));

    assertEquals("orders", failure.topic());
    failureOf(NullPointerException.class, producer.send(null));
    get(producer.send(record(null)));
    assertEquals(null, broker.written().get(0).value());
  }

  @Test
  void an_invalid_topic_name_is_rejected_at_once_and_blocks_nothing() throws Exception {
    Producer<String, String> producer = Producer.create(settings);

    ProducerException failure =
        failureOf(ProducerException.class, producer.send(new ProducerRecord<>("no/topic", "tea")));

    assertEquals(ErrorCode.INVALID_TOPIC_EXCEPTION, failure.error());
    assertTrue(failure.getMessage().contains("allowed: 1 to 249"), failure.getMessage());
    get(producer.close());
  }

  @Test
  void close_waits_for_pending_sends_and_rejects_later_ones() throws Exception {
    Producer<String, String> producer =
        Producer.create(settings.withLinger(Duration.ofSeconds(60)));
    broker.withholdResponses();
    CompletionStage<RecordMetadata> before = producer.send(record("before"));

    CompletionStage<?> closed = producer.close();
    ProducerException late = failureOf(ProducerException.class, producer.send(record("after")));
    await(() -> assertEquals(1, broker.pendingRecords()));
    assertFalse(closed.toCompletableFuture().isDone());
    broker.releaseResponses();

    get(closed);
    assertTrue(before.toCompletableFuture().isDone());
    assertEquals(0, get(before).offset());
    assertTrue(late.getMessage().contains("closed"), late.getMessage());
    assertEquals(ErrorCode.CLIENT_CLOSED, late.error());
    assertFalse(late.mayBeWritten());
  }

  @Test
  void closing_during_concurrent_sends_completes_every_send_and_writes_only_acknowledged_records()
      throws Exception {
    Producer<String, String> producer = Producer.create(settings);
    List<CompletionStage<RecordMetadata>> results = new ArrayList<>();
    CompletableFuture<Void> half = new CompletableFuture<>();
    Thread sender =
        new Thread(
            () -> {
              for (int i = 0; i < 20_000; i++) {
                results.add(producer.send(record("order " + i)));
                if (i == 1_000) {
                  half.complete(null);
                }
              }
            });
    sender.start();
    get(half);

    get(producer.close());
    sender.join();

    int acknowledged = 0;
    for (CompletionStage<RecordMetadata> result : results) {
      boolean failed = get(result.handle((written, failure) -> failure != null));
      acknowledged += failed ? 0 : 1;
    }
    assertThat(acknowledged).as("acknowledged: " + acknowledged).isGreaterThan(1_000);
    assertEquals(acknowledged, broker.values().size());
  }

  @Test
  void system_shutdown_waits_for_records_in_flight() throws Exception {
    Producer<String, String> producer =
        Producer.create(settings.withLinger(Duration.ofSeconds(60)));
    CompletionStage<RecordMetadata> written = producer.send(record("before"));

    CoordinatedShutdown.get(kit.system())
        .run(CoordinatedShutdown.unknownReason(), Optional.of("service-stop"));

    assertEquals(0, get(written).offset());
  }

  @Test
  void a_record_sent_in_the_cluster_exiting_phase_of_coordinated_shutdown_is_written()
      throws Exception {
    Producer<String, String> producer =
        Producer.create(settings.withLinger(Duration.ofSeconds(120)));
    CompletableFuture<CompletionStage<RecordMetadata>> last = new CompletableFuture<>();
    CoordinatedShutdown shutdown = CoordinatedShutdown.get(kit.system());
    shutdown.addTask(
        CoordinatedShutdown.PhaseClusterExiting(),
        "singleton",
        () -> {
          last.complete(producer.send(record("last")));
          return CompletableFuture.completedFuture(Done.done());
        });

    shutdown.run(CoordinatedShutdown.unknownReason(), Optional.of("service-stop"));

    assertEquals(0, get(get(last)).offset());
  }

  @Test
  void an_abrupt_system_termination_reports_an_unknown_outcome() throws Exception {
    Producer<String, String> producer = Producer.create(settings);
    broker.withholdResponses();
    CompletionStage<RecordMetadata> sent = producer.send(record("before"));
    await(() -> assertEquals(1, broker.pendingRecords()));

    kit.shutdownTestKit();

    assertTrue(failureOf(ProducerException.class, sent).mayBeWritten());
    failureOf(ProducerException.class, producer.send(record("after")));
  }

  @Test
  void a_failed_stream_still_writes_the_records_it_accepted() {
    broker.withholdResponses();
    var stream =
        Source.<String>maybe()
            .prepend(Source.single("tea"))
            .map(ProducerTest::record)
            .toMat(Producer.plainSink(settings), Keep.both())
            .run(kit.system());
    await(() -> assertEquals(1, broker.pendingRecords()));

    stream.first().completeExceptionally(new IllegalStateException("on purpose"));
    failureOf(IllegalStateException.class, stream.second());
    broker.releaseResponses();

    await(() -> assertEquals(List.of("tea"), broker.values()));
  }

  @Test
  void the_first_send_on_an_interrupted_thread_is_written_and_keeps_the_interrupt()
      throws Exception {
    // Repeated, because the send must arrive before the producer's actor has started.
    for (int attempt = 0; attempt < 20; attempt++) {
      Producer<String, String> producer = Producer.create(settings);

      Thread.currentThread().interrupt();
      CompletionStage<RecordMetadata> written = producer.send(record("tea"));

      assertTrue(Thread.interrupted());
      get(written);
      get(producer.close());
    }
  }
}
