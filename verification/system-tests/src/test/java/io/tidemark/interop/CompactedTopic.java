package io.tidemark.interop;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.processes.ForkedCluster;
import io.tidemark.processes.Polling;
import io.tidemark.serialization.Serializer;
import java.util.List;
import java.util.Map;

/** A log with removed offsets at its start, in its middle and at its end. */
final class CompactedTopic {
  /** The programs in {@code kafka/programs} use these sizes, too. */
  static final List<Integer> FETCH_BYTES = List.of(1, 1 << 20);

  private CompactedTopic() {}

  /** Returns the values that are left, in their order. */
  static List<String> create(ForkedCluster brokers, String topic) throws Exception {
    brokers.createTopic(topic, 1, Map.of("cleanup-policy", "compact", "delete.retention.ms", "0"));
    var settings =
        ProducerSettings.create(brokers.client(), Serializer.string(), Serializer.string());
    var producer = Producer.create(settings);
    for (int i = 1; i <= 30; i++) {
      await(producer.send(new ProducerRecord<>(topic, "key " + i % 10, String.valueOf(i))));
      await(producer.send(new ProducerRecord<>(topic, "deleted", "0")));
    }
    // Its producer's last batch stays, but without records.
    await(producer.send(new ProducerRecord<>(topic, "deleted", null)));
    await(producer.close());
    List<String> survivors = Numbers.from(21, 30);
    Polling.until(
        "the removal of the tombstone",
        () -> {
          brokers.compact(topic);
          return Kcat.read(brokers, topic, "-Z");
        },
        survivors::equals);
    return survivors;
  }
}
