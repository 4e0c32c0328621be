package io.tidemark.client;

import io.tidemark.common.Header;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A committed record.
 *
 * @param nextOffset where to continue after this record. It is {@code offset + 1}, or higher if
 *     markers or aborted records follow in the same fetch (KIP-1094)
 * @param leaderEpoch the leader epoch in which the record was written
 * @param timestamp milliseconds since the epoch
 * @param key null for none
 * @param value null for none
 */
public record ConsumerRecord<K, V>(
    String topic,
    int partition,
    long offset,
    long nextOffset,
    int leaderEpoch,
    long timestamp,
    @Nullable K key,
    @Nullable V value,
    List<Header> headers) {}
