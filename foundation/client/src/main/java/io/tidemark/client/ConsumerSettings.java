package io.tidemark.client;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;
import io.tidemark.client.internal.consumer.ConsumerConfig;
import io.tidemark.client.internal.metrics.ClientMetrics.ConsumerLabels;
import io.tidemark.client.internal.metrics.ConsumerCounters;
import io.tidemark.client.internal.metrics.LabelledCounters.Lease;
import io.tidemark.common.IsolationLevel;
import io.tidemark.serialization.Deserializer;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Immutable settings for reading topics, either as a stream from {@link
 * io.tidemark.client.Consumer} or into a {@link Table}, the in-memory view of each key's latest
 * value.
 *
 * <p>The defaults come from {@code tidemark.consumer}, and each {@code with} method returns a
 * modified copy. An invalid value causes an {@link IllegalArgumentException} that names the setting
 * and its range, and null causes a {@link NullPointerException}.
 */
public final class ConsumerSettings<K, V> {
  /** Path of the settings in an actor system's configuration. */
  public static final String CONFIG_PATH = ConsumerConfig.CONFIG_PATH;

  /**
   * Where reading begins without a committed offset, and what happens if the next offset is missing
   * in the log.
   */
  public enum OffsetReset {
    /**
     * Begin at the oldest available record, and also continue there if unread records were deleted.
     */
    EARLIEST,
    /** Continue at the end of the partition, skipping the existing records. */
    LATEST,
    /**
     * Fail the stream with {@link NoOffsetForPartitionException}, {@link OffsetOutOfRangeException}
     * or {@link LogTruncationException}.
     */
    FAIL,
    /**
     * Begin at the oldest available record, but fail like {@link #FAIL} if the position is lost
     * later. This is the default. {@link TidemarkAdmin#acceptLostPositions} lets a group continue.
     */
    EARLIEST_THEN_FAIL
  }

  /** How to handle a record whose key or value cannot be deserialized. */
  public enum BadRecords {
    /** Fail the stream, unless its supervision strategy resumes. */
    STOP,
    /** Log the record and skip it. */
    SKIP,
    /** Write the record unchanged to the dead-letter topic, then skip it. */
    DEAD_LETTER
  }

  private final TidemarkClient client;
  private final Deserializer<K> keyDeserializer;
  private final Deserializer<V> valueDeserializer;
  private final Config config;
  private final Consumer<ConsumerEvent> listener;
  private final ConsumerConfig validated;
  private final OffsetReset offsetReset;
  private final BadRecords badRecords;

  private ConsumerSettings(
      TidemarkClient client,
      Deserializer<K> keyDeserializer,
      Deserializer<V> valueDeserializer,
      Config config,
      Consumer<ConsumerEvent> listener) {
    this.client = client;
    this.keyDeserializer = keyDeserializer;
    this.valueDeserializer = valueDeserializer;
    this.config = config;
    this.listener = listener;
    this.validated = ConsumerConfig.from(config);
    this.offsetReset =
        OffsetReset.valueOf(validated.offsetReset().toUpperCase(Locale.ROOT).replace('-', '_'));
    this.badRecords =
        BadRecords.valueOf(validated.badRecords().toUpperCase(Locale.ROOT).replace('-', '_'));
  }

  /**
   * Creates settings from {@code tidemark.consumer} in the configuration of the client's actor
   * system.
   */
  public static <K, V> ConsumerSettings<K, V> create(
      TidemarkClient client, Deserializer<K> keyDeserializer, Deserializer<V> valueDeserializer) {
    Config config = Objects.requireNonNull(client, "client").config().getConfig(CONFIG_PATH);
    return create(client, config, keyDeserializer, valueDeserializer);
  }

  /**
   * Creates settings from a configuration section of your own.
   *
   * @param config a section with all the keys of {@code tidemark.consumer}
   */
  public static <K, V> ConsumerSettings<K, V> create(
      TidemarkClient client,
      Config config,
      Deserializer<K> keyDeserializer,
      Deserializer<V> valueDeserializer) {
    Objects.requireNonNull(config, "config");
    Objects.requireNonNull(keyDeserializer, "keys");
    Objects.requireNonNull(valueDeserializer, "values");
    return new ConsumerSettings<>(client, keyDeserializer, valueDeserializer, config, event -> {});
  }

  private ConsumerSettings<K, V> with(String name, Object value) {
    Objects.requireNonNull(value, name);
    return new ConsumerSettings<>(
        client,
        keyDeserializer,
        valueDeserializer,
        config.withValue(name, ConfigValueFactory.fromAnyRef(value)),
        listener);
  }

  private ConsumerSettings<K, V> with(String name, Duration value) {
    return with(name, Objects.requireNonNull(value, name).toMillis() + " ms");
  }

  /**
   * Sets the consumer group, which is required for committing offsets and for subscribing to
   * topics. An empty string means no group.
   */
  public ConsumerSettings<K, V> withGroupId(String id) {
    return with("group-id", id);
  }

  /**
   * Reads from an in-sync replica in this rack if there is one (KIP-392).
   *
   * @param newRack the value of {@code tidemark.broker.rack} on these brokers; empty to read from
   *     the leader
   */
  public ConsumerSettings<K, V> withRack(String newRack) {
    return with("rack", newRack);
  }

