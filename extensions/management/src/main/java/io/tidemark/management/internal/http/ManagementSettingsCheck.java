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
    SettingsReader read = new SettingsReader(config);
    new DashboardLogin(read);
    read.text("tidemark.management.principal");
    read.millis(
        "tidemark.management.group-stalled-after", Duration.ofMillis(1), Duration.ofDays(365));
    for (String name : config.getObject("tidemark.management.classes").keySet()) {
      read.checkClass("tidemark.management.classes." + name, classes, "");
    }
  }
}
