package io.tidemark.bench.features;

import io.tidemark.bench.features.fixture.CheckedKafkaConsumer;
import io.tidemark.bench.features.fixture.KafkaServer;
import java.util.List;

/**
 * Kafka's producer sends one record at a time, to the partitions of a topic in turn. The operation
 * ends when a consumer of all those partitions has the record.
 */
final class KafkaOneRecord implements Feature {
  private static final int RECORDS_PER_TURN = 20;

  private final KafkaServer server;
  private final int partitions;
  private final String topic;
  private final CheckedKafkaConsumer consumer;
  private long sent;

  KafkaOneRecord(KafkaServer server, int partitions) throws Exception {
    this.server = server;
    this.partitions = partitions;
    this.topic = server.createTopic(partitions);
    // A partition's first record costs more than the later ones.
    server.fill(topic, partitions, 1);
    this.sent = partitions;
    this.consumer = server.consume(topic, partitions);
    consumer.receive(partitions);
  }

  @Override
  public double measure(Metric metric) throws Exception {
    // The consumer's fetch may have expired during the other side's turn.
    sendAndReceive(1);
    return metric.per(RECORDS_PER_TURN, () -> sendAndReceive(RECORDS_PER_TURN));
  }

  private void sendAndReceive(int records) {
    for (int i = 0; i < records; i++, sent++) {
      server.send(topic, (int) (sent % partitions), sent / partitions);
      consumer.receive(1);
    }
  }

  @Override
  public void cleanUp() throws Exception {
    consumer.close();
    server.deleteTopics(List.of(topic));
  }
}
