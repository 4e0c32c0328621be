package io.tidemark.cluster.internal;

import akka.actor.AddressFromURIString;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueType;
import io.tidemark.internal.settings.SettingNameValidator;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks at startup that the application has not overridden Akka settings that a node requires. The
 * application's settings override {@code tidemark-node.conf}, so a line such as {@code
 * akka.cluster.roles = [backend]} would otherwise remove Tidemark's own cluster roles in silence.
 */
public final class HostSettingsCheck {
  /** The cluster role of the members that run a Tidemark node. */
  public static final String ROLE = "tidemark";

  /** The cluster role of the members that have fast failover. */
  public static final String FAILOVER_ROLE = "tidemark-failover";

  /** The library extension that starts fast failover. */
  public static final String FAILOVER_EXTENSION = "io.tidemark.failover.internal.FastFailover";

  private static final String ROLES_PATH = "akka.cluster.roles";
  private static final String JOIN_GUARD_PATH =
      "akka.actor.deployment.\"/cluster/core/daemon\".mailbox";

  /**
   * The releases in the table of docs/installing.md, each of which a check runs. One list serves
   * all editions, because their version numbers do not overlap.
   */
  static final List<String> TESTED_VERSIONS =
      List.of("2.8.5", "2.6.21", "2.1.0", "1.7.1", "1.1.5", "1.1.3", "1.0.3");

  private HostSettingsCheck() {}

  /**
   * Checks that a node can run with the application's Akka settings.
   *
   * @throws IllegalArgumentException if it cannot. The message says which setting to add or change
   */
  public static void check(Config config) {
    if (!config.hasPath(JOIN_GUARD_PATH)) {
      throw new IllegalArgumentException(
          "The Akka settings of a Tidemark node are missing. Add this line at the top of"
              + " application.conf: include required(classpath(\"tidemark-node.conf\"))");
    }
    if (!AutoStartPolicy.isClustered(config)) {
      throw new IllegalArgumentException(
          "A Tidemark node must be a member of an Akka cluster, but the provider is %s. Set akka.actor.provider = cluster"
              .formatted(config.getString("akka.actor.provider")));
    }
    requireEntry(config, ROLES_PATH, ROLE, "it marks the members that run a node");
    if (config.getStringList(ROLES_PATH).contains(FAILOVER_ROLE)) {
      // Fast failover checks its other settings itself, but only if Akka loads it.
      requireEntry(
          config,
          "akka.library-extensions",
          FAILOVER_EXTENSION,
          "this member's role promises fast failover, and its entities could otherwise run twice");
    }
    checkRecordBinding(config);
    AutoStartPolicy.readMode(config);
  }

  /**
   * Checks that the actor system has the same name as one of its seed nodes, if it has any. Akka
   * lets only systems of the same name form a cluster, but would keep trying to join forever.
   */
  public static void checkSeedNodes(Config config, String systemName) {
    List<String> seeds = config.getStringList("akka.cluster.seed-nodes");
    if (!seeds.isEmpty()
        && seeds.stream()
            .noneMatch(seed -> AddressFromURIString.parse(seed).system().equals(systemName))) {
      throw new IllegalArgumentException(
          "The actor system is named '%s', but akka.cluster.seed-nodes is %s, so it could never join the cluster. Use the same name in ActorSystem.create and before the @ of each seed node"
              .formatted(systemName, seeds));
    }
  }

  /**
   * Checks that a list setting still contains the entry that one of Tidemark's configuration files
   * adds to it. The entry is lost if the application assigns its own list.
   *
   * @param reason why the entry is needed, for the error message
   * @throws IllegalArgumentException with the line or the JVM option that restores the entry
   */
  public static void requireEntry(Config config, String path, String entry, String reason) {
    List<String> entries = config.getStringList(path);
    if (entries.contains(entry)) {
      return;
    }
    ConfigValue value = config.getValue(path);
    // Numbered system properties form an object, and override every line of application.conf.
    String remedy =
        value.valueType() == ConfigValueType.OBJECT
            ? "Add this to the JVM's options: -D%s.%s=%s".formatted(path, entries.size(), entry)
            : "Add this line after your own list (%s): %s += %s"
                .formatted(value.origin().description(), path, entry);
    throw new IllegalArgumentException(
        "%s is %s, but must contain %s, because %s. %s"
            .formatted(path, entries, entry, reason, remedy));
  }

  /**
   * Rejects a serialization binding for {@code java.lang.Record}. Tidemark's messages are Java
   * records that are bound through their interfaces, and Akka would choose arbitrarily between the
   * two bindings. A binding to Java serialization is allowed, because Akka always ranks it last.
   */
  private static void checkRecordBinding(Config config) {
    String path = "akka.actor.serialization-bindings.\"java.lang.Record\"";
    if (config.hasPath(path) && !List.of("none", "java").contains(config.getString(path))) {
      throw new IllegalArgumentException(
          "%s = %s also applies to Tidemark's own messages and log entries, which need Tidemark's serializers. Bind an interface that your records implement instead"
              .formatted(path, config.getString(path)));
    }
  }

  /**
   * Describes the application's choices that a node accepts, but that are risky or have no effect.
   */
  public static List<String> warnings(Config config) {
    List<String> warnings = new ArrayList<>(SettingNameValidator.describeIgnoredSettings(config));
    String version = config.getString("akka.version");
    if (!TESTED_VERSIONS.contains(version)) {
      warnings.add(
          "akka.version is %s, but Tidemark uses internal classes of Akka and was not tested with this release. Import tidemark-bom to get a tested one"
              .formatted(version));
    }
    return warnings;
  }
}
