package io.tidemark.client;

import io.tidemark.common.Header;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A record for a {@link Producer} to write.
 *
 * @param topic the topic's name
 * @param partition the partition number, starting at 0, or {@link #ANY_PARTITION}
 * @param timestamp the record's time in milliseconds since the epoch, or {@link #SEND_TIME}
 * @param key the key, or null for a record without a key
 * @param value the value, or null for a tombstone, which deletes the key from a compacted topic
 * @param headers the headers, possibly empty
 */
public record ProducerRecord<K, V>(
    String topic,
    int partition,
    long timestamp,
    @Nullable K key,
    @Nullable V value,
    List<Header> headers) {

  /** Lets the producer choose the partition, by the hash of the key if the record has one. */
  public static final int ANY_PARTITION = -1;

  /**
   * Lets the producer use the time of sending as the timestamp. On a node, this is the cluster's
   * time.
   */
  public static final long SEND_TIME = -1;

  private static final Instant MAX_TIME = Instant.ofEpochMilli(Long.MAX_VALUE);

  /**
   * Creates a record with a copy of the list of headers.
   *
   * @throws IllegalArgumentException if the partition or the timestamp is below -1
   */
  public ProducerRecord {
    Objects.requireNonNull(topic, "topic");
    headers = List.copyOf(headers);
    if (partition < ANY_PARTITION) {
      throw new IllegalArgumentException("partition = " + partition + "; allowed: from 0, or -1");
    }
    if (timestamp < SEND_TIME) {
      throw new IllegalArgumentException("timestamp = " + timestamp + "; allowed: from 0, or -1");
    }
  }

  /**
   * Creates a record without a key, which may go to any partition and is stamped when it is sent.
   */
  public ProducerRecord(String topic, @Nullable V value) {
    this(topic, ANY_PARTITION, null, value);
  }

  /** Creates a record that is partitioned by its key and stamped when it is sent. */
  public ProducerRecord(String topic, @Nullable K key, @Nullable V value) {
    this(topic, ANY_PARTITION, key, value);
  }

  /** Creates a record for a specific partition that is stamped when it is sent. */
  public ProducerRecord(String topic, int partition, @Nullable K key, @Nullable V value) {
    this(topic, partition, SEND_TIME, key, value, List.of());
  }

  /** Returns a copy with an additional header at the end. */
  public ProducerRecord<K, V> withHeader(String name, @Nullable ByteBuffer content) {
    List<Header> more = new ArrayList<>(headers);
    more.add(new Header(name, content));
    return new ProducerRecord<>(topic, partition, timestamp, key, value, more);
  }

  /** Returns the last header with this name, if there is one, with its own view of the value. */
  public Optional<Header> lastHeader(String name) {
    return RecordHeaders.last(headers, name);
  }

  /** Returns the {@link #timestamp} as an instant, or nothing for {@link #SEND_TIME}. */
  public Optional<Instant> time() {
    return timestamp == SEND_TIME ? Optional.empty() : Optional.of(Instant.ofEpochMilli(timestamp));
  }

  /**
   * Returns a copy with this timestamp, rounded down to a millisecond.
   *
   * @throws IllegalArgumentException if the time is before 1970, or too late for a timestamp
   */
  public ProducerRecord<K, V> withTime(Instant time) {
    // The last millisecond of 1969 would otherwise mean SEND_TIME.
    if (time.isBefore(Instant.EPOCH) || time.isAfter(MAX_TIME)) {
      throw new IllegalArgumentException(
          "time = %s; allowed: %s to %s".formatted(time, Instant.EPOCH, MAX_TIME));
    }
    return new ProducerRecord<>(topic, partition, time.toEpochMilli(), key, value, headers);
  }

  /** Rejects null where it is passed, because a stream would otherwise fail far from the cause. */
  static void requirePresent(@Nullable ProducerRecord<?, ?> record) {
    Objects.requireNonNull(
        record,
        "the record is null. To write nothing for a stream's message, use ProducerMessage.passThrough. To delete a key, send a record whose value is null");
  }

  /** Returns an unmodifiable copy, after checking that no record is null. */
  static <K, V> List<ProducerRecord<K, V>> copyOfAll(Collection<ProducerRecord<K, V>> records) {
    Objects.requireNonNull(records, "the list of records is null; pass an empty list instead");
    records.forEach(ProducerRecord::requirePresent);
    return List.copyOf(records);
  }
}
