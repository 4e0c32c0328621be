package io.tidemark.client;

import akka.annotation.ApiMayChange;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;
import io.tidemark.client.internal.KeyValueSerialization;
import io.tidemark.client.internal.producer.ProducerConfig;
import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.serialization.RecordPart;
import io.tidemark.serialization.SerializationException;
import io.tidemark.serialization.Serializer;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;

/**
 * Immutable settings for a {@link Producer}.
 *
 * <p>The defaults come from {@code tidemark.producer}, and each {@code with} method returns a
 * modified copy. An invalid value causes an {@link IllegalArgumentException} that names the setting
 * and its range, and null causes a {@link NullPointerException}.
 */
public final class ProducerSettings<K, V> {
  /** Path of the settings in an actor system's configuration. */
  public static final String CONFIG_PATH = ProducerConfig.CONFIG_PATH;

  private final TidemarkClient client;
  private final Serializer<K> keySerializer;
  private final Serializer<V> valueSerializer;
  private final Config config;
  private final ProducerConfig validated;

  private ProducerSettings(
      TidemarkClient client,
      Serializer<K> keySerializer,
      Serializer<V> valueSerializer,
      Config config) {
    this.client = client;
    this.keySerializer = keySerializer;
    this.valueSerializer = valueSerializer;
    this.config = config;
    this.validated = ProducerConfig.from(config);
  }

  /**
   * Creates settings from {@code tidemark.producer} in the configuration of the client's actor
   * system.
   */
  public static <K, V> ProducerSettings<K, V> create(
      TidemarkClient client, Serializer<K> keySerializer, Serializer<V> valueSerializer) {
    Config config = Objects.requireNonNull(client, "client").config().getConfig(CONFIG_PATH);
    return create(client, config, keySerializer, valueSerializer);
  }

  /**
   * Creates settings from a configuration section of your own.
   *
   * @param config a section with all the keys of {@code tidemark.producer}
   */
  public static <K, V> ProducerSettings<K, V> create(
      TidemarkClient client,
      Config config,
      Serializer<K> keySerializer,
      Serializer<V> valueSerializer) {
    Objects.requireNonNull(config, "config");
    Objects.requireNonNull(keySerializer, "keys");
    Objects.requireNonNull(valueSerializer, "values");
    return new ProducerSettings<>(client, keySerializer, valueSerializer, config);
  }

  /**
   * Applies the serializers to a record.
   *
   * @throws SerializationException if one of them fails
   * @throws ProducerException if the record exceeds {@code buffer-memory}
   */
  @ApiMayChange
  public ProducerRecord<ByteBuffer, ByteBuffer> serialize(ProducerRecord<K, V> record) {
    String topic = record.topic();
    int partition = record.partition();
    ByteBuffer key =
        KeyValueSerialization.serialize(
            RecordPart.KEY, keySerializer(), topic, partition, record.key());
    ByteBuffer value =
        KeyValueSerialization.serialize(
            RecordPart.VALUE, valueSerializer(), topic, partition, record.value());
    int bytes = RecordBatchBuilder.maxBytesForRecord(key, value, record.headers());
    if (bytes > validated.bufferMemory()) {
      throw recordTooLargeException(record, bytes);
    }
    return new ProducerRecord<>(topic, partition, record.timestamp(), key, value, record.headers());
  }

  ProducerException recordTooLargeException(ProducerRecord<?, ?> record, long bytes) {
    return new ProducerException(
        ErrorCode.MESSAGE_TOO_LARGE,
        record.topic(),
        record.partition(),
        false,
        "the record needs %s bytes, but tidemark.producer.buffer-memory is only %s"
            .formatted(bytes, validated.bufferMemory()));
  }

  /**
   * Returns the same settings for records that are already serialized. Their buffers are not
   * copied, so they must not be modified after sending.
   */
  @ApiMayChange
  public ProducerSettings<ByteBuffer, ByteBuffer> forBytes() {
    Serializer<ByteBuffer> shared = (topic, data) -> data.duplicate();
    return create(client, config, shared, shared);
  }

