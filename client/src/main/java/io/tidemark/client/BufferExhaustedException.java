package io.tidemark.client;

import io.tidemark.common.ErrorCode;

/**
 * The producer's buffer is full of unacknowledged records, so this record was not sent. Send more
 * slowly, or use {@link Producer#flow}, which waits for space.
 */
public final class BufferExhaustedException extends ProducerException {
  BufferExhaustedException(String topic, int partition, long limit) {
    super(
        ErrorCode.REQUEST_TIMED_OUT,
        topic,
        partition,
        false,
        ("the producer's buffer (tidemark.producer.buffer-memory, %s bytes) is full of unacknowledged"
                + " records; send more slowly, or increase it")
            .formatted(limit));
  }
}
