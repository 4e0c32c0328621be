package io.tidemark.client;

/**
 * The position of a written record.
 *
 * @param offset −1 with acks=0, because the broker does not return it
 */
public record RecordMetadata(String topic, int partition, long offset) {}
