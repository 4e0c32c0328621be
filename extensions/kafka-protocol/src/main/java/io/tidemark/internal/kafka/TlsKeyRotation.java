package io.tidemark.internal.kafka;

import io.tidemark.internal.kafka.common.KafkaKeystore;
import io.tidemark.internal.kafka.common.KafkaSecurity;
import io.tidemark.internal.security.RateLimitedLogger;
import io.tidemark.internal.text.EscapingLogger;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.common.Reconfigurable;
import org.apache.kafka.common.network.ChannelBuilder;

/**
 * Reloads the keystore and truststore of the Kafka listener when their files change, so that
 * certificates can be rotated without a restart. {@link KafkaConnectionLoop} calls this class for
 * each new connection, but the files are checked at most once a second. If the new files are
 * unreadable, the old keys stay in use.
 */
final class TlsKeyRotation {
  private static final long CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final RateLimitedLogger warnings =
      new RateLimitedLogger(EscapingLogger.of(TlsKeyRotation.class));
  private final ChannelBuilder channelBuilder;
  private final KafkaSecurity security;
  private final Consumer<String> onReloadFailure;
  private long checkedAtNanos = System.nanoTime();

  TlsKeyRotation(
      ChannelBuilder channelBuilder, KafkaSecurity security, Consumer<String> onReloadFailure) {
    this.security = security;
    this.onReloadFailure = onReloadFailure;
    this.channelBuilder = channelBuilder;
  }

  /**
   * Reloads the keys if their files have changed. Does nothing without TLS, or within a second of
   * the last check.
   */
  void reloadIfChanged() {
    long now = System.nanoTime();
    if (now - checkedAtNanos >= CHECK_INTERVAL_NANOS
        && channelBuilder instanceof Reconfigurable tls) {
      checkedAtNanos = now;
      try {
        // Kafka reloads if these settings differ, or if a file has a new modification time.
        tls.reconfigure(security.keys().map(KafkaKeystore::settings).orElse(Map.of()));
      } catch (RuntimeException e) {
        onReloadFailure.accept(e.toString());
        warnings.warn(
            () ->
                "Cannot read the changed files of tidemark.kafka.tls; the port keeps its keys, and tries again: "
                    + e);
      }
    }
  }
}
