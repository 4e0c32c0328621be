package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.Done;
import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Source;
import io.tidemark.client.Committable;
import io.tidemark.client.Committer;
import io.tidemark.client.CommitterSettings;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.PartitionOffset;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerMessage;
import io.tidemark.client.ProducerMessage.Envelope;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscription;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.Transactional;
import io.tidemark.common.IsolationLevel;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Pipelines that consume, write no, one or several records, and commit. The streams use only names
 * and signatures of Alpakka Kafka 4, so that only the imports and the settings are Tidemark's. The
 * last input has no output, and its offset must be committed nevertheless.
 */
@Tag("long")
class PortedPipelinesTest {
  @RegisterExtension static final TidemarkTestKit TIDEMARK = TidemarkTestKit.singleNode();

  private static final List<String> LINES = List.of("", "tea", "", "two coffees", "cake", "");

  private final ActorSystem<Void> system = TIDEMARK.system();
  private final Subscription lines = Subscriptions.topics("lines");
  private final ProducerSettings<String, String> producerSettings =
      ProducerSettings.create(TIDEMARK.client(), Serializer.string(), Serializer.string());
  private final CommitterSettings committerSettings = CommitterSettings.create(TIDEMARK.client());
  private final CountDownLatch unread = new CountDownLatch(LINES.size());
  private ConsumerSettings<String, String> consumerSettings;

  /** The name of this test's group, output topic and transactional ID. */
  private String words;

  @BeforeAll
  static void writeLines() {
    TIDEMARK.createTopic("lines", 1);
    var settings =
        ProducerSettings.create(TIDEMARK.client(), Serializer.string(), Serializer.string());
    await(
        Source.from(LINES)
            .map(line -> new ProducerRecord<String, String>("lines", line))
            .runWith(Producer.plainSink(settings), TIDEMARK.system()));
  }

  @BeforeEach
  void createOutputTopic(TestInfo test) {
    words = test.getTestMethod().orElseThrow().getName();
    TIDEMARK.createTopic(words, 1);
    consumerSettings =
        ConsumerSettings.create(TIDEMARK.client(), Deserializer.string(), Deserializer.string())
            .withGroupId(words);
  }

  private List<ProducerRecord<String, String>> wordsOf(ConsumerRecord<String, String> line) {
    unread.countDown();
    return Arrays.stream(line.value().split(" "))
        .filter(word -> !word.isEmpty())
        .map(word -> new ProducerRecord<>(words, line.key(), word))
        .toList();
  }

  private <P> Envelope<String, String, P> split(ConsumerRecord<String, String> line, P offset) {
    List<ProducerRecord<String, String>> records = wordsOf(line);
    return switch (records.size()) {
      case 0 -> ProducerMessage.passThrough(offset);
      case 1 -> ProducerMessage.single(records.getFirst(), offset);
      default -> ProducerMessage.multi(records, offset);
    };
  }

  /** Drains as soon as the last line has entered the stream, while writes are still pending. */
  private void assertDrainsCompletely(Consumer.DrainingControl<Done> control) throws Exception {
    assertThat(unread.await(1, TimeUnit.MINUTES)).isTrue();
    await(control.drainAndShutdown(Runnable::run));

    assertThat(TIDEMARK.read(words, Deserializer.string(), IsolationLevel.READ_COMMITTED))
        .containsExactly("tea", "two", "coffees", "cake");
    assertThat(await(TIDEMARK.client().admin().describeGroup(words)).partitions().values())
        .singleElement()
        .satisfies(progress -> assertThat(progress.committed()).isEqualTo(LINES.size()));
  }

  @Test
  void a_committable_sink_writes_and_commits() throws Exception {
    assertDrainsCompletely(
        Consumer.committableSource(consumerSettings, lines)
            .map(message -> split(message.record(), message.committableOffset()))
            .toMat(
                Producer.committableSink(producerSettings, committerSettings),
                Consumer::createDrainingControl)
            .run(system));
  }

