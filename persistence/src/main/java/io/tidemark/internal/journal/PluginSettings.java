package io.tidemark.internal.journal;

import com.typesafe.config.Config;
import io.tidemark.internal.journal.commit.FlushPolicy;
import io.tidemark.internal.settings.SettingsReader;
import java.util.List;

/**
 * Reads and validates the settings of the local journal's Akka Persistence plugins, such as their
 * dispatchers and flush policies. Akka creates a plugin only on first use, so the built-in plugins
 * are checked in advance to reveal a wrong setting early.
 */
public final class PluginSettings {
  /**
   * The prefix of the journal plugins for partitions. Each shares the writer threads and the flush
   * policy of the plugin with the same name below {@code tidemark.journal}. That link is made in
   * code, because a HOCON substitution would not see overrides of an already loaded configuration.
   */
  public static final String LOG_JOURNALS = "tidemark.log-journal.";

  /** The snapshot store plugin for the logs of replicas. */
  public static final String LOG_SNAPSHOTS = "tidemark.log-snapshot-store";

  public static final String QUORUM = "tidemark.journal.quorum";
  private static final List<String> JOURNALS =
      List.of(QUORUM, "tidemark.journal.each-commit", "tidemark.journal.os");

  /** Plugins that have no settings for writers and flush policy. */
  private static final List<String> OTHERS =
      List.of(
          "tidemark.log-journal.each-commit",
          "tidemark.log-journal.os",
          "tidemark.snapshot-store",
          LOG_SNAPSHOTS);

  private PluginSettings() {}

  /**
   * @param config an actor system's whole configuration
   * @throws IllegalArgumentException with the setting's name, its value and the allowed values
   */
  static void check(Config config) {
    for (String plugin : JOURNALS) {
      checkDispatcher(config, plugin);
      writerCount(config, plugin);
      FlushPolicy policy = flushPolicy(config, plugin);
      if (plugin.equals(QUORUM) && policy != FlushPolicy.EACH_COMMIT) {
        throw new IllegalArgumentException(
            plugin
                + ".flush-policy is os, so a crash could make this node forget a vote and vote"
                + " twice. Only each-commit is allowed");
      }
    }
    OTHERS.forEach(plugin -> checkDispatcher(config, plugin));
    snapshotsToKeep(config, "tidemark.snapshot-store");
    snapshotsToKeep(config, LOG_SNAPSHOTS);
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
  public static FlushPolicy flushPolicy(Config config, String path) {
    String name =
        new SettingsReader(config).oneOf(path + ".flush-policy", List.of("each-commit", "os"));
    return name.equals("os") ? FlushPolicy.OS : FlushPolicy.EACH_COMMIT;
  }

  public static int writerCount(Config config, String path) {
    return new SettingsReader(config).number(path + ".writers", 1, 64);
  }

  /**
   * @param config the configuration that contains the plugin's settings at this path
   */
  public static int snapshotsToKeep(Config config, String path) {
    // With a single snapshot, damage to it would lose the whole log.
    int least = path.equals(LOG_SNAPSHOTS) ? 2 : 0;
    return new SettingsReader(config).number(path + ".keep", least, Integer.MAX_VALUE);
  }
}
