package io.tidemark.internal.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Kafka's clients under byte quotas that one record of 500 kB exhausts for over eight minutes. */
@Tag("long")
@Timeout(120)
class QuotaClientTest {
  private static final int PORT = FreePorts.find(1).get(0);
  private static final String LARGE = "x".repeat(500_000);

  @RegisterExtension
  static final TidemarkTestKit KIT =
      TidemarkTestKit.singleNode().withSettings("tidemark.kafka.port = " + PORT);

  /** Sets one quota for all users, and removes the other. */
  private static void limitOnly(String quota) throws Exception {
    var everybody = new ClientQuotaEntity(Collections.singletonMap(ClientQuotaEntity.USER, null));
    var changes =
        List.of("producer_byte_rate", "consumer_byte_rate").stream()
            .map(it -> new ClientQuotaAlteration.Op(it, it.equals(quota) ? 1_000.0 : null))
            .toList();
    try (var admin = Clients.admin(PORT)) {
      admin.alterClientQuotas(List.of(new ClientQuotaAlteration(everybody, changes))).all().get();
    }
  }

  private static double valueOf(String name, Map<MetricName, ? extends Metric> metrics) {
    return metrics.values().stream()
        .filter(it -> it.metricName().name().equals(name))
        .mapToDouble(it -> (Double) it.metricValue())
        .max()
        .orElseThrow();
  }

  @Test
  void an_exhausted_read_quota_is_reported_and_delays_neither_commits_nor_writes()
      throws Exception {
    limitOnly("consumer_byte_rate");
    KIT.createTopic("read", 1);
    var consumer = Clients.consumer(PORT, "group.id", "read", "auto.offset.reset", "earliest");
    try (var producer = Clients.producer(PORT)) {
      producer.send(new ProducerRecord<>("read", LARGE)).get();
      producer.send(new ProducerRecord<>("read", LARGE)).get();
      consumer.subscribe(List.of("read"));

      assertThat(ThreeBrokers.pollValues(consumer, 1)).hasSize(1);

      for (int i = 0; i < 3; i++) {
        consumer.commitSync(Duration.ofMinutes(1));
        producer.send(new ProducerRecord<>("read", "small")).get(1, TimeUnit.MINUTES);
      }
      assertThat(valueOf("fetch-throttle-time-max", consumer.metrics())).isGreaterThan(400_000);
    } finally {
      consumer.close(CloseOptions.timeout(Duration.ZERO));
    }
  }

  @Test
  void an_exhausted_write_quota_is_reported_and_delays_writes_but_no_consumer() throws Exception {
    limitOnly("producer_byte_rate");
    KIT.createTopic("written", 1);
    var producer = Clients.producer(PORT);
    try (var consumer =
        Clients.consumer(PORT, "group.id", "written", "auto.offset.reset", "earliest")) {
      producer.send(new ProducerRecord<>("written", LARGE)).get();
      var delayed = producer.send(new ProducerRecord<>("written", "small"));
      consumer.subscribe(List.of("written"));

      assertThat(ThreeBrokers.pollValues(consumer, 1)).hasSize(1);

      consumer.commitSync(Duration.ofMinutes(1));
      assertThat(delayed).isNotDone();
      assertThat(valueOf("produce-throttle-time-max", producer.metrics())).isGreaterThan(400_000);
    } finally {
      producer.close(Duration.ZERO);
    }
  }

  @Test
  void a_fetch_that_ignores_the_throttle_time_waits_until_the_quota_is_removed() throws Exception {
    limitOnly("consumer_byte_rate");
    KIT.createTopic("ignored", 1);
    try (var producer = Clients.producer(PORT);
        var connection = new WireConnection(new Node(1, "127.0.0.1", PORT));
        var executor = Executors.newSingleThreadExecutor()) {
      producer.send(new ProducerRecord<>("ignored", LARGE)).get();
      var partition = new FetchRequestData.FetchPartition().setPartitionMaxBytes(1 << 20);
      var topic = new FetchRequestData.FetchTopic().setTopic("ignored");
      var fetch =
          new FetchRequestData().setTopics(List.of(topic.setPartitions(List.of(partition))));
      FetchResponseData first = connection.send(fetch, 11);

      Future<FetchResponseData> second = executor.submit(() -> connection.send(fetch, 11));
      producer.send(new ProducerRecord<>("ignored", "small")).get();
      assertThat(second).isNotDone();
      limitOnly("producer_byte_rate");

      assertThat(first.throttleTimeMs()).isGreaterThan(400_000);
      assertThat(second.get().throttleTimeMs()).isZero();
    }
  }
}
