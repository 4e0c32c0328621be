package io.tidemark.internal.storage;

import com.typesafe.config.Config;
import io.tidemark.internal.settings.SettingsCheck;
import io.tidemark.internal.settings.SettingsReader;

/** Checks that the application's listener for storage metrics is on the class path. */
final class MetricsSettingsCheck implements SettingsCheck {
  @Override
  public void validate(Config config, ClassLoader classLoader) {
    new SettingsReader(config).checkClass("tidemark.storage.metrics", classLoader, "");
  }
}
