package io.tidemark.cluster.internal;

import com.typesafe.config.Config;
import io.tidemark.internal.journal.files.DirectMemory;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks that an application's Akka settings leave a node what it needs. The application's settings
 * override {@code tidemark-node.conf}, so a line such as {@code akka.cluster.roles = [backend]}
 * would otherwise silently keep all replicas from starting.
 */
public final class HostSettingsCheck {
  /** The cluster role of the members that run a Tidemark node. */
  public static final String ROLE = "tidemark";

  private static final String JOIN_GUARD = "akka.actor.deployment.\"/cluster/core/daemon\".mailbox";

  /** For Akka's socket buffers, and the JDK's copies of Tidemark's heap buffers. */
  private static final long OTHER_DIRECT_BYTES = 3 << 20;

  /** The releases that either edition is tested with. Their numbers do not overlap. */
  private static final String TESTED_VERSIONS = "2\\.8\\.5|1\\..*|2\\.0\\..*";

  private HostSettingsCheck() {}

  /**
   * @throws IllegalArgumentException with the line to add, if no node can run with these settings
   */
  public static void check(Config config) {
    if (!config.hasPath(JOIN_GUARD)) {
      throw new IllegalArgumentException(
          "The Akka settings of a Tidemark node are missing. Add this line at the top of"
              + " application.conf: include required(classpath(\"tidemark-node.conf\"))");
    }
    if (!AutoStartPolicy.isClustered(config)) {
      throw new IllegalArgumentException(
          "A Tidemark node must be a member of an Akka cluster, but the provider is %s. Set akka.actor.provider = cluster"
              .formatted(config.getString("akka.actor.provider")));
    }
    List<String> roles = config.getStringList("akka.cluster.roles");
    if (!roles.contains(ROLE)) {
      throw new IllegalArgumentException(
          "This member's roles %s lack the role that Tidemark's replicas run on. Add this line after your own roles: akka.cluster.roles += %s"
              .formatted(roles, ROLE));
    }
    AutoStartPolicy.mode(config);
    checkDirectMemory(config, DirectMemory.LIMIT);
  }

  /** Each of Artery's three streams to a peer may hold a direct buffer of a whole frame. */
  static void checkDirectMemory(Config config, long limit) {
    Config artery = config.getConfig("akka.remote.artery.advanced");
    long perPeer =
        2 * artery.getBytes("maximum-frame-size") + artery.getBytes("maximum-large-frame-size");
    int voters = config.getStringList("tidemark.controller.voters").size();
    long needed = (voters - 1) * perPeer + OTHER_DIRECT_BYTES;
    if (limit < needed) {
      throw new IllegalArgumentException(
          "The JVM allows %s KiB of direct memory, but Akka's transport may need more between %s nodes. Set -XX:MaxDirectMemorySize=%sM or higher"
              .formatted(limit >> 10, voters, (needed >> 20) + 1));
    }
  }

  /** Describes the application's choices that a node accepts, but that can make it unavailable. */
  public static List<String> warnings(Config config) {
    List<String> warnings = new ArrayList<>();
    if (config.getString("akka.cluster.downing-provider-class").isEmpty()) {
      warnings.add(
          "akka.cluster.downing-provider-class is empty. While a dead member stays in the Akka"
              + " cluster, restarted nodes cannot start their replicas. Down dead members yourself,"
              + " or enable the split brain resolver");
    }
    if (!config
        .getStringList("akka.remote.artery.large-message-destinations")
        .contains("/system/tidemark-replicas")) {
      warnings.add(
          "akka.remote.artery.large-message-destinations lacks Tidemark's paths, so records can"
              + " delay other messages. Add your own paths with += instead of replacing the list");
    }
    String version = config.getString("akka.version");
    if (!version.matches(TESTED_VERSIONS)) {
      warnings.add(
          "akka.version is %s, but Tidemark uses internal classes of Akka and was not tested with this release. Import tidemark-bom to get a tested one"
              .formatted(version));
    }
    return warnings;
  }
}