  /**
   * Sets where reading starts if the group has no committed offset, or if the log no longer has the
   * next record. After an unclean leader election has replaced records, both {@code EARLIEST} and
   * {@code LATEST} continue at the first replaced record (KIP-320). The policy does not apply to a
   * consumer that you start at a {@link StartPosition.At}.
   */
  public ConsumerSettings<K, V> withOffsetReset(OffsetReset policy) {
    return with(
        "offset-reset",
        Objects.requireNonNull(policy, "offset-reset")
            .name()
            .toLowerCase(Locale.ROOT)
            .replace('_', '-'));
  }

  /**
   * Sets how to handle a record whose key or value cannot be deserialized. {@code DEAD_LETTER}
   * needs a topic, so call {@link #withDeadLetterTopic} to choose that policy.
   */
  public ConsumerSettings<K, V> withBadRecords(BadRecords policy) {
    return with(
        "bad-records",
        Objects.requireNonNull(policy, "bad-records")
            .name()
            .toLowerCase(Locale.ROOT)
            .replace('_', '-'));
  }

  /**
   * Writes records that cannot be deserialized unchanged to this topic. The headers {@code
   * tidemark.topic}, {@code .partition}, {@code .offset} and {@code .failure} contain their origin
   * and the reason. The stream continues after the record is written. {@link DeadLetters} writes
   * the records that your own code cannot process to the same topic.
   *
   * @param topic must exist
   */
  public ConsumerSettings<K, V> withDeadLetterTopic(String topic) {
    return with("dead-letter-topic", topic).withBadRecords(BadRecords.DEAD_LETTER);
  }

  /**
   * Sets the maximum size of one fetch from a partition, from 1 KiB to 1 GiB. A value above the
   * transport's maximum message size is reduced to fit.
   */
  public ConsumerSettings<K, V> withFetchMaxBytes(int bytes) {
    return with("fetch-max-bytes", bytes);
  }

  /**
   * Sets how many fetch responses per partition may be buffered ahead of the stream, from 1 to
   * 1,000.
   */
  public ConsumerSettings<K, V> withPrefetch(int fetches) {
    return with("prefetch", fetches);
  }

  /**
   * Sets the time between heartbeats to the group's coordinator, from 50 ms to half of the session
   * timeout. The consumer uses at most a quarter of the session timeout, and at most 10 seconds.
   */
  public ConsumerSettings<K, V> withHeartbeatInterval(Duration interval) {
    return with("heartbeat-interval", interval);
  }

  /**
   * Sets how long a member can go without a heartbeat before it loses its partitions, from 1 second
   * to 5 minutes.
   */
  public ConsumerSettings<K, V> withSessionTimeout(Duration timeout) {
    return with("session-timeout", timeout);
  }

  /**
   * Sets how long the consumer waits for emitted records to be committed before it gives up a
   * partition or shuts down, from zero to 1 hour.
   */
  public ConsumerSettings<K, V> withDrainTimeout(Duration timeout) {
    return with("drain-timeout", timeout);
  }

  /** Sets how long a commit is retried before it fails, from 1 second to 1 hour. */
  public ConsumerSettings<K, V> withCommitTimeout(Duration timeout) {
    return with("commit-timeout", timeout);
  }

  /**
   * Sets the listener for the consumer's events. The listener must be thread-safe, and the stream
   * fails if it throws. The affected partition waits for the listener to return, although a revoked
   * partition waits no longer than the drain timeout.
   */
  public ConsumerSettings<K, V> withListener(Consumer<ConsumerEvent> newListener) {
    return new ConsumerSettings<>(
        client,
        keyDeserializer,
        valueDeserializer,
        config,
        Objects.requireNonNull(newListener, "listener"));
  }

  /** Sets whether the consumer sees the records of open and aborted transactions. */
  public ConsumerSettings<K, V> withIsolationLevel(IsolationLevel level) {
    return with(
        "isolation-level",
        Objects.requireNonNull(level, "isolation-level").name().toLowerCase(Locale.ROOT));
  }

  /** Returns the values of these settings, which have been checked. */
  ConsumerConfig validated() {
    return validated;
  }

  /** Returns a lease on the metrics of this group in a topic. */
  Lease<ConsumerCounters> openCounters(String topic) {
    return client.metrics().consumers().open(new ConsumerLabels(validated.groupId(), topic));
  }

  TidemarkClient client() {
    return client;
  }

  Deserializer<K> keyDeserializer() {
    return keyDeserializer;
  }

  Deserializer<V> valueDeserializer() {
    return valueDeserializer;
  }

  Consumer<ConsumerEvent> listener() {
    return listener;
  }

  OffsetReset offsetReset() {
    return offsetReset;
  }

  BadRecords badRecords() {
    return badRecords;
  }

  /**
   * Returns the maximum size of one fetch. It is capped at the transport's frame size, because a
   * larger response would never arrive.
   */
  int fetchMaxBytes() {
    return Math.min(validated.fetchMaxBytes(), client.maxBatchBytes());
  }
}