  private ProducerSettings<K, V> with(String name, Object value) {
    return create(
        client,
        config.withValue(name, ConfigValueFactory.fromAnyRef(value)),
        keySerializer,
        valueSerializer);
  }

  private ProducerSettings<K, V> with(String name, Duration value) {
    return with(name, Objects.requireNonNull(value, name).toMillis() + " ms");
  }

  /**
   * Sets when a record counts as written. Only {@link Acks#ALL} protects acknowledged records
   * against the loss of a node.
   */
  public ProducerSettings<K, V> withAcks(Acks acks) {
    return with(
        "acks",
        switch (Objects.requireNonNull(acks, "acks: null; allowed: ALL, LEADER, NONE")) {
          case ALL -> "all";
          case LEADER -> "1";
          case NONE -> "0";
        });
  }

  /**
   * Sets the size at which a batch counts as full, from 1 KiB to 1 MiB. In a transaction, or while
   * the maximum number of batches is in flight, a batch may grow to four times this size, but at
   * most to 1 MiB. A larger record is sent in a batch of its own.
   */
  public ProducerSettings<K, V> withBatchSize(int bytes) {
    return with("batch-size", bytes);
  }

  /**
   * Sets how long a record may wait for others to join its batch, from zero to the delivery
   * timeout.
   */
  public ProducerSettings<K, V> withLinger(Duration linger) {
    return with("linger", linger);
  }

  /** Sets the algorithm with which each batch is compressed. */
  public ProducerSettings<K, V> withCompression(Compression compression) {
    return with(
        "compression",
        Objects.requireNonNull(compression, "compression").name().toLowerCase(Locale.ROOT));
  }

  /** Sets the memory for all unacknowledged records, from the batch size to 1 TiB. */
  public ProducerSettings<K, V> withBufferMemory(long bytes) {
    return with("buffer-memory", bytes);
  }

  /** Sets how long a record is retried before it fails, from 1 ms to 1 day. */
  public ProducerSettings<K, V> withDeliveryTimeout(Duration timeout) {
    return with("delivery-timeout", timeout);
  }

  /**
   * Sets how long the producer waits for a response before it regards a request as lost, from 10 ms
   * to 5 minutes.
   */
  public ProducerSettings<K, V> withRequestTimeout(Duration timeout) {
    return with("request-timeout", timeout);
  }

  /** Sets the pause before a retry, from 1 ms to 1 minute. */
  public ProducerSettings<K, V> withRetryBackoff(Duration pause) {
    return with("retry-backoff", pause);
  }

  /** Sets how many records of a stream may be unacknowledged at a time, from 1 to 1,000,000. */
  public ProducerSettings<K, V> withParallelism(int records) {
    return with("parallelism", records);
  }

  /**
   * Makes the producer transactional, which requires {@link Acks#ALL}. Such a producer can write
   * only within {@link Producer#transact}, and creating it fences all earlier producers with the
   * same ID.
   *
   * @param id up to 249 characters. Keep the ID across restarts, and give each running producer a
   *     different ID
   */
  public ProducerSettings<K, V> withTransactionalId(String id) {
    return with("transactional-id", Objects.requireNonNull(id, "transactional-id"));
  }

  /**
   * Sets how long a transaction may stay open before the coordinator aborts it, from 100 ms to 15
   * minutes.
   */
  public ProducerSettings<K, V> withTransactionTimeout(Duration timeout) {
    return with("transaction-timeout", timeout);
  }

  /**
   * Sets how long {@link Transactional#flow} collects messages for one transaction, from 1 ms to 1
   * minute.
   */
  public ProducerSettings<K, V> withEosCommitInterval(Duration interval) {
    return with("eos-commit-interval", interval);
  }

  /** Returns the values of these settings, which have been checked. */
  ProducerConfig validated() {
    return validated;
  }

  TidemarkClient client() {
    return client;
  }

  Serializer<K> keySerializer() {
    return keySerializer;
  }

  Serializer<V> valueSerializer() {
    return valueSerializer;
  }
}
