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
 * agree with each other. With {@code tidemark-journal.conf}, it also demands a downing provider or
 * fast failover, which the application's sharded entities need.
 */
final class JournalSettingsCheck implements SettingsCheck {
  /** A setting that exists only if the application includes {@code tidemark-journal.conf}. */
  private static final String INCLUDE_MARKER = "akka.actor.serializers.tidemark-journal-offset";

  @Override
  public void validate(Config config, ClassLoader classLoader) {
    Map<String, JournalPluginSettings> plugins = new TreeMap<>();
    for (String pluginId : JournalPluginSettings.findPluginIds(config)) {
      ActorSettingsCheck.validateBlock(config, pluginId, classLoader);
      plugins.put(pluginId, JournalPluginSettings.of(config, pluginId));
    }
    Map<String, JournalTopic> journals = new HashMap<>();
    plugins.forEach(
        (pluginId, plugin) -> {
          plugin
              .namedJournal()
              .ifPresent(
                  named ->
                      requireSamePartitionCount(
                          journals.computeIfAbsent(named.topic(), it -> named), named));
          // Otherwise, a query would silently apply the event adapters of another journal.
          JournalPluginSettings writePlugin = plugins.get(plugin.writePluginId());
          if (writePlugin == null || !writePlugin.topic().equals(plugin.topic())) {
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
                  + " partitions, which must be that of the topic if it exists, or choose"
                  + " another journal-name for a separate journal")
              .formatted(existing.topic(), existing.partitions(), other.partitions()));
    }
  }
}
