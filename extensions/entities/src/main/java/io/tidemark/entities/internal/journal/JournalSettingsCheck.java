package io.tidemark.entities.internal.journal;

import com.typesafe.config.Config;
import io.tidemark.internal.settings.ActorSettingsCheck;
import io.tidemark.internal.settings.SettingsCheck;

/**
 * Validates the settings of each replicated journal. An application may copy {@code
 * tidemark.entities} to any path to get another journal, so this class finds the journals by the
 * class of their plugin.
 */
final class JournalSettingsCheck implements SettingsCheck {
  @Override
  public void validate(Config config, ClassLoader classes) {
    String suffix = ".class";
    for (var setting : config.entrySet()) {
      String path = setting.getKey();
      if (path.endsWith(suffix)
          && JournalPlugin.class.getName().equals(setting.getValue().unwrapped())) {
        String block = JournalStores.blockOf(path.substring(0, path.length() - suffix.length()));
        JournalStores.journalOf(config, block);
        ActorSettingsCheck.validateBlock(config, block, classes);
      }
    }
  }
}
