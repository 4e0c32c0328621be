package io.tidemark.internal.storage;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigUtil;
import io.tidemark.internal.settings.SettingsReader;
import io.tidemark.internal.storage.commit.FlushPolicy;
import java.util.List;

/**
 * Reads and validates the settings of the local journal's Akka Persistence plugins, such as their
 * writer threads and flush policies. Akka creates a plugin only on first use, so the plugins are
 * checked in advance to reveal a wrong setting early.
 */
public final class PluginSettings {
  /**
   * The prefix of the journal plugins for partitions. Each shares the writer threads and the flush
   * policy of the plugin with the same name below {@code tidemark.journal}. That link is made in
   * code, because a HOCON substitution would not see overrides of an already loaded configuration.
   */
  public static final String LOG_JOURNAL_PREFIX = "tidemark.log-journal.";

  /** The snapshot store plugin for the logs of replicas. */
  public static final String LOG_SNAPSHOT_STORE = "tidemark.log-snapshot-store";

  /** The journal plugin for the controller quorum's metadata log. */
  public static final String QUORUM_JOURNAL = "tidemark.journal.quorum";

  private PluginSettings() {}

  /**
   * Validates the settings of all local journal and snapshot store plugins.
   *
   * @param config an actor system's whole configuration
   * @throws IllegalArgumentException with the setting's name, its value and the allowed values
   */
  static void validate(Config config) {
    for (String name : config.getObject("tidemark.journal").keySet()) {
      String plugin = ConfigUtil.joinPath("tidemark", "journal", name);
      writerCount(config, plugin);
      FlushPolicy policy = flushPolicy(config, plugin);
      if (plugin.equals(QUORUM_JOURNAL) && policy != FlushPolicy.EACH_COMMIT) {
        throw new IllegalArgumentException(
            plugin
                + ".flush-policy is os, so a crash could make this node forget a vote and vote"
                + " twice. Only each-commit is allowed");
      }
    }
    snapshotsToKeep(config, "tidemark.snapshot-store");
    snapshotsToKeep(config, LOG_SNAPSHOT_STORE);
  }

  /**
   * Reads a journal plugin's {@code flush-policy} setting.
   *
   * @param config the configuration that contains the plugin's settings at this path
   */
  public static FlushPolicy flushPolicy(Config config, String pluginPath) {
    String name =
        new SettingsReader(config)
            .getOneOf(pluginPath + ".flush-policy", List.of("each-commit", "os"));
    return name.equals("os") ? FlushPolicy.OS : FlushPolicy.EACH_COMMIT;
  }

  /** Reads how many writer threads a journal plugin has. */
  public static int writerCount(Config config, String pluginPath) {
    return new SettingsReader(config).getInt(pluginPath + ".writers", 1, 64);
  }

  /**
   * Reads how many snapshots a snapshot store keeps for each persistence ID, where 0 means all.
   *
   * @param config the configuration that contains the plugin's settings at this path
   */
  public static int snapshotsToKeep(Config config, String pluginPath) {
    // With a single snapshot, damage to it would lose the whole log.
    int minSnapshots = pluginPath.equals(LOG_SNAPSHOT_STORE) ? 2 : 0;
    return new SettingsReader(config).getInt(pluginPath + ".keep", minSnapshots, Integer.MAX_VALUE);
  }
}
