package io.tidemark.entities.internal.journal;

import com.typesafe.config.Config;
import io.tidemark.cluster.internal.DowningCheck;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.settings.ActorSettingsCheck;
import io.tidemark.internal.settings.SettingsCheck;
import io.tidemark.internal.settings.SettingsReader;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Validates the settings of the replicated journal's plugins, and that the plugins of one journal
 * agree with each other. An application may copy a plugin to any path, so this class finds the
 * plugins by their classes. With {@code tidemark-journal.conf}, it also demands a downing provider
 * or fast failover, which the application's sharded entities need.
 */
final class JournalSettingsCheck implements SettingsCheck {
  private static final String PLUGIN_PACKAGE = "io.tidemark.entities.";

  /** A setting that exists only if the application includes {@code tidemark-journal.conf}. */
  private static final String INCLUDE_MARKER = "akka.actor.serializers.tidemark-journal-offset";

  @Override
  public void validate(Config config, ClassLoader classLoader) {
    Map<String, JournalPluginSettings> plugins = new TreeMap<>();
    String suffix = ".class";
    for (var setting : config.entrySet()) {
      String path = setting.getKey();
      String value = String.valueOf(setting.getValue().unwrapped());
      if (path.endsWith(suffix) && value.startsWith(PLUGIN_PACKAGE)) {
        String pluginId = path.substring(0, path.length() - suffix.length());
        ActorSettingsCheck.validateBlock(config, pluginId, classLoader);
        plugins.put(pluginId, JournalPluginSettings.of(config, pluginId));
      }
    }
    Map<String, JournalTopic> journals = new HashMap<>();
    plugins.forEach(
        (pluginId, plugin) -> {
          JournalTopic journal = plugin.journal();
          requireSamePartitionCount(
              journals.computeIfAbsent(journal.topic(), it -> journal), journal);
          // Otherwise, a query would silently apply the event adapters of another journal.
          JournalPluginSettings writePlugin = plugins.get(plugin.writePluginId());
          if (writePlugin == null || !writePlugin.journal().topic().equals(journal.topic())) {
            new SettingsReader(config)
                .fail(
                    pluginId + "." + JournalPluginSettings.WRITE_PLUGIN,
                    plugin.writePluginId(),
                    "the ID of a journal plugin with the same journal-name as " + pluginId);
          }
        });
    if (config.hasPath(INCLUDE_MARKER)) {
      DowningCheck.require(config, "A node that includes tidemark-journal.conf");
    }
  }

  static void requireSamePartitionCount(JournalTopic existing, JournalTopic other) {
    if (existing.partitions() != other.partitions()) {
      throw new IllegalArgumentException(
          ("The plugins of the journal in the topic %s disagree about its number of partitions: %s"
                  + " and %s. Give all plugins with the same journal-name the same value for"
                  + " partitions, or choose another journal-name for a separate journal")
              .formatted(existing.topic(), existing.partitions(), other.partitions()));
    }
  }
}
