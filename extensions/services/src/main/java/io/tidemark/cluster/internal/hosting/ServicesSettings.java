package io.tidemark.cluster.internal.hosting;

import com.typesafe.config.Config;
import io.tidemark.internal.coordinator.group.GroupSettings;
import io.tidemark.internal.settings.SettingsCheck;
import io.tidemark.internal.settings.SettingsReader;
import java.time.Duration;

/** The settings of a node's {@link Services}, such as the retention of consumer groups' offsets. */
record ServicesSettings(GroupSettings groups) {
  /** Reports a wrong setting before the node has started anything. */
  static final class Check implements SettingsCheck {
    @Override
    public void validate(Config config, ClassLoader classLoader) {
      from(config);
    }
  }

  /**
   * Reads and validates the settings.
   *
   * @throws IllegalArgumentException with a wrong setting's path, its value and the allowed values
   */
  static ServicesSettings from(Config config) {
    SettingsReader reader = new SettingsReader(config);
    String path = "tidemark.groups.offsets-retention";
    long offsetsRetentionMs =
        reader.getString(path).equals("unlimited")
            ? GroupSettings.UNLIMITED_RETENTION
            : reader.getMillis(path, Duration.ofMinutes(1), Duration.ofDays(36_500));
    return new ServicesSettings(GroupSettings.DEFAULT.withOffsetsRetention(offsetsRetentionMs));
  }
}
