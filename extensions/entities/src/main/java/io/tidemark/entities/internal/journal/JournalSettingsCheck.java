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
  private static final String PLUGIN_PACKAGE = "io.tidemark.entities.";

  @Override
  public void validate(Config config, ClassLoader classes) {
    String suffix = ".class";
    for (var setting : config.entrySet()) {
      String path = setting.getKey();
      if (!path.endsWith(suffix)) {
        continue;
      }
      String plugin = path.substring(0, path.length() - suffix.length());
      String className = String.valueOf(setting.getValue().unwrapped());
      if (className.equals(JournalPlugin.class.getName())) {
        JournalStores.journalOf(config, JournalStores.blockOf(plugin));
      }
      // The settings beside a copied plugin may be the application's own, with any meaning.
      if (className.startsWith(PLUGIN_PACKAGE)) {
        ActorSettingsCheck.validateBlock(config, plugin, classes);
      }
    }
  }
}