  @Test
  void a_committable_sink_accepts_envelopes_that_are_declared_with_committable() throws Exception {
    assertDrainsCompletely(
        Consumer.committableSource(consumerSettings, lines)
            .map(
                message ->
                    ProducerMessage.<String, String, Committable>multi(
                        wordsOf(message.record()), message.committableOffset()))
            .toMat(
                Producer.committableSink(producerSettings, committerSettings),
                Consumer::createDrainingControl)
            .run(system));
  }

  @Test
  void a_flexi_flow_passes_the_offsets_to_a_committer() throws Exception {
    assertDrainsCompletely(
        Consumer.committableSource(consumerSettings, lines)
            .map(message -> split(message.record(), message.committableOffset()))
            .via(Producer.flexiFlow(producerSettings))
            .map(ProducerMessage.Results::passThrough)
            .toMat(Committer.sink(committerSettings), Consumer::createDrainingControl)
            .run(system));
  }

  @Test
  void a_committable_sink_takes_the_offsets_from_the_context() throws Exception {
    assertDrainsCompletely(
        Consumer.sourceWithOffsetContext(consumerSettings, lines)
            .map(line -> ProducerMessage.multi(wordsOf(line)))
            .toMat(
                Producer.committableSinkWithOffsetContext(producerSettings, committerSettings),
                Consumer::createDrainingControl)
            .run(system));
  }

  @Test
  void a_flow_with_context_passes_the_offsets_to_a_committer() throws Exception {
    assertDrainsCompletely(
        Consumer.sourceWithOffsetContext(consumerSettings, lines)
            .map(line -> split(line, NotUsed.getInstance()))
            .via(Producer.flowWithContext(producerSettings))
            .toMat(
                Committer.sinkWithOffsetContext(committerSettings), Consumer::createDrainingControl)
            .run(system));
  }

  @Test
  void a_transactional_sink_accepts_the_same_envelopes() throws Exception {
    assertDrainsCompletely(
        Transactional.source(consumerSettings, lines)
            .map(message -> split(message.record(), message.partitionOffset()))
            .toMat(Transactional.sink(producerSettings, words), Consumer::createDrainingControl)
            .run(system));
  }

  @Test
  void a_transactional_sink_takes_the_offsets_from_the_context() throws Exception {
    assertDrainsCompletely(
        Transactional.sourceWithOffsetContext(consumerSettings, lines)
            .map(line -> ProducerMessage.multi(wordsOf(line)))
            .toMat(
                Transactional.sinkWithOffsetContext(producerSettings, words),
                Consumer::createDrainingControl)
            .run(system));
  }

  @Test
  void a_transaction_without_any_record_commits_its_offsets() {
    await(
        Transactional.source(consumerSettings, lines)
            .map(
                it ->
                    ProducerMessage.<String, String, PartitionOffset>passThrough(
                        it.partitionOffset()))
            .via(Transactional.flow(producerSettings, words))
            .takeWhile(committed -> committed.passThrough().offset() < LINES.size() - 1)
            .run(system));

    assertThat(await(TIDEMARK.client().admin().describeGroup(words)).partitions().values())
        .singleElement()
        .satisfies(progress -> assertThat(progress.committed()).isEqualTo(LINES.size()));
  }

  @Test
  void two_envelopes_with_records_for_one_offset_fail_the_transactional_sink() {
    var ended =
        Transactional.source(consumerSettings, lines)
            .mapConcat(
                message ->
                    wordsOf(message.record()).isEmpty()
                        ? List.of(split(message.record(), message.partitionOffset()))
                        : wordsOf(message.record()).stream()
                            .map(word -> ProducerMessage.single(word, message.partitionOffset()))
                            .toList())
            .toMat(Transactional.sink(producerSettings, words), Keep.right())
            .run(system);

    assertThatThrownBy(() -> await(ended)).hasMessageContaining("ProducerMessage.multi");
  }
}
