package io.tidemark.client;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;
import io.tidemark.client.internal.KeyValueSerialization;
import io.tidemark.client.internal.core.producer.ProducerCoreSettings;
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
 * Settings for producers. They come from {@code tidemark.producer} in the actor system's
 * configuration, and the {@code with} methods override them. Each method throws an {@link
 * IllegalArgumentException} with the setting, its value and the allowed values, or a {@link
 * NullPointerException} with the setting's name if the value is null.
 */
public final class ProducerSettings<K, V> {
  /** Path of the settings in an actor system's configuration. */
  public static final String CONFIG_PATH = ProducerConfig.CONFIG_PATH;

  private final TidemarkClient client;
  private final Serializer<K> keys;
  private final Serializer<V> values;
  private final Config config;
  private final ProducerConfig checked;

  private ProducerSettings(
      TidemarkClient client, Serializer<K> keys, Serializer<V> values, Config config) {
    this.client = client;
    this.keys = keys;
    this.values = values;
    this.config = config;
    this.checked = new ProducerConfig(config);
  }

  /** Reads {@code tidemark.producer} from the configuration of the client's actor system. */
  public static <K, V> ProducerSettings<K, V> create(
      TidemarkClient client, Serializer<K> keys, Serializer<V> values) {
    Config config = Objects.requireNonNull(client, "client").config().getConfig(CONFIG_PATH);
    return create(client, config, keys, values);
  }

  /**
   * @param config must contain all settings of {@code tidemark.producer}
   */
  public static <K, V> ProducerSettings<K, V> create(
      TidemarkClient client, Config config, Serializer<K> keys, Serializer<V> values) {
    Objects.requireNonNull(config, "config");
    Objects.requireNonNull(keys, "keys");
    Objects.requireNonNull(values, "values");
    return new ProducerSettings<>(client, keys, values, config);
  }

  /**
   * Applies the serializers to a record.
   *
   * @throws SerializationException if one of them fails
   * @throws ProducerException if the record exceeds {@code buffer-memory}
   */
  public ProducerRecord<ByteBuffer, ByteBuffer> serialize(ProducerRecord<K, V> record) {
    String topic = record.topic();
    int partition = record.partition();
    ByteBuffer key =
        KeyValueSerialization.serialize(RecordPart.KEY, keys(), topic, partition, record.key());
    ByteBuffer value =
        KeyValueSerialization.serialize(
            RecordPart.VALUE, values(), topic, partition, record.value());
    int bytes = RecordBatchBuilder.bytesOfOne(key, value, record.headers());
    if (bytes > bufferMemory()) {
      throw exceedsMemory(record, bytes);
    }
    return new ProducerRecord<>(topic, partition, record.timestamp(), key, value, record.headers());
  }

  ProducerException exceedsMemory(ProducerRecord<?, ?> record, long bytes) {
    return new ProducerException(
        ErrorCode.MESSAGE_TOO_LARGE,
        record.topic(),
        record.partition(),
        false,
        "the record needs %s bytes, but tidemark.producer.buffer-memory is only %s"
            .formatted(bytes, bufferMemory()));
  }

  /** The same settings for records that are already serialized. Their bytes are not copied. */
  public ProducerSettings<ByteBuffer, ByteBuffer> forBytes() {
    Serializer<ByteBuffer> shared = (topic, data) -> data.duplicate();
    return create(client, config, shared, shared);
  }

  private ProducerSettings<K, V> with(String name, Object value) {
    return create(
        client, config.withValue(name, ConfigValueFactory.fromAnyRef(value)), keys, values);
  }

  private ProducerSettings<K, V> with(String name, Duration value) {
    return with(name, Objects.requireNonNull(value, name).toMillis() + " ms");
  }

  /**
   * When a record counts as written. Only {@link Acks#ALL} protects records against the loss of a
   * node.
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
   * Collects records into batches of up to this size.
   *
   * @param bytes 1 KiB to 1 MiB; a larger record is sent alone
   */
  public ProducerSettings<K, V> withBatchSize(int bytes) {
    return with("batch-size", bytes);
  }

  /**
   * How long a record may wait for others to share its batch; from zero to the delivery timeout.
   */
  public ProducerSettings<K, V> withLinger(Duration linger) {
    return with("linger", linger);
  }

  /** Compression of whole batches. */
  public ProducerSettings<K, V> withCompression(Compression compression) {
    return with(
        "compression",
        Objects.requireNonNull(compression, "compression").name().toLowerCase(Locale.ROOT));
  }

  /**
   * Maximum memory for all unacknowledged records.
   *
   * @param bytes at least the batch size
   */
  public ProducerSettings<K, V> withBufferMemory(long bytes) {
    return with("buffer-memory", bytes);
  }

  /** How long a record is retried before it fails; 1 ms to 1 day. */
  public ProducerSettings<K, V> withDeliveryTimeout(Duration timeout) {
    return with("delivery-timeout", timeout);
  }

  /** After this time without an answer, a request counts as lost; 10 ms to 5 min. */
  public ProducerSettings<K, V> withRequestTimeout(Duration timeout) {
    return with("request-timeout", timeout);
  }

  /** The pause before a retry; 1 ms to 1 min. */
  public ProducerSettings<K, V> withRetryBackoff(Duration pause) {
    return with("retry-backoff", pause);
  }

  /** Maximum number of unacknowledged records of a stream; 1 to 1000000. */
  public ProducerSettings<K, V> withParallelism(int records) {
    return with("parallelism", records);
  }

  /**
   * Lets the producer write with {@link Producer#transact}, and in no other way. Creating it fences
   * all earlier producers with this id.
   *
   * @param id up to 249 characters; keep it across restarts, and give each running producer its own
   */
  public ProducerSettings<K, V> withTransactionalId(String id) {
    return with("transactional-id", Objects.requireNonNull(id, "transactional-id"));
  }

  /** The coordinator aborts a transaction that is open for longer; 100 ms to 15 min. */
  public ProducerSettings<K, V> withTransactionTimeout(Duration timeout) {
    return with("transaction-timeout", timeout);
  }

  /** How long {@link Transactional#flow} collects messages for one transaction; 1 ms to 1 min. */
  public ProducerSettings<K, V> withEosCommitInterval(Duration interval) {
    return with("eos-commit-interval", interval);
  }

  String transactionalId() {
    return checked.transactionalId();
  }

  int transactionTimeoutMs() {
    return checked.transactionTimeoutMs();
  }

  Duration commitInterval() {
    return checked.commitInterval();
  }

  TidemarkClient client() {
    return client;
  }

  Serializer<K> keys() {
    return keys;
  }

  Serializer<V> values() {
    return values;
  }

  ProducerCoreSettings core() {
    return checked.core();
  }

  long bufferMemory() {
    return checked.bufferMemory();
  }

  int parallelism() {
    return checked.parallelism();
  }
}
