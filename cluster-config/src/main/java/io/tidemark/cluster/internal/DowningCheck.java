package io.tidemark.cluster.internal;

import com.typesafe.config.Config;

/**
 * Checks that something removes dead members from the Akka cluster, before a feature starts that
 * relies on Cluster Sharding. Akka moves a crashed node's shards only after that removal, so
 * without a downing provider or fast failover, the shards would stay unavailable without any error.
 *
 * <p>Tidemark demands a choice instead of supplying a default. An included file cannot tell whether
 * the application has set a provider above the include, and would replace that provider.
 */
public final class DowningCheck {
  private static final String PROVIDER_PATH = "akka.cluster.downing-provider-class";

  private DowningCheck() {}

  /** Returns whether a downing provider or fast failover removes dead members. */
  public static boolean isConfigured(Config config) {
    return !config.getString(PROVIDER_PATH).isEmpty()
        || config.getStringList("akka.cluster.roles").contains(HostSettingsCheck.FAILOVER_ROLE);
  }

  /**
   * Checks that the application has chosen a downing provider or fast failover.
   *
   * @param feature the name of what needs the choice, for the error message
   * @throws IllegalArgumentException with the line to add for each of the two choices
   */
  public static void require(Config config, String feature) {
    if (!isConfigured(config)) {
      throw new IllegalArgumentException(
          ("%s needs a downing provider or fast failover, but %s is empty, so the sharded actors of"
                  + " a crashed node would never start on another node. On all members, either set"
                  + " %s = \"akka.cluster.sbr.SplitBrainResolverProvider\", or add the dependency"
                  + " tidemark-failover and the line include"
                  + " required(classpath(\"tidemark-failover.conf\"))")
              .formatted(feature, PROVIDER_PATH, PROVIDER_PATH));
    }
  }
}
