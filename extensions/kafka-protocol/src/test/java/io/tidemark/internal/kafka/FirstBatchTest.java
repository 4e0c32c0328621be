package io.tidemark.internal.kafka;

import static io.tidemark.internal.kafka.ThreeBrokers.until;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's producer sends its second batch without waiting for the result of its first one. */
@Tag("long")
class FirstBatchTest {
  @RegisterExtension
  static final ThreeBrokers BROKERS = new ThreeBrokers("tidemark.kafka.auto-create-topics = off");

  @ParameterizedTest
  @ValueSource(strings = {"true", "false"})
  @Timeout(180)
  void records_sent_before_a_new_topic_has_leaders_are_written_in_order(String idempotence)
      throws Exception {
    BROKERS.kit();
    for (int round = 0; round < 3; round++) {
      String topic = ThreeBrokers.uniqueName();
      var producer =
          BROKERS.producer(
              "batch.size", "1", "retry.backoff.ms", "1", "enable.idempotence", idempotence);
      try {
        BROKERS.admin().createTopics(List.of(new NewTopic(topic, 20, (short) 3)));
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
          sent.add(producer.send(new ProducerRecord<>(topic, i % 20, null, "v")));
        }
        until(() -> sent.stream().allMatch(Future::isDone));
        for (int i = 0; i < sent.size(); i++) {
          assertEquals(i / 20, sent.get(i).get().offset());
        }
      } finally {
        producer.close(Duration.ZERO);
      }
    }
  }
}
