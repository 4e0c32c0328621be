package io.tidemark.client.internal.core.producer;

import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.internal.settings.SettingsReader;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/**
 * The settings that control how a producer batches records and retries produce requests.
 *
 * @param batchBytes the size at which a batch is ready to be sent. In a transaction, or while the
 *     maximum number of batches is in flight, a batch may grow to four times this size, but at most
 *     to 1 MiB. A larger record is sent alone
 * @param linger the longest time for which a record waits for others to share its batch
 * @param deliveryTimeout how long a record is retried before it fails
 * @param requestTimeout after this time without a response, a request counts as lost
 * @param retryBackoff the pause before a retry
 */
public record ProducerCoreSettings(
    Acks acks,
    int batchBytes,
    Duration linger,
    Compression compression,
    Duration deliveryTimeout,
    Duration requestTimeout,
    Duration retryBackoff) {

  public static ProducerCoreSettings from(SettingsReader reader, String path) {
    Duration deliveryTimeout =
        readDuration(reader, path + "delivery-timeout", Duration.ofMillis(1), Duration.ofDays(1));
    return new ProducerCoreSettings(
        readAcks(reader, path + "acks"),
        (int) reader.getBytes(path + "batch-size", 1 << 10, 1 << 20),
        readDuration(reader, path + "linger", Duration.ZERO, deliveryTimeout),
        Compression.valueOf(
            reader
                .getOneOf(path + "compression", List.of("none", "gzip", "snappy", "lz4", "zstd"))
                .toUpperCase(Locale.ROOT)),
        deliveryTimeout,
        readDuration(
            reader, path + "request-timeout", Duration.ofMillis(10), Duration.ofMinutes(5)),
        readDuration(reader, path + "retry-backoff", Duration.ofMillis(1), Duration.ofMinutes(1)));
  }

  private static Duration readDuration(
      SettingsReader reader, String path, Duration min, Duration max) {
    return Duration.ofMillis(reader.getMillis(path, min, max));
  }

  private static Acks readAcks(SettingsReader reader, String path) {
    return switch (reader.getOneOf(path, List.of("all", "1", "0"))) {
      case "0" -> Acks.NONE;
      case "1" -> Acks.LEADER;
      default -> Acks.ALL;
    };
  }
}
