package io.tidemark.client;

/** A record with the offset to commit after it is processed. */
public record CommittableMessage<K, V>(
    ConsumerRecord<K, V> record, CommittableOffset committableOffset) {}
