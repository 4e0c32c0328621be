package io.tidemark.bench.features;

import io.tidemark.bench.features.fixture.KafkaServer;
import java.util.List;
import java.util.stream.Stream;

/**
 * Kafka's admin client creates many topics with one request, and deletes them with another. The
 * operation is one of the two requests. Both servers finish some of the work after their response,
 * so the check of the result also keeps that work out of the next measurement.
 */
record KafkaTopicChanges(KafkaServer server, int count, Change measured) implements Feature {
  enum Change {
    CREATE,
    DELETE
  }

  @Override
  public double measure(Metric metric) throws Exception {
    List<String> topics = Stream.generate(server::newTopicName).limit(count).toList();
    double creating = metric.per(1, () -> server.createTopics(topics, 1));
    server.awaitLeaders(topics, 1);
    double deleting = metric.per(1, () -> server.deleteTopics(topics));
    server.awaitDeleted(topics);
    return measured == Change.CREATE ? creating : deleting;
  }
}
