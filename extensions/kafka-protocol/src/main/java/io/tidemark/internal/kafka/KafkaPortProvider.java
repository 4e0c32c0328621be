package io.tidemark.internal.kafka;

import com.typesafe.config.Config;
import io.tidemark.internal.broker.access.ClientPort;
import io.tidemark.internal.kafka.common.KafkaSettings;
import java.util.Optional;

/**
 * Opens the listener for Kafka clients if {@code tidemark.kafka.port} is set. A node finds this
 * class through {@code ServiceLoader}, so that the Kafka module can be an optional dependency.
 */
public final class KafkaPortProvider implements ClientPort.Provider {
  @Override
  public Optional<ClientPort> open(Config config) {
    KafkaSettings settings = KafkaSettings.from(config);
    return settings.port() == 0 ? Optional.empty() : Optional.of(KafkaPort.listen(settings));
  }
}
