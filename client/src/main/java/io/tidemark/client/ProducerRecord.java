package io.tidemark.client;

import io.tidemark.common.Header;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A record to write.
 *
 * @param partition −1 to let the producer choose: by the key's hash, or any partition for a record
 *     without a key
 * @param timestamp milliseconds since the epoch; constructors without this parameter use {@link
 *     #SEND_TIME}
 * @param key null for none
 * @param value null for none
 */
public record ProducerRecord<K, V>(
    String topic,
    int partition,
    long timestamp,
    @Nullable K key,
    @Nullable V value,
    List<Header> headers) {

  /** As {@link #partition}: the producer chooses the partition. */
  public static final int ANY_PARTITION = -1;

  /** As {@link #timestamp}: the time of the send. On a node, that is the cluster's time. */
  public static final long SEND_TIME = -1;

  /**
   * @throws IllegalArgumentException for a partition or a timestamp below −1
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

  public ProducerRecord(String topic, @Nullable V value) {
    this(topic, ANY_PARTITION, null, value);
  }

  public ProducerRecord(String topic, @Nullable K key, @Nullable V value) {
    this(topic, ANY_PARTITION, key, value);
  }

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
