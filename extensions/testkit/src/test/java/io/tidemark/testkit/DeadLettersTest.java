package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.Done;
import akka.japi.Pair;
import akka.stream.ActorAttributes;
import akka.stream.Supervision;
import akka.stream.javadsl.Sink;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.DeadLetters;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.StartPosition;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.internal.metrics.ClientMetrics;
import io.tidemark.common.Header;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A record whose handler keeps failing becomes a dead letter before its offset is committed. */
@Tag("long")
class DeadLettersTest {
  @RegisterExtension static final TidemarkTestKit KIT = TidemarkTestKit.singleNode();

  private static final int ATTEMPTS = 3;

  private final String topic = UUID.randomUUID().toString();
  private final String deadTopic = topic + "-dead";
  private final List<Integer> attempted = new CopyOnWriteArrayList<>();
  private final List<Optional<Integer>> committed = new CopyOnWriteArrayList<>();

  private void createTopicsWith(Map<String, String> deadTopicSettings, String... values) {
    KIT.createTopic(topic, 1);
    KIT.createTopic(deadTopic, 1, deadTopicSettings);
    var producer =
        Producer.create(
            ProducerSettings.create(KIT.client(), Serializer.string(), Serializer.string()));
    for (String value : values) {
      var headers = List.of(new Header("trace", UTF_8.encode("t-1")));
      await(
          producer.send(
              new ProducerRecord<>(topic, 0, ProducerRecord.SEND_TIME, "key", value, headers)));
    }
    producer.close();
  }

  private ConsumerSettings<String, Integer> numbers(TidemarkClient client) {
    return ConsumerSettings.create(
            client,
            Deserializer.string(),
            (name, data) -> Integer.valueOf(Deserializer.string().deserialize(name, data)))
        .withGroupId(topic)
        .withDeadLetterTopic(deadTopic);
  }

  /** Runs a stream with a resuming supervision strategy, which must not drop a failed record. */
  private Consumer.DrainingControl<Done> run(
      TidemarkClient client,
      Function<ConsumerRecord<String, Integer>, CompletionStage<Integer>> handler) {
    var settings = numbers(client);
    return Consumer.sourceWithOffsetContext(settings, Subscriptions.topics(topic))
        .via(
            DeadLetters.flowWithContext(
                settings,
                1,
                ATTEMPTS,
                Duration.ofMillis(1),
                record -> {
                  attempted.add(record.value());
                  return handler.apply(record);
                }))
        .asSource()
        .mapAsync(1, it -> it.second().commitAllowingGaps().thenApply(done -> it))
        .map(Pair::first)
        .toMat(Sink.foreach(committed::add), Consumer::createDrainingControl)
        .withAttributes(ActorAttributes.withSupervisionStrategy(Supervision.getResumingDecider()))
        .run(KIT.system());
  }

  private List<ConsumerRecord<String, String>> deadLetters() {
    var text = ConsumerSettings.create(KIT.client(), Deserializer.string(), Deserializer.string());
    return await(
        Consumer.replaySource(text, deadTopic, StartPosition.BEGINNING)
            .runWith(Sink.seq(), KIT.system()));
  }

  private static String headerOf(ConsumerRecord<?, ?> record, String name) {
    return UTF_8.decode(record.lastHeader(name).orElseThrow().value()).toString();
  }

  private CompletionStage<Integer> failSevenAlwaysAndEightOnce(
      ConsumerRecord<String, Integer> record) {
    UTF_8.decode(record.headers().getFirst().value());
    if (record.value() == 7) {
      throw new ArithmeticException("secret");
    }
    return record.value() == 8 && attempted.indexOf(8) == attempted.size() - 1
        ? CompletableFuture.failedFuture(new IOException("busy"))
        : CompletableFuture.completedFuture(record.value());
  }

  @Test
  void only_a_record_that_fails_each_attempt_becomes_a_dead_letter_with_its_original_bytes() {
    createTopicsWith(Map.of(), "1", "+007", "8");
    var consumer = run(KIT.client(), this::failSevenAlwaysAndEightOnce);
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> committed.size() == 3);
    var counters =
        ClientMetrics.get(KIT.system())
            .consumers()
            .snapshot()
            .get(new ClientMetrics.ConsumerLabels(topic, topic));
    await(consumer.drainAndShutdown());

