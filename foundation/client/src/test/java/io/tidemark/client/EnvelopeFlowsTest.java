package io.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.Done;
import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.stream.ActorAttributes;
import akka.stream.Attributes;
import akka.stream.Supervision;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.ProducerMessage.Envelope;
import io.tidemark.client.ProducerMessage.MultiResult;
import io.tidemark.client.ProducerMessage.PassThroughResult;
import io.tidemark.client.ProducerMessage.Result;
import io.tidemark.client.internal.consumer.ActiveCommitterCount;
import io.tidemark.client.internal.consumer.OffsetGapDetector;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.SerializationException;
import io.tidemark.serialization.Serializer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The producer's flows and sinks for messages with no, one or several records. */
class EnvelopeFlowsTest {
  private static final String UNSERIALIZABLE = "\ud800";
  private static final String TOO_LARGE = "x".repeat(FakeBroker.MAX_BATCH_BYTES + 1);
  private static final Attributes RESUME =
      ActorAttributes.withSupervisionStrategy(_ -> Supervision.resume());

  private final OffsetGapDetector gapDetector = new OffsetGapDetector();
  private ActorTestKit kit;
  private FakeBroker broker;
  private ProducerSettings<String, String> settings;
  private CommitterSettings commitEach;
  private TestProbe<ConsumerActor.Command> consumer;
  private ConsumerHandle handle;

  @BeforeEach
  void start() {
    kit =
        ActorTestKit.create(
            "client", FakeBroker.config("akka.actor.testkit.typed.single-expect-default = 60 s"));
    broker = new FakeBroker(kit.system(), 2);
    TidemarkClient client = broker.client(kit.system());
    settings = ProducerSettings.create(client, Serializer.string(), Serializer.string());
    commitEach = CommitterSettings.create(client).withMaxBatch(1);
    consumer = kit.createTestProbe();
    handle =
        new ConsumerHandle(
            new ConsumerActor.Mailbox(consumer.ref(), new ActiveCommitterCount()),
            new CompletableFuture<>(),
            ConsumerSettings.create(client, Deserializer.byteBuffer(), Deserializer.byteBuffer()),
            null);
  }

  @AfterEach
  void stop() {
    broker.releaseResponses();
    kit.shutdownTestKit();
  }

