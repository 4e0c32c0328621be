package io.tidemark.cluster.internal.join;

import akka.actor.Identify;
import com.typesafe.config.Config;
import java.util.Optional;

/**
 * Keeps a node out of an Akka cluster if their different downing providers could stop all members.
 * Only Akka's leader resolves a failure. If the leader has no provider, a split brain resolver on
 * another member takes the lack of a decision for an unstable network, and downs every member.
 * Akka's own comparison of the providers is skipped by {@code Cluster.join}, and must be disabled
 * for the deployment that adds a provider.
 *
 * @param provider the name of the downing provider's class, or an empty string
 * @param downsAll whether the provider is the split brain resolver, and may down all members
 */
record DowningCompatibility(String provider, boolean downsAll) {
  private static final String REQUEST_PREFIX = "tidemark-downing:";
  private static final String DOWN_ALL_PATH =
      "akka.cluster.split-brain-resolver.down-all-when-unstable";

  static DowningCompatibility of(Config config) {
    String provider = config.getString("akka.cluster.downing-provider-class");
    return new DowningCompatibility(
        provider,
        provider.endsWith(".SplitBrainResolverProvider")
            && !config.getString(DOWN_ALL_PATH).equalsIgnoreCase("off"));
  }

  /** Returns a member's request to a joining node. A node without Tidemark responds to it too. */
  Identify toRequest() {
    return new Identify(REQUEST_PREFIX + downsAll + ":" + provider);
  }

  static Optional<DowningCompatibility> fromRequest(Identify message) {
    if (message.messageId() instanceof String text && text.startsWith(REQUEST_PREFIX)) {
      String[] parts = text.split(":", 3);
      return Optional.of(new DowningCompatibility(parts[2], Boolean.parseBoolean(parts[1])));
    }
    return Optional.empty();
  }

  /** Returns why this node must not join a cluster with that member, or nothing if it may. */
  Optional<String> findConflictWith(DowningCompatibility member) {
    if (provider.equals(member.provider) || !(downsAll || member.downsAll)) {
      return Optional.empty();
    }
    return Optional.of(
        ("This node stays outside the Akka cluster, because its downing provider is '%s' and a"
                + " member's is '%s'. One crash could then make the split brain resolver stop all"
                + " members. Give all members the same provider. During a deployment that changes"
                + " it, set %s = off wherever the resolver runs")
            .formatted(provider, member.provider, DOWN_ALL_PATH));
  }
}