    assertThat(committed).containsExactly(Optional.of(1), Optional.empty(), Optional.of(8));
    assertThat(attempted).containsExactly(1, 7, 7, 7, 8, 8);
    assertThat(deadLetters()).extracting(ConsumerRecord::value).containsExactly("+007");
    var letter = deadLetters().getFirst();
    assertThat(letter.key()).isEqualTo("key");
    assertThat(headerOf(letter, "trace")).isEqualTo("t-1");
    assertThat(headerOf(letter, "tidemark.offset")).isEqualTo("1");
    assertThat(headerOf(letter, "tidemark.failure"))
        .contains("ArithmeticException")
        .doesNotContain("secret");
    assertThat(counters.records().sum()).isEqualTo(3);
    assertThat(counters.bytes().sum()).isPositive();
    assertThat(counters.deadLetters().sum()).isEqualTo(1);
    assertThat(counters.skipped().sum()).isZero();
  }

  @Test
  void a_drain_waits_for_the_dead_letter_of_the_record_in_progress() {
    createTopicsWith(Map.of(), "7");
    var work = new CompletableFuture<Integer>();
    var consumer = run(KIT.client(), record -> work);
    awaitFirstAttempt();

    await(consumer.control().stop());
    work.completeExceptionally(new IOException("bad"));
    await(consumer.drainAndShutdown());

    assertThat(committed).containsExactly(Optional.empty());
    assertThat(deadLetters()).hasSize(1);
  }

  private void awaitFirstAttempt() {
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> !attempted.isEmpty());
  }

  private void assertFailsWithoutCommit(Consumer.DrainingControl<Done> consumer, String reason) {
    assertThatThrownBy(() -> await(consumer.streamCompletion())).hasStackTraceContaining(reason);
    assertThat(committed).isEmpty();
    assertThat(deadLetters()).isEmpty();
  }

  @Test
  void the_stream_fails_without_a_commit_if_the_dead_letter_is_rejected() {
    createTopicsWith(Map.of("max-message-bytes", "70"), "7", "8");

    var consumer = run(KIT.client(), this::failSevenAlwaysAndEightOnce);

    assertFailsWithoutCommit(consumer, "ProducerException");
  }

  @Test
  void the_stream_fails_without_a_commit_if_the_original_was_deleted_meanwhile() {
    createTopicsWith(Map.of(), "7");
    var work = new CompletableFuture<Integer>();
    var consumer = run(KIT.client(), record -> work);
    awaitFirstAttempt();

    await(KIT.client().admin().deleteRecords(topic, 0, 1));
    work.completeExceptionally(new IOException("bad"));

    assertFailsWithoutCommit(consumer, "OffsetOutOfRangeException");
  }

  static Stream<Throwable> failuresOfTheProcess() {
    return Stream.of(
        new NoClassDefFoundError("not the record"),
        new IllegalStateException(new AssertionError("not the record")),
        new IllegalStateException(new InterruptedException("not the record")));
  }

  @ParameterizedTest
  @MethodSource("failuresOfTheProcess")
  void an_error_or_an_interrupt_fails_the_stream_at_once(Throwable failure) {
    createTopicsWith(Map.of(), "7", "8");

    var consumer =
        run(
            KIT.client(),
            record -> {
              if (failure instanceof Error error) {
                throw error;
              }
              return CompletableFuture.failedFuture(failure);
            });

    assertFailsWithoutCommit(consumer, "not the record");
    assertThat(attempted).containsExactly(7);
  }

  @Test
  void a_failure_during_the_shutdown_of_the_client_is_no_bad_record() {
    createTopicsWith(Map.of(), "7");
    TidemarkClient client = TidemarkClient.connect(KIT.system(), KIT.addresses());
    var work = new CompletableFuture<Integer>();
    var consumer = run(client, record -> work);
    awaitFirstAttempt();

    CompletionStage<Done> stopped = client.stop();
    work.completeExceptionally(new IOException("the database is closed"));

    assertFailsWithoutCommit(consumer, "the database is closed");
    assertThat(attempted).containsExactly(7);
    await(stopped);
  }
}
