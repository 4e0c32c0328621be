package io.tidemark.internal.record;

import io.tidemark.common.Header;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * One record of a batch. The buffers are read-only views. They stay valid until the batch's bytes
 * are overwritten.
 *
 * @param offset its offset in the log
 * @param timestamp the producer's timestamp, or the leader's if the topic uses log append time, in
 *     milliseconds since the epoch
 * @param key null when absent, which is not the same as empty
 * @param value null when absent (a tombstone), which is not the same as empty
 * @param headers in the order in which the producer added them; never null
 */
@SuppressWarnings("JavaLangClash") // Kafka's name.
public record Record(
    long offset, long timestamp, ByteBuffer key, ByteBuffer value, List<Header> headers) {}
