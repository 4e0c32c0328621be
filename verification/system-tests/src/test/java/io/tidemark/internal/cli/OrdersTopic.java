package io.tidemark.internal.cli;

import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.internal.cli.local.BlockingRequests;
import io.tidemark.processes.ForkedCluster;
import io.tidemark.serialization.Serializer;

/** A topic with some records, for the dashboard and the commands to show. */
final class OrdersTopic {
  static final String NAME = "orders";

  private OrdersTopic() {}

  static void create(ForkedCluster cluster) throws Exception {
    cluster.createTopic(NAME, 6);
    fill(cluster.client());
  }

  static void fill(TidemarkClient client) throws Exception {
    var producer =
        Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()));
    for (int i = 0; i < 9_000; i++) {
      producer.send(new ProducerRecord<>(NAME, "customer-" + i, "<b>" + i + "</b> cups of tea"));
    }
    BlockingRequests.await(producer.close());
  }
}
