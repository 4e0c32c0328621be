package io.tidemark.client;

import io.tidemark.common.ErrorCode;

/**
 * The producer's buffer is full of unacknowledged records, so this record was not sent. Send more
 * slowly, or use {@link Producer#flow}, which waits for space.
 *
 * <p>The error code is {@link ErrorCode#OVERLOADED}.
 */
public final class BufferExhaustedException extends ProducerException {
  BufferExhaustedException(String topic, int partition, long limit) {
    super(
        ErrorCode.OVERLOADED,
        topic,
        partition,
        false,
        ("the producer's buffer (tidemark.producer.buffer-memory, %s bytes) is full of unacknowledged"
                + " records; send more slowly, or increase it")
            .formatted(limit));
  }
}
