package io.tidemark.bench.features;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.features.fixture.EmbeddedNodes;
import io.tidemark.bench.features.fixture.Records;
import io.tidemark.client.Producer;
import java.time.Duration;
import java.util.Optional;

/**
 * A running producer writes one record to each partition of a topic that has just been created. If
 * that takes longer with the default backoff than with a short one, the producer waits needlessly.
 */
final class FirstRecord implements Feature {
  private final EmbeddedNodes nodes;
  private final int partitions;
  private final Producer<String, String> producer;

  /** An empty backoff selects the producer's default. */
  FirstRecord(EmbeddedNodes nodes, int partitions, Optional<Duration> retryBackoff) {
    this.nodes = nodes;
    this.partitions = partitions;
    var settings = Records.producerSettings(nodes.first()).withLinger(Duration.ZERO);
    this.producer = Producer.create(retryBackoff.map(settings::withRetryBackoff).orElse(settings));
  }

  @Override
  public double measure(Metric metric) throws Exception {
    String topic = nodes.createTopic(partitions);
    double cost = metric.per(1, () -> Records.sendToEachPartition(producer, topic, partitions, 0));
    nodes.deleteTopic(topic);
    return cost;
  }

  @Override
  public void cleanUp() throws Exception {
    await(producer.close());
  }
}
