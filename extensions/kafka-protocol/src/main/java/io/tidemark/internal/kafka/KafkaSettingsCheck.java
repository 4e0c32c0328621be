package io.tidemark.internal.kafka;

import com.typesafe.config.Config;
import io.tidemark.internal.kafka.common.KafkaSettings;
import io.tidemark.internal.settings.SettingsCheck;

/** Validates {@code tidemark.kafka} before the node opens its data directory or any port. */
final class KafkaSettingsCheck implements SettingsCheck {
  @Override
  public void validate(Config config, ClassLoader classLoader) {
    KafkaSettings.from(config);
  }
}
