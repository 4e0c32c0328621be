package io.tidemark.client;

import io.tidemark.common.Header;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A committed record.
 *
 * @param nextOffset where to continue after this record. It is {@code offset + 1}, or higher if
 *     markers, aborted records or removed offsets follow in the same fetch (KIP-1094)
 * @param leaderEpoch the leader epoch in which the record was written
 * @param timestamp milliseconds since the epoch
 * @param key null for none
 * @param value null for none
 * @param topicId tells this topic from earlier and later ones with its name; null only in records
 *     that an application has made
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
    List<Header> headers,
    @Nullable UUID topicId) {

  /** Without a topic ID, for tests. */
  public ConsumerRecord(
      String topic,
      int partition,
      long offset,
      long nextOffset,
      int leaderEpoch,
      long timestamp,
      @Nullable K key,
      @Nullable V value,
      List<Header> headers) {
    this(topic, partition, offset, nextOffset, leaderEpoch, timestamp, key, value, headers, null);
  }
}
