package io.tidemark.management.internal.http;

import com.typesafe.config.Config;
import io.tidemark.internal.settings.SettingsCheck;
import io.tidemark.internal.settings.SettingsReader;
import java.time.Duration;

/**
 * Validates {@code tidemark.management}, which is otherwise read only when the application opens
 * the management port.
 */
final class ManagementSettingsCheck implements SettingsCheck {
  @Override
  public void validate(Config config, ClassLoader classes) {
    SettingsReader settings = new SettingsReader(config);
    AccessSettings.password(settings);
    AccessSettings.allowedHosts(settings);
    settings.getString("tidemark.management.principal");
    settings.getMillis(
        "tidemark.management.group-stalled-after", Duration.ofMillis(1), Duration.ofDays(365));
    for (String name : config.getObject("tidemark.management.classes").keySet()) {
      settings.checkClass("tidemark.management.classes." + name, classes, "");
    }
  }
}
