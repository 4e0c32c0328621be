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
  private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final RateLimitedLogger faults =
      new RateLimitedLogger(EscapingLogger.of(TlsKeyRotation.class));
  private final ChannelBuilder channels;
  private final KafkaSecurity security;
  private final Consumer<String> failed;
  private long checkedAt = System.nanoTime();

  TlsKeyRotation(ChannelBuilder channels, KafkaSecurity security, Consumer<String> failed) {
    this.security = security;
    this.failed = failed;
    this.channels = channels;
  }

  /** Reloads the keys if their files have changed. Does nothing without TLS, or within a second of the last check. */
  void check() {
    long now = System.nanoTime();
    if (now - checkedAt >= CHECK_NANOS && channels instanceof Reconfigurable tls) {
      checkedAt = now;
      try {
        // Kafka reloads if these settings differ, or if a file has a new modification time.
        tls.reconfigure(security.keys().map(KafkaKeystore::settings).orElse(Map.of()));
      } catch (RuntimeException e) {
        failed.accept(e.toString());
        faults.warn(
            () ->
                "Cannot read the changed files of tidemark.kafka.tls; the port keeps its keys, and tries again: "
                    + e);
      }
    }
  }
}
