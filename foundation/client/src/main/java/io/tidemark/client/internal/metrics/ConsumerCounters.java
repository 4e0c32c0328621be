package io.tidemark.client.internal.metrics;

import java.util.concurrent.atomic.LongAdder;

/**
 * Counts what the consumers of a group have read from a topic.
 *
 * @param records the records that were read, including those that were skipped or dead-lettered
 * @param bytes the size of the fetched batches, before decompression
 * @param skipped the bad records that were dropped without a dead letter
 * @param deadLetters the records whose copy a dead-letter topic has acknowledged
 */
public record ConsumerCounters(
    LongAdder records, LongAdder bytes, LongAdder skipped, LongAdder deadLetters) {
  ConsumerCounters() {
    this(new LongAdder(), new LongAdder(), new LongAdder(), new LongAdder());
  }
}