  private static <T> T get(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  private void await(Runnable assertion) {
    consumer.awaitAssert(
        () -> {
          assertion.run();
          return null;
        });
  }

  private static ProducerRecord<String, String> record(String value) {
    return new ProducerRecord<>("out", 0, null, value);
  }

  private static <P> Envelope<String, String, P> multi(P passThrough, String... values) {
    return ProducerMessage.multi(Stream.of(values).map(it -> record(it)).toList(), passThrough);
  }

  private CommittableOffset consumed(long offset) {
    var next = new CommittedOffset(new PartitionId(new UUID(7, 7), 0), offset + 1, 0);
    return new CommittableOffset(new TopicPartition("in", 0), offset, next, handle, gapDetector);
  }

  /** Confirms commits until one has reached this offset, and fails if one goes beyond it. */
  private void confirmCommitsUpTo(long nextOffset) {
    long committed = 0;
    while (committed < nextOffset) {
      var commit = consumer.expectMessageClass(ConsumerActor.Commit.class);
      commit.result().complete(Done.getInstance());
      committed = commit.offsets().isEmpty() ? committed : commit.offsets().getFirst().offset();
    }
    assertThat(committed).isEqualTo(nextOffset);
  }

  @Test
  void each_kind_of_envelope_gets_its_kind_of_result_in_the_original_order() throws Exception {
    List<Envelope<String, String, Integer>> envelopes =
        List.of(
            ProducerMessage.single(record("a"), 0),
            ProducerMessage.passThrough(1),
            multi(2, "b", "c"),
            multi(3));

    var results =
        get(
            Source.from(envelopes)
                .via(Producer.flexiFlow(settings))
                .runWith(Sink.seq(), kit.system()));

    assertThat(results)
        .containsExactly(
            new Result<>(new Results.Written("out", 0, 0), new ProducerMessage<>(record("a"), 0)),
            new PassThroughResult<>(1),
            new MultiResult<>(List.of(part(1, "b"), part(2, "c")), 2),
            new MultiResult<>(List.of(), 3));
  }

  private static ProducerMessage.MultiResultPart<String, String> part(long offset, String value) {
    return new ProducerMessage.MultiResultPart<>(
        new Results.Written("out", 0, offset), record(value));
  }

  @Test
  void an_envelope_beyond_the_parallelism_and_the_buffer_is_written_in_order_within_both_limits()
      throws Exception {
    String[] values =
        IntStream.range(0, 200).mapToObj(i -> i + "x".repeat(200)).toArray(String[]::new);

    for (var limited :
        List.of(
            settings.withParallelism(3), settings.withBatchSize(1_024).withBufferMemory(1_024))) {
      int before = broker.values().size();
      get(Source.single(multi(0, values)).via(Producer.flexiFlow(limited)).run(kit.system()));

      assertThat(broker.values().subList(before, before + 200)).containsExactly(values);
      assertThat(broker.maxPendingRecords()).isLessThanOrEqualTo(3);
    }
  }

  @Test
  void a_resuming_flow_drops_only_the_results_of_envelopes_with_a_failed_record() throws Exception {
    var envelopes =
        List.of(
            multi(0, UNSERIALIZABLE, UNSERIALIZABLE, "a"),
            multi(1, "b", "c"),
            multi(2, "d", TOO_LARGE),
            multi(3),
            multi(4, UNSERIALIZABLE));

    var results =
        Source.from(envelopes)
            .via(Producer.flexiFlow(settings.withParallelism(2)))
            .withAttributes(RESUME)
            .runWith(Sink.seq(), kit.system());

    assertThat(get(results))
        .containsExactly(
            new MultiResult<>(List.of(part(1, "b"), part(2, "c")), 1),
            new MultiResult<>(List.of(), 3));
    assertThat(broker.values()).containsExactly("a", "b", "c", "d");
  }

  @Test
  void no_offset_is_committed_past_an_unacknowledged_record_and_the_sink_applies_backpressure() {
    broker.frozenPartition = 1;
    var stuck = new ProducerRecord<String, String>("out", 1, null, "stuck");
    AtomicInteger taken = new AtomicInteger();

    Source.range(0, 999)
        .map(
            i -> {
              taken.incrementAndGet();
              return i == 2
                  ? ProducerMessage.multi(List.of(record("2"), stuck, record("2")), consumed(i))
                  : i % 2 == 0 ? multi(consumed(i), "" + i) : multi(consumed(i));
            })
        .runWith(Producer.committableSink(settings.withParallelism(10), commitEach), kit.system());

    confirmCommitsUpTo(2);
    await(() -> assertThat(broker.values()).contains("10"));
    consumer.expectNoMessage();
    assertThat(gapDetector.lastProcessed()).isEqualTo(2);
    assertThat(taken.get()).isLessThanOrEqualTo(13);
  }

  @Test
  void the_sink_completes_only_after_the_last_records_are_stored_and_their_offsets_committed()
      throws Exception {
    broker.withholdResponses();
    var done =
        Source.from(List.of(multi(consumed(0), "a", "b"), multi(consumed(1))))
            .runWith(
                Producer.committableSink(settings, CommitterSettings.create(settings.client())),
                kit.system());
    await(() -> assertThat(broker.pendingRecords()).isPositive());
    assertThat(gapDetector.lastProcessed()).isZero();

    broker.releaseResponses();
    var commit = consumer.expectMessageClass(ConsumerActor.Commit.class);

    assertThat(commit.offsets().getFirst().offset()).isEqualTo(2);
    assertThat(broker.values()).containsExactly("a", "b");
    assertThat(done).isNotDone();
    commit.result().complete(Done.getInstance());
    get(done);
  }

  @Test
  void a_failed_record_fails_the_sink_even_if_supervision_resumes_and_gaps_are_allowed() {
    Sink<Envelope<String, String, CommittableOffset>, CompletionStage<Done>> sink =
        Producer.committableSink(settings, commitEach.withGapsAllowed());

    var done =
        Source.from(List.of(multi(consumed(0), "a", UNSERIALIZABLE), multi(consumed(1), "b")))
            .runWith(sink.withAttributes(RESUME), kit.system());

    assertThatThrownBy(() -> get(done)).hasCauseInstanceOf(SerializationException.class);
    assertThat(gapDetector.lastProcessed()).isZero();
  }

  @Test
  void an_envelope_can_commit_a_batch_of_offsets() throws Exception {
    var batch = CommittableOffsetBatch.of(List.of(consumed(0), consumed(1), consumed(2)));

    var done =
        Source.single(multi(batch, "sum"))
            .runWith(Producer.committableSink(settings, commitEach), kit.system());

    confirmCommitsUpTo(3);
    get(done);
    assertThat(broker.values()).containsExactly("sum");
  }

  @Test
  void an_envelope_without_an_offset_fails_the_sink_with_advice() {
    var done =
        Source.single(multi((CommittableOffset) null))
            .runWith(Producer.committableSink(settings, commitEach), kit.system());

    assertThatThrownBy(() -> get(done)).hasMessageContaining("committableOffset()");
  }

  @Test
  void a_null_record_is_rejected_where_it_is_passed_with_advice() {
    List<Runnable> calls =
        List.of(
            () -> new ProducerMessage<>(null, 0),
            () -> ProducerMessage.single(null, 0),
            () -> ProducerMessage.multi(Arrays.asList(record("a"), null), 0),
            () ->
                new Transactional.Message<>(null, null)
                    .produce((ProducerRecord<String, String>) null));

    for (Runnable call : calls) {
      assertThatThrownBy(call::run).hasMessageContaining("ProducerMessage.passThrough");
    }
    var sent = Producer.create(settings).send(null);
    assertThat(sent).isCompletedExceptionally();
    assertThatThrownBy(() -> get(sent)).hasMessageContaining("the record is null");
  }

  @Test
  void leaving_try_with_resources_by_an_exception_waits_for_every_accepted_record() {
    List<String> values = IntStream.range(0, 500).mapToObj(String::valueOf).toList();
    List<CompletionStage<RecordMetadata>> results = new ArrayList<>();

    assertThatThrownBy(
            () -> {
              try (var producer = CloseableProducer.create(settings)) {
                values.forEach(value -> results.add(producer.send(record(value))));
                throw new IllegalStateException("meant to fail");
              }
            })
        .hasMessage("meant to fail");

    assertThat(broker.values()).isEqualTo(values);
    results.forEach(result -> assertThat(result.toCompletableFuture().join()).isNotNull());
  }

  @Test
  void a_record_returns_the_last_header_of_a_name_any_number_of_times() {
    var record =
        record("a").withHeader("id", UTF_8.encode("1")).withHeader("id", UTF_8.encode("2"));

    assertThat(UTF_8.decode(record.lastHeader("id").orElseThrow().value()).toString())
        .isEqualTo("2");
    assertThat(UTF_8.decode(record.lastHeader("id").orElseThrow().value()).toString())
        .isEqualTo("2");
    assertThat(record.lastHeader("ID")).isEmpty();
    assertThat(record.withHeader("id", null).lastHeader("id").orElseThrow().value()).isNull();
  }

  @Test
  void a_record_takes_and_returns_its_timestamp_as_an_instant() {
    Instant time = Instant.parse("2027-01-08T00:30:00.123Z");

    assertThat(record("a").time()).isEmpty();
    assertThat(record("a").withTime(time.plusNanos(999)).time()).contains(time);
    for (Instant invalid : List.of(Instant.EPOCH.minusMillis(1), Instant.MAX)) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> record("a").withTime(invalid))
          .withMessageContaining(invalid.toString());
    }
  }
}
