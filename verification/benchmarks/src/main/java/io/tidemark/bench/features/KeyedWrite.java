package io.tidemark.bench.features;

import static io.tidemark.bench.features.fixture.Checks.expect;
import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.features.fixture.EmbeddedNodes;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.SendCallback;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;

/**
 * A producer writes small records with different keys, which spread over all partitions of a topic.
 * The more partitions there are, the fewer records share a batch and its fixed cost. One operation
 * is one record, including its replication.
 */
final class KeyedWrite implements Feature {
  private static final int MAX_UNACKNOWLEDGED = 20_000;
  private static final int RECORDS_PER_PARTITION = 400;
  private static final String VALUE = "v".repeat(100);

  private final EmbeddedNodes nodes;
  private final String topic;
  private final int records;

  /** For each partition, the offset after its last acknowledged record. */
  private final AtomicLongArray endOffsets;

  private long sent;

  /**
   * Creates the topic.
   *
   * @param size the number of partitions on the larger side of the comparison, which sets how many
   *     records both sides write
   */
  KeyedWrite(EmbeddedNodes nodes, int partitions, int size) throws Exception {
    this.nodes = nodes;
    this.topic = nodes.createTopic(partitions);
    this.records = RECORDS_PER_PARTITION * size;
    this.endOffsets = new AtomicLongArray(partitions);
  }

  @Override
  public double measure(Metric metric) throws Exception {
    double cost = metric.per(records, this::write);
    long stored = IntStream.range(0, endOffsets.length()).mapToLong(endOffsets::get).sum();
    expect("the number of stored records", sent, stored);
    return cost;
  }

  private void write() throws Exception {
    Semaphore unacknowledged = new Semaphore(MAX_UNACKNOWLEDGED);
    SendCallback callback =
        (metadata, failure) -> {
          if (metadata != null) {
            endOffsets.set(metadata.partition(), metadata.offset() + 1);
          }
          unacknowledged.release();
        };
    for (int i = 0; i < records; i++) {
      unacknowledged.acquire();
      nodes.producer().send(new ProducerRecord<>(topic, "k" + sent++, VALUE), callback);
    }
    await(nodes.producer().flush());
    unacknowledged.acquire(MAX_UNACKNOWLEDGED);
  }

  @Override
  public void cleanUp() throws Exception {
    nodes.deleteTopic(topic);
  }
}
