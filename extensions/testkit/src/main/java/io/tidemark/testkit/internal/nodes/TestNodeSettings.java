package io.tidemark.testkit.internal.nodes;

import static java.util.Objects.requireNonNull;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.function.IntFunction;

/**
 * Accumulates the configuration that a test passes to {@code withSettings}. Settings for a single
 * node override the common settings, and within each of these two groups, later calls override
 * earlier ones.
 *
 * @param common the settings for all nodes and for the test's client
 * @param perNode the settings for individual nodes, by node ID
 */
public record TestNodeSettings(Config common, IntFunction<Config> perNode) {
  public static final TestNodeSettings NONE =
      new TestNodeSettings(ConfigFactory.empty(), id -> ConfigFactory.empty());

  public TestNodeSettings plus(String settings) {
    return new TestNodeSettings(parse(settings).withFallback(common), perNode);
  }

  public TestNodeSettings plus(IntFunction<String> settings) {
    requireNonNull(settings, "settings");
    return new TestNodeSettings(
        common, id -> parse(settings.apply(id)).withFallback(perNode.apply(id)));
  }

  Config forNode(int id) {
    return perNode.apply(id).withFallback(common);
  }

  private static Config parse(String settings) {
    return ConfigFactory.parseString(requireNonNull(settings, "settings"));
  }
}
