package io.tidemark.management;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.stream.javadsl.Sink;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.tidemark.client.CloseableProducer;
import io.tidemark.client.Committer;
import io.tidemark.client.CommitterSettings;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerException;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.internal.metrics.ClientMetrics;
import io.tidemark.cluster.Tidemark;
import io.tidemark.jvm.ProjectTree;
import io.tidemark.management.internal.metrics.ClientMeters;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.SerializationException;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The meters of producers and consumers. Each test has its own actor system for clients. */
@Tag("long")
class ClientMetricsTest {
  @RegisterExtension private static final TidemarkTestKit TIDEMARK = TidemarkTestKit.singleNode();

  private final ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "application");
  private final TidemarkClient client = TidemarkClient.connect(system, TIDEMARK.addresses());
  private final ProducerSettings<String, String> writing =
      ProducerSettings.create(client, Serializer.string(), Serializer.string());
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final ClientMeters meters = new ClientMeters(registry, ClientMetrics.get(system));

  @AfterEach
  void stop() {
    system.terminate();
    await(system.getWhenTerminated());
  }

  /** Returns a counter's or gauge's value, a timer's count, or NaN if there is no such meter. */
  private double valueOf(String name, String... tags) {
    meters.update();
    Meter meter = registry.find("tidemark." + name).tags(tags).meter();
    return meter == null ? Double.NaN : meter.measure().iterator().next().getValue();
  }

  private static void eventually(Runnable assertion) {
    Awaitility.await()
        .pollInSameThread()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(assertion::run);
  }

  @Test
  void a_producer_counts_records_bytes_and_errors_and_only_its_errors_outlive_it() {
    TIDEMARK.createTopic("written", 1);
    var producer = Producer.create(writing);
    for (int i = 0; i < 3; i++) {
      await(producer.send(new ProducerRecord<>("written", "x".repeat(1_000))));
    }
    assertThatThrownBy(() -> await(producer.send(new ProducerRecord<>("written", "\ud800"))))
        .hasCauseInstanceOf(SerializationException.class);
    assertThatThrownBy(
            () -> await(producer.send(new ProducerRecord<>("written", "x".repeat(2 << 20)))))
        .hasCauseInstanceOf(ProducerException.class);

    assertThat(valueOf("producer.records", "topic", "written")).isEqualTo(3);
    assertThat(valueOf("producer.bytes", "topic", "written")).isBetween(3_000.0, 3_300.0);
    assertThat(valueOf("producer.send.duration")).isEqualTo(3);
    await(producer.close());
    eventually(() -> assertThat(valueOf("producer.records")).isNaN());
    assertThat(valueOf("producer.errors")).isEqualTo(2);
  }

  @Test
  void the_meters_follow_a_producer_that_replaced_another_between_two_updates() {
    TIDEMARK.createTopic("replaced", 1);
    try (var first = CloseableProducer.create(writing)) {
      await(first.send(new ProducerRecord<>("replaced", "tea")));
      assertThat(valueOf("producer.records")).isEqualTo(1);
    }
    eventually(() -> assertThat(ClientMetrics.get(system).producers().snapshot()).isEmpty());

    try (var second = CloseableProducer.create(writing)) {
      await(second.send(new ProducerRecord<>("replaced", "tea")));
      await(second.send(new ProducerRecord<>("replaced", "cake")));
      assertThat(valueOf("producer.records")).isEqualTo(2);
    }
  }

  @Test
  void a_record_that_waits_for_its_topic_shows_in_the_buffer_use() {
    var producer = Producer.create(writing.withBufferMemory(1 << 20));
    var written = producer.send(new ProducerRecord<>("late", "x".repeat(1 << 14)));

    assertThat(valueOf("producer.buffer.used")).isBetween(16_384.0, 17_000.0);
    assertThat(valueOf("producer.buffer.used.ratio")).isBetween(0.015, 0.017);
    TIDEMARK.createTopic("late", 1);
    await(written);
    assertThat(valueOf("producer.buffer.used")).isZero();
  }

  private ConsumerSettings<String, Integer> numbersWithOneBadRecord(String topic) {
    TIDEMARK.createTopic(topic, 1);
    try (var producer = CloseableProducer.create(writing)) {
      List.of("1", "bad", "3").forEach(it -> producer.send(new ProducerRecord<>(topic, it)));
    }
    return ConsumerSettings.create(client, Deserializer.string(), Deserializer.json(Integer.class));
  }

  private Consumer.DrainingControl<?> commitAll(ConsumerSettings<String, Integer> settings) {
    return Consumer.committableSource(settings, Subscriptions.topics("numbers"))
        .map(message -> message.committableOffset())
        .toMat(Committer.sink(CommitterSettings.create(client)), Consumer::createDrainingControl)
        .run(system);
  }

  @Test
  void consumers_count_records_skipped_records_and_dead_letters_until_they_stop() {
    var reading = numbersWithOneBadRecord("numbers");
    TIDEMARK.createTopic("dead", 1);
    var skipping =
        commitAll(reading.withGroupId("skips").withBadRecords(ConsumerSettings.BadRecords.SKIP));
    var copying = commitAll(reading.withGroupId("copies").withDeadLetterTopic("dead"));

    eventually(
        () -> {
          assertThat(valueOf("consumer.records", "group", "skips", "topic", "numbers"))
              .isEqualTo(3);
          assertThat(valueOf("consumer.records", "group", "copies")).isEqualTo(3);
          assertThat(valueOf("consumer.bytes", "group", "skips")).isPositive();
          assertThat(valueOf("consumer.skipped.records", "group", "skips")).isEqualTo(1);
          assertThat(valueOf("consumer.dead.letters", "group", "skips")).isZero();
          assertThat(valueOf("consumer.skipped.records", "group", "copies")).isZero();
          assertThat(valueOf("consumer.dead.letters", "group", "copies")).isEqualTo(1);
        });
    await(skipping.drainAndShutdown());
    await(copying.drainAndShutdown());

    eventually(() -> assertThat(valueOf("consumer.records")).isNaN());
    assertThat(valueOf("consumer.commit.duration")).isGreaterThanOrEqualTo(2);
    assertThat(valueOf("consumer.errors")).isZero();
    assertThat(valueOf("consumer.buffer.used")).isZero();
  }

  @Test
  void a_consumer_that_fails_counts_one_error() {
    var reading = numbersWithOneBadRecord("failing").withGroupId("fails");

    var ended =
        Consumer.plainSource(reading, Subscriptions.topics("failing"))
            .runWith(Sink.ignore(), system);

    assertThatThrownBy(() -> await(ended)).hasCauseInstanceOf(SerializationException.class);
    eventually(() -> assertThat(valueOf("consumer.errors")).isEqualTo(1));
  }

  @Test
  void an_application_that_is_not_a_node_gets_updated_meters_until_it_stops_them() {
    TIDEMARK.createTopic("remote", 1);
    var exported = new SimpleMeterRegistry();
    var metrics = new TidemarkClientMetrics(system);
    metrics.bindTo(exported);

    await(Producer.create(writing).send(new ProducerRecord<>("remote", "tea")));

    eventually(() -> assertThat(exported.find("tidemark.producer.records").meters()).hasSize(1));
    await(metrics.stop());
    assertThat(exported.getMeters()).isEmpty();
  }

  @Test
  void a_node_exports_each_documented_metric_of_its_clients() {
    TIDEMARK.createTopic("local", 1);
    Tidemark node = Tidemark.get(TIDEMARK.node(1));
    var exported = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    new TidemarkMetrics(node).bindTo(exported);
    List<String> documented =
        Pattern.compile("tidemark_(producer|consumer)_\\w+")
            .matcher(ProjectTree.read("docs/monitoring.md"))
            .results()
            .map(MatchResult::group)
            .toList();

    Producer.create(
            ProducerSettings.create(node.client(), Serializer.string(), Serializer.string()))
        .send(new ProducerRecord<>("local", "tea"));
    Consumer.plainSource(
            ConsumerSettings.create(node.client(), Deserializer.string(), Deserializer.string())
                .withGroupId("local"),
            Subscriptions.topics("local"))
        .run(node.system());

    assertThat(documented).hasSizeGreaterThan(10);
    eventually(() -> assertThat(exported.scrape()).contains(documented));
  }
}
