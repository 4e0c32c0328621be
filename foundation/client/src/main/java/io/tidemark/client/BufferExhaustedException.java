package io.tidemark.client;

import io.tidemark.common.ErrorCode;

/**
 * The producer's buffer, or the share of it that the record's partition, topic or leader may use,
 * is full of unacknowledged records, so this record was not sent. Send more slowly, or use {@link
 * Producer#flow}, which waits for space.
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
        ("the producer's buffer (tidemark.producer.buffer-memory, %s bytes) or this destination's share of it is full of unacknowledged"
                + " records; check that the topic exists and its leaders respond, send more slowly, or increase the buffer")
            .formatted(limit));
  }
}
