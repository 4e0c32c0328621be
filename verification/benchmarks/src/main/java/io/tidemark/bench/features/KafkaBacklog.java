package io.tidemark.bench.features;

import io.tidemark.bench.features.fixture.CheckedKafkaConsumer;
import io.tidemark.bench.features.fixture.KafkaServer;
import java.util.List;

/**
 * Kafka's consumer reads a partition from its beginning, and verifies the checksums as it does by
 * default. One operation is one record.
 */
final class KafkaBacklog implements Feature {
  private final KafkaServer server;
  private final int records;
  private final String topic;

  KafkaBacklog(KafkaServer server, int records) throws Exception {
    this.server = server;
    this.records = records;
    this.topic = server.createTopic(1);
    server.fill(topic, 1, records);
  }

  @Override
  public double measure(Metric metric) throws Exception {
    // A consumer that had read before would first wait for its last fetch, which found no records.
    try (CheckedKafkaConsumer consumer = server.consume(topic, 1)) {
      return metric.per(records, () -> consumer.receive(records));
    }
  }

  @Override
  public void cleanUp() throws Exception {
    server.deleteTopics(List.of(topic));
  }
}
