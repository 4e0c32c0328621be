package io.tidemark.internal.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import java.time.Duration;
import java.util.List;

/**
 * Validates the settings of all modules' dispatchers, mailboxes and persistence plugins. Akka reads
 * these only when the first actor needs them, and then merely logs a mistake. They have the same
 * names in every block, so this class recognizes them by the last element of their path.
 */
public final class ActorSettingsCheck implements SettingsCheck {
  /** The limit of the JDK's fork-join pool. */
  private static final int MAX_THREADS = 32_767;

  /** Well below the longest delay that Akka's scheduler accepts. */
  private static final Duration MAX_TIMEOUT = Duration.ofDays(7);

  @Override
  public void validate(Config config, ClassLoader classLoader) {
    validateBlock(config, "tidemark", classLoader);
  }

  /** Validates the dispatchers, mailboxes and plugins anywhere below the given path. */
  public static void validateBlock(Config config, String blockPath, ClassLoader classLoader) {
    for (var setting : config.getConfig(blockPath).entrySet()) {
      // The application chooses the names of event adapters, so those names mean nothing.
      if (!setting.getKey().contains("event-adapter")) {
        validateSetting(config, blockPath + "." + setting.getKey(), classLoader);
      }
    }
  }

  private static void validateSetting(Config config, String path, ClassLoader classLoader) {
    SettingsReader reader = new SettingsReader(config);
    switch (path.substring(path.lastIndexOf('.') + 1)) {
      case "class" -> reader.checkClass(path, classLoader);
      case "mailbox-type" -> reader.checkClass(path, classLoader, "");
      case "executor" ->
          reader.checkClass(
              path,
              classLoader,
              "default-executor",
              "fork-join-executor",
              "thread-pool-executor",
              "affinity-pool-executor",
              "virtual-thread-executor");
      case "parallelism-min", "parallelism-max" -> reader.getInt(path, 1, MAX_THREADS);
      case "throughput", "max-failures" -> reader.getInt(path, 1, Integer.MAX_VALUE);
      case "call-timeout" -> reader.getMillis(path, Duration.ZERO, MAX_TIMEOUT);
      case "reset-timeout", "recovery-timeout", "recovery-event-timeout" ->
          reader.getMillis(path, Duration.ofMillis(1), MAX_TIMEOUT);
      case "fixed-pool-size" -> {
        if (!reader.getString(path).equals("off")) {
          reader.getInt(path, 1, MAX_THREADS);
        }
      }
      case "plugin-dispatcher", "replay-dispatcher" -> {
        if (!exists(config, reader.getString(path))) {
          reader.fail(
              path, reader.getString(path), "the path of a dispatcher in the configuration");
        }
      }
      default -> {
        // These names are too general to be recognized without their block.
        if (path.endsWith("dispatcher.type")) {
          reader.checkClass(path, classLoader, "Dispatcher", "PinnedDispatcher");
        } else if (path.endsWith(".replay-filter.mode")) {
          reader.getOneOf(path, List.of("off", "warn", "fail", "repair-by-discard-old"));
        } else if (path.startsWith("tidemark.control-messages.")) {
          reader.checkClass(path, classLoader);
        } else if (path.startsWith("tidemark.modules.")) {
          reader.checkClass(path, classLoader, "");
        }
      }
    }
  }

  private static boolean exists(Config config, String path) {
    try {
      return config.hasPath(path);
    } catch (ConfigException.BadPath e) {
      return false;
    }
  }
}
