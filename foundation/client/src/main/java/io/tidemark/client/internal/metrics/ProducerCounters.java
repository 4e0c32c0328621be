package io.tidemark.client.internal.metrics;

import java.util.concurrent.atomic.LongAdder;

/**
 * Counts what producers have written to a topic.
 *
 * @param records the acknowledged records
 * @param bytes the size of the acknowledged batches, after compression
 */
public record ProducerCounters(LongAdder records, LongAdder bytes) {
  ProducerCounters() {
    this(new LongAdder(), new LongAdder());
  }
}
