package io.tidemark.client;

/**
 * An element of {@link Consumer#committableSource}.
 *
 * @param record the record to process
 * @param committableOffset the offset to commit once the record has been processed
 */
public record CommittableMessage<K, V>(
    ConsumerRecord<K, V> record, CommittableOffset committableOffset) {}
