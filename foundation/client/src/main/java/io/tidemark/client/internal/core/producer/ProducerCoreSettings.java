package io.tidemark.client.internal.core.producer;

import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.internal.settings.SettingsReader;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The settings that control how a producer batches records and retries produce requests.
 *
 * @param batchBytes the size at which a batch is ready to be sent. In a transaction, or while the
 *     maximum number of batches is in flight, a batch may grow to four times this size, but at most
 *     to 1 MiB. A larger record is sent alone
 * @param linger how long a record may wait for others to share its batch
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

  

  public static ProducerCoreSettings from(SettingsReader read, String path) {
    Duration delivery =
        millis(read, path + "delivery-timeout", Duration.ofMillis(1), Duration.ofDays(1));
    return new ProducerCoreSettings(
        readAcks(read, path + "acks"),
        (int) read.bytes(path + "batch-size", 1 << 10, 1 << 20),
        millis(read, path + "linger", Duration.ZERO, delivery),
        Compression.valueOf(
            read.oneOf(path + "compression", List.of("none", "gzip", "snappy", "lz4", "zstd"))
                .toUpperCase(Locale.ROOT)),
        delivery,
        millis(read, path + "request-timeout", Duration.ofMillis(10), Duration.ofMinutes(5)),
        millis(read, path + "retry-backoff", Duration.ofMillis(1), Duration.ofMinutes(1)));
  }

  private static Duration millis(SettingsReader read, String path, Duration least, Duration most) {
    return Duration.ofMillis(read.millis(path, least, most));
  }

private static Acks readAcks(SettingsReader read, String path) { return switch (read.oneOf(path, List.of("all", "1", "0"))) { case "0" -> Acks.NONE; case "1" -> Acks.LEADER; default -> Acks.ALL; }; }
}
