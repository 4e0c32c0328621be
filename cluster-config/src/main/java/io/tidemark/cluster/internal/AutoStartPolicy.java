package io.tidemark.cluster.internal;

import com.typesafe.config.Config;
import io.tidemark.internal.settings.SettingsReader;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether a node starts together with its actor system. An application's unit tests often
 * load the production {@code application.conf}, and must not open a data directory or wait for
 * voters. Unless {@code tidemark.auto-start} is explicitly {@code on} or {@code off}, this class
 * therefore skips the start in such tests. It recognizes them by an in-memory or test persistence
 * plugin, by an {@code akka.actor.provider} other than {@code cluster}, or by an Akka test kit on
 * the call stack.
 */
public final class AutoStartPolicy {
  private AutoStartPolicy() {}

  /**
   * Returns why no node should start, or nothing if one should. Call it on the thread that creates
   * the actor system.
   */
  public static Optional<String> reasonToSkip(Config config) {
    return switch (readMode(config)) {
      case "on" -> Optional.empty();
      case "off" -> Optional.of("tidemark.auto-start is off");
      default -> detectUnitTest(config);
    };
  }

  /** Reads and validates {@code tidemark.auto-start}, which is "auto", "on" or "off". */
  static String readMode(Config config) {
    return new SettingsReader(config).getOneOf("tidemark.auto-start", List.of("auto", "on", "off"));
  }

  /** Returns why the actor system appears to belong to a unit test, or nothing if it does not. */
  private static Optional<String> detectUnitTest(Config config) {
    if (!isClustered(config)) {
      return Optional.of("akka.actor.provider is not cluster");
    }
    if (hasTestJournal(config) || isTestPlugin(config.getString("akka.persistence.state.plugin"))) {
      return Optional.of("the default persistence plugin is one for tests");
    }
    // ActorTestKit leaves no trace in the configuration. Its jar proves nothing either, because
    // Akka Projections brings it into production.
    boolean isTestKit =
        StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
            .walk(frames -> frames.anyMatch(it -> isTestKit(it.getDeclaringClass())));
    return isTestKit ? Optional.of("a test kit has created it") : Optional.empty();
  }

  /**
   * Returns whether a class on the call stack is, or extends, one of Akka's test kits. Superclasses
   * count, because a test that extends a test kit creates its actor system before any of the kit's
   * own code is called.
   */
  private static boolean isTestKit(Class<?> caller) {
    for (Class<?> type = caller; type != null; type = type.getSuperclass()) {
      String name = type.getName();
      if (name.contains(".actor.testkit.typed.")
          || name.endsWith(".testkit.TestKit")
          || name.endsWith(".testkit.javadsl.TestKit")) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether the actor system uses Akka Cluster and {@code tidemark.auto-start} is {@code
   * auto}.
   */
  public static boolean isClusterMemberInAutoMode(Config config) {
    return isClustered(config) && readMode(config).equals("auto");
  }

  /** Returns whether the default journal is Akka's in-memory journal or PersistenceTestKit's. */
  public static boolean hasTestJournal(Config config) {
    return isTestPlugin(config.getString("akka.persistence.journal.plugin"));
  }

  public static boolean isClustered(Config config) {
    String provider = config.getString("akka.actor.provider");
    return provider.equals("cluster") || provider.endsWith(".ClusterActorRefProvider");
  }

  /** Returns whether the persistence plugin with this ID is one of Akka's plugins for tests. */
  public static boolean isTestPlugin(String pluginId) {
    return pluginId.equals("akka.persistence.journal.inmem")
        || pluginId.startsWith("akka.persistence.testkit.");
  }
}
