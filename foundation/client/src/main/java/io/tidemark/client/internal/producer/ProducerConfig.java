package io.tidemark.client.internal.producer;

import com.typesafe.config.Config;
import io.tidemark.client.internal.core.producer.ProducerCoreSettings;
import io.tidemark.common.Acks;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.settings.SettingsReader;
import java.time.Duration;

/**
 * The validated settings under {@code tidemark.producer}. Unlike the public {@code
 * ProducerSettings}, they can be read and checked before a client exists.
 */
public record ProducerConfig(
    ProducerCoreSettings core,
    long bufferMemory,
    int parallelism,
    String transactionalId,
    int transactionTimeoutMs,
    Duration commitInterval) {
  public static final String CONFIG_PATH = "tidemark.producer";

  private static final String PATH = CONFIG_PATH + ".";

  /**
   * Reads and validates a producer's settings.
   *
   * @param config the settings below {@link #CONFIG_PATH}
   * @throws IllegalArgumentException when a setting is wrong
   */
  public static ProducerConfig from(Config config) {
    SettingsReader reader = new SettingsReader(config.atPath(CONFIG_PATH));
    ProducerCoreSettings core = ProducerCoreSettings.from(reader, PATH);
    long bufferMemory = reader.getBytes(PATH + "buffer-memory", core.batchBytes(), 1L << 40);
    int parallelism = reader.getInt(PATH + "parallelism", 1, 1_000_000);
    String transactionalId = reader.getString(PATH + "transactional-id");
    int transactionTimeoutMs =
        (int)
            reader.getMillis(
                PATH + "transaction-timeout", Duration.ofMillis(100), Duration.ofMinutes(15));
    Duration commitInterval =
        Duration.ofMillis(
            reader.getMillis(
                PATH + "eos-commit-interval", Duration.ofMillis(1), Duration.ofMinutes(1)));
    if (transactionalId.length() > TransactionalProducer.MAX_ID_LENGTH) {
      throw new IllegalArgumentException(
          PATH
              + "transactional-id has %s characters; allowed: up to %s"
                  .formatted(transactionalId.length(), TransactionalProducer.MAX_ID_LENGTH));
    }
    if (!transactionalId.isEmpty() && core.acks() != Acks.ALL) {
      throw new IllegalArgumentException(
          PATH + "transactional-id is set, so acks must be all, and not " + core.acks());
    }
    return new ProducerConfig(
        core, bufferMemory, parallelism, transactionalId, transactionTimeoutMs, commitInterval);
  }
}
