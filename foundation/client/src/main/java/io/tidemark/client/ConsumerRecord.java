package io.tidemark.client;

import io.tidemark.common.Header;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A record that was read from a partition.
 *
 * @param topic the topic's name
 * @param partition the partition number, starting at 0
 * @param offset the record's position in the partition, starting at 0
 * @param nextOffset the offset at which to resume after this record. It is {@code offset + 1}, or
 *     higher if transaction markers, aborted records or removed offsets follow in the same fetch
 *     (KIP-1094)
 * @param leaderEpoch the leader epoch in which the record was written
 * @param timestamp the record's time in milliseconds since the epoch
 * @param key the key, or null if the record has none
 * @param value the value, or null if the record has none, as in a tombstone
 * @param headers the headers in the order in which they were written, possibly empty
 * @param topicId distinguishes the topic from earlier and later topics of the same name. It is null
 *     only in records that an application has constructed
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

  /** Creates a record without a topic ID, for testing code that processes records. */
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

  /** Returns the {@link #timestamp} as an instant. */
  public Instant time() {
    return Instant.ofEpochMilli(timestamp);
  }

  /**
   * Returns the last header with this name, if there is one. Its value is a view of its own, so
   * reading it does not affect other readers.
   */
  public Optional<Header> lastHeader(String name) {
    return RecordHeaders.last(headers, name);
  }

  /**
   * Returns the position at which to resume after this record. Store it instead of the offset,
   * because it lets the consumer notice that the topic was created again or its log has diverged.
   */
  public StartPosition.At nextPosition() {
    return new StartPosition.At(nextOffset, leaderEpoch, topicId);
  }
}
