package io.tidemark.entities.internal.journal;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigOrigin;
import io.tidemark.cluster.internal.hosting.PartitionCount;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.settings.SettingsReader;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The settings of one of the replicated journal's plugins: the journal, snapshot store, durable
 * state or query plugin.
 *
 * <p>Applications copy a plugin's configuration to another ID, for example to give some entities
 * their own event adapters. As with a database plugin, the copy must find the same data.
 *
 * <p>Invariant: the setting {@code journal-name} alone decides where a plugin's data is stored.
 * Nothing is derived from the plugin's ID or from the settings beside it.
 *
 * @param topic the topic of the journal that the plugin names
 * @param writePluginId the ID of the journal plugin whose event adapters apply to events that are
 *     read through this plugin
 */
public record JournalPluginSettings(String topic, PartitionCount partitions, String writePluginId) {
  static final String DEFAULT_PLUGIN = "tidemark.entities.journal";
  static final String JOURNAL_NAME = "journal-name";
  static final String WRITE_PLUGIN = "write-plugin";

  private static final String DEFAULT_JOURNAL = "default";
  private static final String PLUGIN_PACKAGE = "io.tidemark.entities.";
  private static final String SHARED_PARTITIONS = "tidemark.entities.partitions";

  /**
   * Reads the settings that Akka has passed to a plugin. An entity or a query can supply these at
   * run time, so they need not be part of the actor system's configuration.
   */
  public static JournalPluginSettings of(Config systemConfig, Config plugin, String pluginId) {
    return of(plugin.atPath(pluginId).withFallback(systemConfig), pluginId);
  }

  /**
   * Reads the settings of a plugin from a whole configuration.
   *
   * @throws IllegalArgumentException if there is no such plugin, or a setting is invalid
   */
  public static JournalPluginSettings of(Config config, String pluginId) {
    if (!config.hasPath(pluginId + "." + JOURNAL_NAME)) {
      throw new IllegalArgumentException(
          ("%s is not a plugin of the replicated journal, because it has no setting %s. Use the ID"
                  + " of a plugin such as %s, or of a copy of its settings")
              .formatted(pluginId, JOURNAL_NAME, DEFAULT_PLUGIN));
    }
    SettingsReader reader = new SettingsReader(config);
    return new JournalPluginSettings(
        topicOf(reader, pluginId + "." + JOURNAL_NAME),
        partitionsOf(config, pluginId),
        writePluginOf(config, pluginId));
  }

  /**
   * Returns the IDs of all plugins in a configuration. An application may copy a plugin to any
   * path, so they are found by their classes.
   */
  static List<String> findPluginIds(Config config) {
    String suffix = ".class";
    return config.entrySet().stream()
        .filter(setting -> setting.getKey().endsWith(suffix))
        .filter(
            setting -> String.valueOf(setting.getValue().unwrapped()).startsWith(PLUGIN_PACKAGE))
        .map(Map.Entry::getKey)
        .map(path -> path.substring(0, path.length() - suffix.length()))
        .toList();
  }

  /** Returns the journal with the number of partitions that the application has named, if any. */
  Optional<JournalTopic> namedJournal() {
    return switch (partitions) {
      case PartitionCount.Named(int count) -> Optional.of(new JournalTopic(topic, count));
      case PartitionCount.Default _ -> Optional.empty();
    };
  }

  /**
   * Reads the plugin's own number of partitions, or else the one for all journals. The default is
   * recognized by its origin. It cannot be a word such as "auto", because applications may read the
   * setting as a number.
   */
  private static PartitionCount partitionsOf(Config config, String pluginId) {
    String ownPath = pluginId + ".partitions";
    String path = config.hasPath(ownPath) ? ownPath : SHARED_PARTITIONS;
    int count = new SettingsReader(config).getInt(path, 1, JournalTopic.MAX_PARTITIONS);
    return isFromOwnReferenceConf(config, path)
        ? new PartitionCount.Default(count)
        : new PartitionCount.Named(count);
  }

  /** A library of the application can have a reference.conf too, whose number is a choice. */
  private static boolean isFromOwnReferenceConf(Config config, String path) {
    ConfigOrigin origin = config.getValue(path).origin();
    ConfigOrigin ownFile = config.getValue(DEFAULT_PLUGIN + ".class").origin();
    return "reference.conf".equals(origin.resource())
        && String.valueOf(origin.url()).equals(String.valueOf(ownFile.url()));
  }

  /**
   * Reads a journal's name from the setting at this path, and returns the topic that stores the
   * journal.
   */
  private static String topicOf(SettingsReader reader, String path) {
    String name = reader.getString(path);
    if (name.equals(DEFAULT_JOURNAL)) {
      return TopicName.JOURNAL;
    }
    if (!name.matches("[\\w.-]{1,100}")) {
      return reader.fail(path, name, "1 to 100 of a-z, A-Z, 0-9, '.', '_', '-'");
    }
    return TopicName.JOURNAL + "." + name;
  }

  /**
   * Returns the plugin's setting {@code write-plugin}, or the plugin's own ID if it has no such
   * setting.
   */
  private static String writePluginOf(Config config, String pluginId) {
    String path = pluginId + "." + WRITE_PLUGIN;
    if (config.hasPath(path)) {
      return new SettingsReader(config).getString(path);
    }
    return pluginId;
  }
}
