package io.tidemark.internal.cli;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.serialization.Serializer;
import java.util.Map;

/** Gives the tests of the dashboard records, and consumer groups with a chosen lag. */
record DashboardData(TidemarkClient client) {
  /** Appends records to partition 0 of the topic. */
  void write(String topic, int records) throws Exception {
    var producer =
        Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()));
    for (int i = 0; i < records; i++) {
      producer.send(new ProducerRecord<>(topic, 0, "customer-" + i, i + " cups of tea"));
    }
    await(producer.close());
  }

  /** Sets the group's committed offset in partition 0 of the topic. */
  void commit(String group, String topic, long offset) throws Exception {
    await(client.admin().setGroupOffsets(group, Map.of(new TopicPartition(topic, 0), offset)));
  }
}
