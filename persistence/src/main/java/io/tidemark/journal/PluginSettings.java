package io.tidemark.journal;

import com.typesafe.config.Config;
import io.tidemark.journal.commit.FlushPolicy;
import io.tidemark.settings.SettingsReader;
import java.time.Duration;
import java.util.List;

/** Validates the settings of the journal plugins and snapshot stores before their first use. */
public final class PluginSettings {
  /** The configuration path of the read journal. */
  public static final String READ_JOURNAL = "tidemark.read-journal";

  static final String QUORUM = "tidemark.journal.quorum";
  private static final List<String> JOURNALS =
      List.of(QUORUM, "tidemark.journal.each-commit", "tidemark.journal.os");

  /** Plugins that have no settings for writers and flush policy. */
  private static final List<String> OTHERS =
      List.of(
          "tidemark.log-journal.each-commit",
          "tidemark.log-journal.os",
          "tidemark.snapshot-store",
          SegmentSnapshotStore.OF_LOGS);

  private PluginSettings() {}

  /**
   * @param config an actor system's whole configuration
   * @throws IllegalArgumentException with the setting's name, its value and the allowed values
   */
  static void check(Config config) {
    for (String plugin : JOURNALS) {
      checkDispatcher(config, plugin);
      SegmentJournal.writerCount(config, plugin);
      FlushPolicy policy = SegmentJournal.flushPolicy(config, plugin);
      if (plugin.equals(QUORUM) && policy != FlushPolicy.EACH_COMMIT) {
        throw new IllegalArgumentException(
            plugin
                + ".flush-policy is os, so a crash could make this node forget a vote and vote"
                + " twice. Only each-commit is allowed");
      }
    }
    OTHERS.forEach(plugin -> checkDispatcher(config, plugin));
    SegmentSnapshotStore.keep(config, "tidemark.snapshot-store");
    SegmentSnapshotStore.keep(config, SegmentSnapshotStore.OF_LOGS);
    refreshInterval(config, READ_JOURNAL);
  }

  private static void checkDispatcher(Config config, String plugin) {
    String path = plugin + ".plugin-dispatcher";
    String dispatcher = config.getString(path);
    if (dispatcher.isEmpty() || !config.hasPath(dispatcher)) {
      throw new IllegalArgumentException(
          "%s is %s, but the configuration has no dispatcher of that name"
              .formatted(path, dispatcher));
    }
  }

  /**
   * @param config the configuration that contains the plugin's settings at this path
   */
  public static Duration refreshInterval(Config config, String path) {
    return Duration.ofMillis(
        new SettingsReader(config)
            .millis(path + ".refresh-interval", Duration.ofMillis(1), Duration.ofDays(1)));
  }
}
