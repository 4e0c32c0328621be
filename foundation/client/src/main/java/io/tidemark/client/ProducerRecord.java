package io.tidemark.client;

import io.tidemark.common.Header;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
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
}
